# Reads the member list from etcd's database without etcd. snapshot.ts describes the format of the file (bbolt).

# DIR: prints the members, one JSON object a line. A search for these would also find removed members in free pages.
etcd_disk_members() {
	etcd_database_bucket "$1/member/snap/db" members
}

# FILE: prints the member if this database lists one member, and none was ever removed from it. 1: it has known others. 2: unknown.
etcd_was_always_alone() (
	members=$(etcd_database_bucket "$1" members) && removed=$(etcd_database_bucket "$1" members_removed) && [ -n "$members" ] || exit 2
	case $members in *peerURLs*peerURLs*) exit 1 ;; esac
	[ -z "$removed" ] && printf '%s\n' "$members"
)

# FILE BUCKET: prints the values in this bucket, one a line.
etcd_database_bucket() (
	db=$1 bucket=$2
	# shellcheck disable=SC2046
	set -- $(od -An -v -tu4 -j 16 -N 56 -- "$db")
	[ $# = 14 ] && [ "$1" = 3977042669 ] || exit 2
	size=$3 root=$5 written=$((${13} + (${14} << 32)))
	# shellcheck disable=SC2046
	set -- $(od -An -v -tu4 -j $((size + 16)) -N 56 -- "$db")
	if [ $# = 14 ] && [ "$1" = 3977042669 ] && [ $((${13} + (${14} << 32))) -gt "$written" ]; then root=$5; fi
	etcd_database_page $((root * size)) buckets 0
)

# OFFSET buckets|values DEPTH: walks a page of the root bucket, or of the bucket `members`.
etcd_database_page() (
	at=$1 holds=$2 depth=$(($3 + 1))
	# shellcheck disable=SC2046
	set -- $(od -An -v -tu4 -j "$at" -N 1040 -- "$db")
	[ $# -ge 4 ] && [ "$depth" -le 4 ] || exit 2
	kind=$(($3 & 65535)) count=$(($3 >> 16))
	shift 4
	[ $# -ge $((count * 4)) ] && { [ "$kind" = 1 ] || [ "$kind" = 2 ]; } || exit 2
	while [ "$count" -gt 0 ]; do
		at=$((at + 16)) count=$((count - 1))
		if [ "$kind" = 1 ]; then
			etcd_database_page $(($3 * size)) "$holds" "$depth" || exit
		elif [ "$holds" = values ]; then
			[ "$4" -le 16384 ] && etcd_database_bytes $((at + $2 + $3)) "$4" && echo || exit 2
		elif [ "$3" = ${#bucket} ] && [ "$(etcd_database_bytes $((at + $2)) "$3")" = "$bucket" ]; then
			# A small bucket has no page of its own, and follows its header.
			value=$((at + $2 + $3))
			page=$(od -An -tu4 -j "$value" -N 4 -- "$db") || exit 2
			etcd_database_page $((page == 0 ? value + 16 : page * size)) values "$depth"
			exit
		fi
		shift 4
	done
)

# OFFSET LENGTH
etcd_database_bytes() {
	dd if="$db" bs=1 skip="$1" count="$2" 2>/dev/null
}
