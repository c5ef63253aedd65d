# Tests whether etcd 3.6 can use a member's data, before its upgrade.

# NODE DIR MEMBER…: refuses if etcd 3.6 cannot use the data. It checks a copy, because the check may rename a file in use.
# Reads: etcd_wal (from etcd_find_log); quorate_become (from quorate_user_for); quorate_tool (from quorate_find_tool).
# shellcheck disable=SC2086 # quorate_become is a command, or empty.
etcd_check_data() (
	node=$1 dir=$2 copy=${2%/*}/.quorate-v2
	shift 2
	# The database marks a removed member with its id and the word `removed`. Unused pages may still contain such marks.
	for id; do
		! LC_ALL=C grep -aqF -- "${id}removed" "$dir/member/snap/db" || {
			quorate_refuse "etcd 3.6 on $node would take the member $id for removed, and end it: its database has a mark that 3.5 does not look at" \
				"upgrade to no later version than 3.5; a new cluster from a snapshot (\`quorate restore\`) has no such marks"
			exit
		}
	done
	# Only the etcdutl of 3.5 has this check. After an interrupted installation it is the former program. If there is none, go
	# on: at worst, one member does not start with 3.6.
	quorate_find_tool etcdutl && tool=$quorate_tool || tool=/nonexistent
	[ ! -x "$tool.quorate-former" ] || tool=$tool.quorate-former
	case $(etcd_run 60 "$tool" check v2store --help 2>&1) in
	*--data-dir*) ;;
	*) echo "whether $node has keys of the v2 API is not known: its etcdutl cannot tell"; exit 0 ;;
	esac
	rm -rf -- "$copy"
	etcd_find_log "$dir"
	needs=$(du -cm -- "$etcd_wal"/*.wal "$dir"/member/snap/*.snap 2>/dev/null | tail -n 1) && needs=${needs%%[!0-9]*}
	free=$(stat -f -c '%a %S' -- "${copy%/*}/") && free=$((${free% *} * ${free#* } / 1048576)) || exit
	[ "$free" -ge $((needs + 200)) ] || {
		quorate_refuse "$node has $free MB free in ${copy%/*}/, and a copy of etcd's log, on which etcd 3.6 is checked, takes $needs MB" \
			"free some space on $node, so that 200 MB are left beside the copy; the next run continues"
		exit
	}
	trap 'rm -rf -- "$copy"' EXIT
	work=/proc/self/fd/6/data
	quorate_private_dir "$copy" && mkdir -p -- "$work/member/snap" "$work/member/wal" || exit
	for file in "$etcd_wal"/*.wal "$dir"/member/snap/*.snap; do
		[ ! -e "$file" ] || quorate_copy "$file" "$work/member/${file##*.}/${file##*/}" || exit
	done
	quorate_user_for "$tool"
	quorate_give "$work" || exit
	output=$(cd -P -- "$work" && timeout 300 $quorate_become "$tool" check v2store --data-dir /proc/self/cwd 2>&1) && exit 0
	quorate_refuse "etcd 3.6 would not start on $node: $(printf '%s\n' "$output" | tail -n 1)" \
		"see https://etcd.io/docs/v3.6/upgrades/upgrade_3_6/ on how to take the keys of the v2 API out"
)
