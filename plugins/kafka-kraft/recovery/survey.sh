# Reads the end of a controller's metadata log without a JVM, because a controller without a leader does not report it.
# shellcheck disable=SC2016 # The quoted text is for awk and bash.

# SEGMENT POSITION: prints `EPOCH END_OFFSET BYTES` up to the last complete batch from POSITION on, or nothing. Checksums are not verified.
# A batch begins with its first offset (8 bytes), its length (4), its epoch (4) and the format 2; its last offset delta is at 23.
kafka_last_batch() {
	# awk gets one number for each byte, and `at` is the position in the current batch. It keeps the first 27 bytes, which have
	# those fields. A batch shorter than its header of 61 bytes is invalid.
	quorate_od "$1" "$2" -v -tu1 | awk '
		function number(from, bytes, value) {
			while (bytes--) value = value * 256 + head[from++]
			return value
		}
		BEGIN { at = 0 }
		{
			for (i = 1; i <= NF; i++) {
				if (at < 27) head[at] = $i
				if (++at == 27) {
					size = 12 + number(8, 4)
					if (head[16] != 2 || size < 61) exit
				}
				if (at > 27 && at == size) {
					last = sprintf("%.0f %.0f %.0f", number(12, 4), number(0, 8) + number(23, 4) + 1, total += size)
					at = 0
				}
			}
		}
		END { if (last != "") print last }'
}

# SEGMENT [MOST]: prints `EPOCH END_OFFSET` of a whole segment, which may have 1 GB. It starts at the last entry of the index, if a batch is there.
# It fails if it would have to read more than MOST bytes.
kafka_segment_end() (
	[ -r "$1" ] || { quorate_fail "cannot read $1"; exit; }
	# An entry of the index has two numbers of 4 bytes: an offset, and the position of its batch in the segment.
	position=$(od -An -w8 --endian=big -tu4 -- "${1%.log}.index" 2>/dev/null | awk '$2 > 0 { last = $2 } END { print last }')
	for position in "${position:-0}" 0; do
		[ -z "${2-}" ] || [ $(($(stat -c %s -- "$1") - position)) -le "$2" ] || exit
		end=$(kafka_last_batch "$1" "$position" 2>/dev/null)
		[ -z "$end" ] || break
	done
	printf %s "${end% *}"
)

# DIR [MOST]: prints `EPOCH END_OFFSET` of the log and of each snapshot, a line each. 1: no data. Others: unknown.
kafka_log_ends() (
	kafka_ids "$1" >/dev/null || exit
	set -- "$1/__cluster_metadata-0" "${2-}"
	for file in "$1"/*.checkpoint; do
		# A snapshot is named END_OFFSET-EPOCH.checkpoint.
		name=${file##*/} name=${name%.checkpoint}
		[ ! -s "$file" ] || printf '%s %s\n' "${name#*-}" "${name%-*}"
	done
	segment=''
	for file in "$1"/*.log; do [ ! -s "$file" ] || segment=$file; done
	[ -n "$segment" ] || exit 0
	command -v awk >/dev/null || { quorate_fail "awk is not installed, so the metadata log cannot be read"; exit 2; }
	end=$(kafka_segment_end "$segment" "$2") || exit 2
	[ -n "$end" ] || { quorate_fail "$segment has no complete batch"; exit 2; }
	printf '%s\n' "$end"
)

# DIR: prints the last VotersRecord of the log, or else of the newest snapshot, in hexadecimal digits from the length of its value on.
# The record is found by its key, which is 4 bytes long and names the type 6, and by the version 0 of its value.
kafka_last_voters() (
	set -- "$1/__cluster_metadata-0"
	found=''
	for file in "$1"/*.checkpoint "$1"/*.log; do
		at=$(LC_ALL=C grep -sobUaP '\x08\x00\x00\x00\x06(?=([\x80-\xff][\x01-\x09]|[\x40-\x7e])\x00\x00)' -- "$file" | tail -n 1 | cut -d : -f 1)
		[ -z "$at" ] || found=$file position=$at
	done
	[ -n "$found" ] && quorate_od "$found" $((position + 5)) -v -tx1 -N 1024 | tr -d ' \n'
)
