# Reads the digests and znode counts by which the servers' data is compared; comparison.ts explains both methods.

# HOST PORT WRITES OTHER…: asks the server of this node. Each OTHER is the ADDRESS:PORT of another voter.
# Reads: asked (from ask); zk_host, zk_port (from zk_place).
zk_compare() {
	zk_own_host=$1 zk_own_port=$2 zk_writes=$3
	shift 3
	# Find out in parallel which servers report digests. Number 1 is the server of this node.
	zk_nth=0
	for zk_other in "$zk_own_host:$zk_own_port" "$@"; do
		zk_nth=$((zk_nth + 1))
		zk_place "$zk_other"
		ask "allowed.$zk_nth" 0 zk_allows_hash "$zk_host" "$zk_port" &
	done
	wait
	# If any server reports none, the znodes are counted too, so that all servers have a value in common.
	zk_counts=''
	for zk_answer in allowed.*.code; do
		read -r zk_code <"$zk_answer"
		[ "$zk_code" = 0 ] || zk_counts=yes
	done
	read -r zk_code <allowed.1.code
	if [ "$zk_code" = 0 ]; then
		# A server records a digest only at every 128th transaction, so move it on to the next one.
		zk_advance "$zk_own_host" "$zk_own_port" "$zk_writes" >/dev/null
		ask digests 0 zk_digests "$zk_own_host" "$zk_own_port"
		[ "$asked" = 0 ] || zk_counts=yes
	fi
	[ -z "$zk_counts" ] || ask counts 0 zk_count "$zk_own_host" "$zk_own_port"
}

# HOST PORT: the server answers the four-letter word `hash`, and has digests turned on.
zk_allows_hash() {
	zk_told=$(zk_word "$1" "$2" hash) || return
	# The answer has lines of `HEXZXID: DIGEST`. Other letters are an error message, and the digest 0 means that they are off.
	case $zk_told in *[g-z]* | *': 0') return 1 ;; esac
}

# HOST PORT: prints the newest digests. 1: there are none.
zk_digests() {
	zk_word "$1" "$2" hash | tail -n 32 | grep -E '^[0-9a-f]+: -?[1-9]'
}

# HOST PORT COUNT: uses up COUNT zxids. Each request deletes a znode that does not exist; a write that fails gets a zxid, too.
zk_advance() (
	zk_rounds=$3 zk_pause=''
	# In octal: the length, the request number 8, the operation 2 (delete), the path with its length, and a version.
	zk_ask_repeatedly "$1" "$2" '\0\0\0\035\0\0\0\010\0\0\0\002\0\0\0\015/quorate/none\177\377\377\377'
)

# HOST PORT: asks for the number of znodes (getAllChildrenNumber of /) for about 1.5 s, and prints the answers as hexadecimal digits.
zk_count() (
	zk_rounds=120 zk_pause=0.01
	# In octal: the length, the request number 9, the operation 104, and the path with its length.
	zk_ask_repeatedly "$1" "$2" '\0\0\0\015\0\0\0\011\0\0\0\150\0\0\0\001/' | od -An -v -tx1 | tr -d ' \n'
)

# HOST PORT REQUEST: sends the request zk_rounds times in one session, and prints what comes back.
# Reads: zk_close, zk_hello (from zk_packets).
zk_ask_repeatedly() {
	zk_packets
	if zk_by_login; then
		zk_login "$1" "$2" 5 "$zk_hello" "$3" "$zk_close"
	else
		# shellcheck disable=SC2059
		{ printf "$zk_hello"; zk_send "$3"; printf "$zk_close"; } | zk_reach "$1" "$2" 5
	fi
}

# DIR: prints the zxid, session and time of the first 32 transactions in each of the newest 8 logs, as hexadecimal digits. Every start
# begins a log, so that is where a server's own history begins. txn_log.sh describes the format. A record counts only if its Adler-32
# is right. Earlier epochs are left out, because a leader's snapshot may have replaced what their logs hold.
zk_log_heads() (
	epoch=0
	[ ! -e "$1/version-2/currentEpoch" ] || epoch=$(cat -- "$1/version-2/currentEpoch")
	case $epoch in '' | *[!0-9]*) exit 1 ;; esac
	logs=$(zk_logs_of "$1") && cd -- "$logs/version-2" || exit
	for file in $(zk_newest log | head -n 8); do
		first=$(zk_zxid "$file")
		[ -f "$file" ] && [ "$((first >> 32))" -ge "$epoch" ] || break
		epoch=$((first >> 32))
		timeout 1 od -An -v -tu1 -j 16 -N 16384 -- "$file" | zk_verified_records 32
	done
)

# DIR: prints the first and the last zxid of the newest log, and that of the newest snapshot, in decimal. A scan from the beginning
# could take seconds. The space that ZooKeeper allocates ahead is a hole, so the last records are where the used blocks end. 1: they
# are not there, as on a file system that compresses.
zk_log_range() (
	logs=$(zk_logs_of "$1") && cd -- "$1/version-2" || exit
	snapshot=$(zk_zxid "$(zk_newest snapshot | head -n 1)") || snapshot=0
	cd -- "$logs/version-2" || exit
	file=$(zk_newest log | head -n 1) window=262144
	# Without a log, the snapshot is its whole history.
	[ -n "$file" ] || { [ -r . ] && echo "0 0 $snapshot"; exit; }
	[ -f "$file" ] && blocks=$(stat -L -c %b -- "$file") || exit 1
	# Search a window around the end of the used blocks. Only zeros may follow it; otherwise the log ends elsewhere.
	from=$((blocks * 512 > window / 2 ? blocks * 512 - window / 2 : 0))
	! quorate_od "$file" $((from + window - 4096)) -tx8 -N 65536 2>/dev/null | grep -q '[1-9a-f]' || exit 1
	if [ "$from" = 0 ]; then
		last=$(zk_log_scan "$file" | cut -d ' ' -f 2)
	else
		last=$(zk_last_record_after "$file" "$from" "$window")
	fi
	[ -n "$last" ] && echo "$(zk_zxid "$file") $((0x$last)) $snapshot"
)
