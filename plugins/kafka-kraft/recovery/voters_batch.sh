# Encodes the record batch that changes the voters of a log. kafka_bash (../protocol.sh) supplies `encode` and `bytes`.
# shellcheck disable=SC2016 # The quoted text is for bash.

# EPOCH OFFSET MEMBER LISTENER HOST PORT: prints a control batch with one VotersRecord v0, in which MEMBER is the only voter.
kafka_voters_batch() {
	kafka_bash 60 '
		varint() {
			local n=$(($1 * 2))
			if ((n < 128)); then printf %02x $n; else printf %02x%02x $((n & 127 | 128)) $((n >> 7)); fi
		}
		crc32c() {
			local crc=0xffffffff i
			for ((i = 0; i < ${#1}; i += 2)); do
				((crc ^= 16#${1:i:2}))
				for _ in {1..8}; do ((crc = crc >> 1 ^ (crc & 1) * 0x82f63b78)); done
			done
			printf %08x $((crc ^ 0xffffffff))
		}
		encode "$votersRecord" "${@:3}" && value=$encoded
		# The key is the type 6, KRAFT_VOTERS.
		record=0000000800000006$(varint $((${#value} / 2)))${value}00
		printf -v now %016x $(($(date +%s) * 1000))
		# The attribute 0x20 makes it a control batch. It has no producer.
		checked=002000000000$now${now}ffffffffffffffffffffffffffff00000001$(varint $((${#record} / 2)))$record
		printf -v batch %016x%08x%08x02%s%s "$2" $((${#checked} / 2 + 9)) "$1" "$(crc32c "$checked")" "$checked"
		bytes "$batch"
		printf %b "$bytes"
	' "$@"
}
