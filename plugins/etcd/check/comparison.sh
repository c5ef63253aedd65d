# Asks a member for the hash of its keys at one revision; see comparison.ts.

# ENDPOINT MEMBER REVISION: the linearizable read also makes the member apply everything up to REVISION.
etcd_compare() {
	tell wanted "$2 $3"
	ask status 0 etcd_ctl "$1" 2 endpoint status -w json
	ask get 0 etcd_ctl "$1" 2 get quorate --keys-only -w json
	[ "$3" != 0 ] || return 0
	# For the revision of its last compaction, etcd answers with an error or from a cache that a restart empties. It always
	# computes the hash of its current revision.
	if etcd_is_at "$3" <get.out; then
		ask hash 0 etcd_ctl "$1" 60 endpoint hashkv -w json
		! etcd_is_at "$3" <hash.out && [ -s hash.out ] || return 0
	fi
	ask hash 0 etcd_ctl "$1" 60 endpoint hashkv --rev="$3" -w json
}

# REVISION: the answer on standard input has this revision in its header.
etcd_is_at() {
	read -r line
	case $line in *"\"revision\":$1"[,}]*) ;; *) return 1 ;; esac
}
