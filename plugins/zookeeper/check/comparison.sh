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
# Its parent does not exist either, so a follower with enableEagerACLCheck passes the request on.
zk_advance() (
	zk_rounds=$3 zk_pause=''
	# In octal: the length, the request number 8, the operation 2 (delete), the path with its length, and a version.
	zk_ask_repeatedly "$1" "$2" '\0\0\0\035\0\0\0\010\0\0\0\002\0\0\0\015/quorate/no/x\177\377\377\377'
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

# COUNT: uses up so many zxids through this node's server, once that server votes; see observer_history.ts.
# Reads: zk_host, zk_port (from zk_near).
zk_displace() {
	case $(zk_word "$zk_host" "$zk_port" srvr) in
	*'Mode: follower'* | *'Mode: leader'*) ;;
	*) quorate_fail "the server here does not serve as a voter yet"; return ;;
	esac
	# Each answer has the length 16, the request number 8, a zxid, and an error code.
	zk_answered=$(zk_advance "$zk_host" "$zk_port" "$1" | od -An -v -tx1 | tr -d '\n' |
		grep -oE ' 00 00 00 10 00 00 00 08( ..){8} ff ff ff' | sort -u | wc -l)
	[ "$zk_answered" -ge "$1" ] || quorate_fail "the server here has used up only $zk_answered of $1 zxids"
}
