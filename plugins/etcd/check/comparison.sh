# Asks a member for the hash of its keys at one revision; see comparison.ts.

# ENDPOINT MEMBER REVISION [DATABASE ROLE]: the linearizable read also makes the member apply everything up to REVISION.
etcd_compare() {
	tell wanted "$2 $3"
	etcd_may_hash=yes
	# The clients of a paused follower can use another member. A paused leader renews no lease.
	if [ $# = 5 ] && ! etcd_cache_database "$4" && [ "$5" = leader ]; then etcd_may_hash=''; fi
	ask gateway 0 etcd_gateway "$1" '' '' "${1##*:}"
	if [ "$asked" != 0 ] || ! { read -r _ && read -r etcd_read; } <gateway.out; then
		ask status 0 etcd_ctl "$1" 2 endpoint status -w json
		ask get 0 etcd_ctl "$1" 2 get quorate --keys-only -w json
		read -r etcd_read <get.out
	fi
	[ "$3" != 0 ] && [ -n "$etcd_may_hash" ] || return 0
	# etcdctl retries a refused connection until its timeout. A member with default settings listens only on localhost.
	[ -n "$etcd_read" ] || { quorate_endpoint "$1" && [ "$(quorate_connect "$quorate_host" "$quorate_port" 3)" != refused ]; } || return 0
	# For the revision of its last compaction, etcd answers with an error or from a cache that a restart empties. It always
	# computes the hash of its current revision.
	if etcd_is_at "$3" "$etcd_read"; then
		ask hash 0 etcd_ctl "$1" 60 endpoint hashkv -w json
		read -r line <hash.out
		! etcd_is_at "$3" "$line" && [ -s hash.out ] || return 0
	fi
	ask hash 0 etcd_ctl "$1" 60 endpoint hashkv --rev="$3" -w json
}

# FILE: reads it into the page cache, and fails if it is still slow to read. etcd answers no request during a hash, and finishes the
# hash also after its client has given up. From a busy disk, 6.7 GB stopped all members of 3.7.4 for over two minutes.
etcd_cache_database() {
	etcd_is_read_within 15 "$1" || { etcd_is_read_within 120 "$1" && etcd_is_read_within 15 "$1"; }
}

# SECONDS FILE: fails only after that time. A file that cannot be opened does not prevent the comparison.
etcd_is_read_within() {
	(quorate_exec_timeout -k 1 "$1" dd if="$2" of=/dev/null bs=1M iflag=nofollow) 2>/dev/null
	case $? in 124 | 137 | 143) return 1 ;; esac
}

# REVISION ANSWER: the answer has this revision in its header. The gateway writes numbers as strings.
etcd_is_at() {
	case $2 in *"\"revision\":$1"[,}]* | *"\"revision\":\"$1\""*) ;; *) return 1 ;; esac
}
