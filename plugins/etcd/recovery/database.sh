# Reads etcd's database without etcd, and raises its revision. bbolt.ts describes the format of the file.

# DIR: prints the members, one JSON object a line. A search for these would also find removed members in free pages.
etcd_disk_members() {
	etcd_database_bucket "$1/member/snap/db" members
}

# FILE [TRIES]: prints the member if this database lists one member, and none was ever removed from it. 1: it has had other members. 2: unknown.
# A running etcd reuses pages during the read. Another member shows in the text itself, but the absence of one counts only if
# nothing was committed meanwhile.
etcd_was_always_alone() (
	tries=${2:-5}
	while [ $((tries -= 1)) -ge 0 ]; do
		before=$(etcd_database_commits "$1") || exit 2
		removed=$(etcd_database_bucket "$1" members_removed) && members=$(etcd_database_bucket "$1" members) || members=''
		case $removed in removed*) exit 1 ;; esac
		case $members in '{"id":'*peerURLs*'{"id":'*peerURLs*) exit 1 ;; esac
		[ -n "$members" ] && [ -z "$removed" ] && [ "$(etcd_database_commits "$1")" = "$before" ] || continue
		printf '%s\n' "$members"
		exit
	done
	exit 2
)

# FILE: prints the transaction ids in both meta pages.
etcd_database_commits() (
	size=$(od -An -tu4 -j 24 -N 4 -- "$1") && od -An -tu8 -j 64 -N 8 -- "$1" && od -An -tu8 -j $((size + 64)) -N 8 -- "$1"
)

# FILE: prints the revision of the last change of a key.
etcd_database_revision() {
	etcd_database_bucket "$1" key last
}

# FILE BUCKET [last|place|consistent_index]: prints the values in this bucket, one a line. `last`: the revision that its last key begins with.
# `place`: the offset of the bucket's header. `consistent_index`: the number under that key, the last entry that was applied.
etcd_database_bucket() (
	# Both meta pages are read as 32-bit words: $1 is bbolt's magic number, $3 the page size, $5 the root page, and $13 and $14
	# are the transaction id. The page with the later transaction counts.
	db=$1 bucket=$2 wanted=${3-values}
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
# Reads: bucket, db, size, wanted (from etcd_database_bucket).
etcd_database_page() (
	at=$1 holds=$2 depth=$(($3 + 1))
	# shellcheck disable=SC2046
	set -- $(quorate_od "$db" "$at" -v -tu4 -N 1040)
	[ $# -ge 4 ] && [ "$depth" -le 4 ] || exit 2
	# The third word of the header has the kind of the page (1: branch, 2: leaf), and the number of its elements.
	kind=$(($3 & 65535)) count=$(($3 >> 16))
	shift 4
	[ $# -ge $((count * 4)) ] && { [ "$kind" = 1 ] || [ "$kind" = 2 ]; } || exit 2
	# Each element has four words. In a branch, $3 is the child page. In a leaf, $2 is the offset of the key, $3 the size of the
	# key, and $4 the size of the value, which follows the key.
	while [ "$count" -gt 0 ]; do
		at=$((at + 16)) count=$((count - 1))
		if [ "$kind" = 1 ]; then
			etcd_database_page $(($3 * size)) "$holds" "$depth" || exit
		elif [ "$holds/$wanted" = values/consistent_index ]; then
			[ "$3/$4" != 16/8 ] || [ "$(etcd_database_bytes $((at + $2)) 16)" != "$wanted" ] ||
				echo $((0x$(quorate_od "$db" $((at + $2 + 16)) -v -tx1 -N 8 | tr -d ' ')))
		elif [ "$holds" = values ]; then
			[ "$4" -le 16384 ] && etcd_database_bytes $((at + $2 + $3)) "$4" && echo || exit 2
		elif [ "$3" = ${#bucket} ] && [ "$(etcd_database_bytes $((at + $2)) "$3")" = "$bucket" ]; then
			# A small bucket has no page of its own, and follows its header.
			value=$((at + $2 + $3))
			page=$(quorate_od "$db" "$value" -tu4 -N 4) || exit 2
			case $wanted in
			place) echo "$value" ;;
			last) etcd_database_last $((page == 0 ? value + 16 : page * size)) ;;
			*) etcd_database_page $((page == 0 ? value + 16 : page * size)) values "$depth" ;;
			esac
			exit
		fi
		shift 4
	done
)

# OFFSET: follows the last element of each page down to a leaf.
# Reads: db, size (from etcd_database_bucket).
etcd_database_last() (
	at=$1
	for _ in 1 2 3 4 5 6 7 8 9 10 11 12; do
		head=$(quorate_od "$db" $((at + 8)) -tu4 -N 4) && kind=$((${head:-0} & 65535)) count=$((${head:-0} >> 16)) || exit 2
		[ "$kind $count" != '2 0' ] || { echo 0; exit; }
		at=$((at + 16 * count))
		# shellcheck disable=SC2046
		set -- $(quorate_od "$db" "$at" -v -tu4 -N 16)
		case $kind/$# in
		1/4) at=$(($3 * size)) ;;
		2/4)
			key=$(quorate_od "$db" $((at + $2)) -v -tx1 -N 9 | tr -d ' ')
			# A key begins with eight bytes of revision, and an underscore (5f).
			case $key in [0-7]???????????????5f) echo $((0x${key%5f})) && exit ;; *) exit 2 ;; esac
			;;
		*) exit 2 ;;
		esac
	done
	exit 2
)

# OFFSET LENGTH: prints these bytes of the database.
# Reads: db (from etcd_database_bucket).
etcd_database_bytes() {
	dd if="$db" bs=1 skip="$1" count="$2" 2>/dev/null
}
