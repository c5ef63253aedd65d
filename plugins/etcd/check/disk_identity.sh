# Reads the cluster id and the member id from a data directory, without etcd; see disk_identity.ts.

# DIR [WALDIR]: prints the cluster id and the member id, in hexadecimal as etcd does, from the first segment of the log that names
# them. Then `pristine` for the ids of a package's default, and `unwritten` if nobody wrote to that; or `blank` for an empty log.
# 1: there is no data. 2: unknown. 3: the data is too damaged to name them.
etcd_disk_id() {
	data=$1
	etcd_find_log "$1"
	[ -z "${quorate_log_dir-}" ] || set -- "$1" "$etcd_wal"
	for segment in "${2:-$1/member/wal}"/*.wal; do break; done
	[ -e "$1" ] || [ -e "$segment" ] || return 1
	if [ ! -e "$segment" ]; then
		[ -d "$1" ] && ls -A -- "$1" >/dev/null || { echo "$1 is no directory that can be read" >&2; return 2; }
		etcd_no_data "$1" "${2-}"
		return
	fi
	etcd_why=3
	for segment in "${2:-$1/member/wal}"/*.wal; do
		# A file that cannot be read may be intact.
		etcd_head=$(od -An -v -tu1 -N 256 -- "$segment" 2>/dev/null) || etcd_why=2
		# shellcheck disable=SC2086
		! etcd_segment_id $etcd_head || return 0
	done
	if [ "$etcd_why" = 2 ]; then echo "the log in ${segment%/*} cannot be read"; else echo "$segment does not begin as etcd's log does"; fi >&2
	return "$etcd_why"
}

# BYTE…: prints the ids at the start of $segment, which begins with a frame for its checksum and one for these ids.
etcd_segment_id() {
	while [ $# -ge 10 ]; do
		# A little-endian length of 56 bits, then a byte that says how many bytes of padding follow the record.
		length=$(($1 + ($2 << 8))) padding=$(($8 & 128 ? $8 & 7 : 0)) zero=$3$4$5$6$7
		shift 8
		[ "$zero$1" = 000008 ] && [ $# -ge $((length + padding)) ] || break
		if [ "$2" != 1 ]; then
			shift $((length + padding))
			continue
		fi
		shift 3
		while [ $# -gt 6 ] && [ "$1" -ge 128 ]; do shift; done
		[ "$2 $4" = "26 8" ] || break
		shift 4
		etcd_varint "$@"
		member=$etcd_number
		shift "$etcd_bytes"
		[ "$1" = 16 ] || break
		shift
		etcd_varint "$@"
		case $etcd_number-$member in 0-* | *-0) break ;; esac
		# The ids of one member at http://localhost:2380 with the default token: what a package starts by itself.
		case $etcd_number-$member in
		cdf818194e3a8c32-8e9e05c52164694d)
			words=pristine
			[ "$segment" = "$(ls -d -- "${segment%/*}"/*.wal)" ] && etcd_unwritten "$segment" && words="pristine unwritten"
			echo "$etcd_number $member $words"
			;;
		*)
			words=
			# Only a stopped member can be blank. That test would also cost each check a process.
			[ -z "$pid" ] && [ "$segment" = "$etcd_wal/0000000000000000-0000000000000000.wal" ] && etcd_blank "$data" && words=' blank'
			# A separate log has outlived its database.
			[ "$etcd_wal" = "$data/member/wal" ] || [ -e "$data/member/snap/db" ] || words=' blank'
			echo "$etcd_number $member$words"
			;;
		esac
		return 0
	done
	return 1
}

# DIR: the data has a member's ids, but not its history. That has two causes:
# - A start on a wiped disk. The log has one segment without entries, and no snapshot has arrived.
# - `snapshot restore` with the cluster's own token. The log has only an entry for each member, and a snapshot in term 1. Such a
#   member has forgotten its votes, and would silently apply the cluster's log a second time (seen on 3.5.30).
# A cluster of one does not count, because `restore` creates it, and it votes only for itself.
etcd_blank() {
	etcd_find_log "$1"
	set -- "$1" "$etcd_wal"/*.wal "$1"/member/snap/*.snap
	[ $# -eq 3 ] || return 1
	entries=0 restored=0
	[ ! -e "$3" ] || case ${3##*/} in
	0000000000000001-000000000000000[2-9a-f].snap) restored=${3%.snap} restored=$((0x${restored##*-})) ;;
	*) return 1 ;;
	esac
	# shellcheck disable=SC2046
	set -- $(od -An -v -tu1 -N 4096 -- "$2")
	while [ $# -gt 8 ]; do
		length=$(($1 + ($2 << 8))) padding=$(($8 & 128 ? $8 & 7 : 0))
		[ "$length$3$4$5$6$7" != 000000 ] || { [ "$entries" = "$restored" ]; return; }
		shift 8
		[ "$2" != 2 ] || entries=$((entries + 1))
		[ $# -ge $((length + padding)) ] && [ "$entries" -le "$restored" ] || return 1
		shift $((length + padding))
	done
	return 1
}

# SEGMENT: no client has written to a package's default data. Its whole log has only an election, the member itself, that
# member's attributes, and the cluster's version.
etcd_unwritten() {
	joins=0
	# shellcheck disable=SC2046
	set -- $(od -An -v -tu1 -N 16384 -- "$1")
	while [ $# -gt 8 ]; do
		length=$(($1 + ($2 << 8))) padding=$(($8 & 128 ? $8 & 7 : 0))
		[ "$length$3$4$5$6$7" != 000000 ] || break
		shift 8
		[ $# -ge $((length + padding)) ] || return 1
		[ "$2" != 2 ] || etcd_own_entry "$length" "$@" || return 1
		shift $((length + padding))
	done
	[ $# -gt 8 ] && [ "$joins" = 1 ]
}

# LENGTH BYTE…: a log record with an entry that etcd wrote by itself. etcd 3.7 leaves the type of ordinary entries out. The
# request that it may hold is of the old API in 3.4 and 3.5, and names its kind by a field's number since 3.6.
etcd_own_entry() {
	end=$(($# - $1 - 1)) type=0
	shift 3
	for tag in 16 26 8 16 24 34; do
		if [ "$tag" = 34 ] && [ $# -eq "$end" ]; then
			[ "$type" = 0 ]
			return
		fi
		[ "$tag $1" != "8 16" ] || continue
		[ "$1" = "$tag" ] || return
		[ "$tag" != 8 ] || type=$2
		shift
		while [ "$1" -ge 128 ]; do shift; done
		shift
	done
	if [ "$type" = 1 ]; then
		joins=$((joins + 1))
		return
	fi
	case "$type $1 $2" in
	"0 162 6")
		shift 2
		[ $# -gt $(($1 + 2)) ] || return
		shift $(($1 + 1))
		case "$1 $2" in
		# Attributes of a member (1301), the cluster's version (1300).
		"170 81" | "162 81") return 0 ;;
		esac
		return 1
		;;
	"0 8 "*) ;;
	*) return 1 ;;
	esac
	shift
	while [ "$1" -ge 128 ]; do shift; done
	shift
	case $* in
	"$(etcd_bytes '\022\003PUT\032\046/0/members/8e9e05c52164694d/attributes')"*) ;;
	"$(etcd_bytes '\022\003PUT\032\012/0/version')"*) ;;
	*) return 1 ;;
	esac
}

etcd_bytes() {
	# shellcheck disable=SC2046,SC2059
	echo $(printf "$1" | od -An -v -tu1)
}

# BYTE…: a varint of at most 64 bits, as hexadecimal digits. A shell's numbers are 64-bit, and so are their shifts.
etcd_varint() {
	etcd_number=0 etcd_bytes=0
	while [ $# -gt 0 ] && [ "$etcd_bytes" -lt 10 ]; do
		etcd_number=$((etcd_number | ($1 & 127) << 7 * etcd_bytes))
		etcd_bytes=$((etcd_bytes + 1))
		[ "$1" -ge 128 ] || break
		shift
	done
	etcd_hex
}

# Sets etcd_number to the same number in hexadecimal digits. A shell reads the lowest number only as a variable's value.
etcd_hex() {
	etcd_left=$etcd_number etcd_number=''
	while :; do
		set -- 0 1 2 3 4 5 6 7 8 9 a b c d e f
		shift $((etcd_left & 15))
		etcd_number=$1$etcd_number
		# The shell's right shift keeps the sign.
		etcd_left=$((etcd_left >> 4 & 0xfffffffffffffff))
		[ "$etcd_left" != 0 ] || return 0
	done
}

# DIR WALDIR: proves that there is no data where there is no log. A first start that failed leaves a database without any member in
# it, which may be torn. The next join sets it aside.
etcd_no_data() {
	etcd_foreign=$(etcd_foreign_files "$1")
	[ -z "$etcd_foreign" ] || { echo "$1 holds what is not etcd's: $etcd_foreign; if this is the right disk, follow \`quorate explain move-file-aside\` for each of them" >&2; return 2; }
	# A log that is configured or linked elsewhere may be on a disk that is not mounted.
	etcd_why=3
	[ -z "$2" ] && [ ! -L "$1/member/wal" ] && ! grep -qsF -- "$1/member/wal" /etc/fstab || etcd_why=2
	for entry in "$1"/member/snap/*; do
		case ${entry##*/} in
		'*') ;;
		db | tmp*)
			grep -qaF -e members -e consistent_index -- "$entry" || continue
			echo "$1 holds a database without its log" >&2
			return "$etcd_why"
			;;
		*) echo "$1 holds snapshots without their log" >&2; return "$etcd_why" ;;
		esac
	done
	return 1
}
