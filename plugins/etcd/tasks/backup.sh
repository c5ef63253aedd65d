# Takes a backup of etcd, and verifies it by restoring it; see src/features/backup.

# NAME JSON: prints the first number of that name, or 0, which etcd leaves out.
etcd_number() {
	{ printf '%s\n' "$2" | grep -o "\"$1\":[0-9]*" || echo :0; } | sed -n '1s/.*://p'
}

# CLIENT DIR FILE: notes the revision and the number of keys first. The snapshot contains that revision.
etcd_backup() (
	said=$(etcd_client "$1" get '' --from-key --limit=1 --keys-only --command-timeout=60s -w json) || exit
	echo "$(etcd_number revision "$said") $(etcd_number count "$said")" >"$2/expected" &&
		etcd_number count "$said" >"$2/contents" &&
		etcd_client "$1" snapshot save "$3" >/dev/null
)

# CLIENT DIR FILE BINARY URL [FLAG…]: CLIENT connects to URL. The keys are counted at the noted revision, so that later writes
# and expired leases do not matter. A drill notes only the revision.
# Reads: etcd_tool (from etcd_restorer); quorate_answer (from quorate_scratch_await).
# Reads: quorate_become (from quorate_user_for or quorate_unit_user); quorate_scratch_pid (from quorate_scratch_start).
etcd_verify() (
	client=$1 dir=$2 file=$3 binary=$4 url=$5
	shift 5
	read -r revision keys <"$dir/expected" && etcd_restorer && quorate_scratch_reset "$dir" || exit
	rmdir -- "$dir/restored" && why=$(etcd_restore "$file" "$dir/restored" 2>&1) ||
		{ quorate_fail "${etcd_tool##*/} cannot restore the backup: $(echo "$why" | tail -n 1)"; exit; }
	quorate_service_user "$binary"
	# Rebuild the flags. A certificate or key that etcd's user cannot read is copied beside the restored data, and used from there.
	for flag; do
		shift
		case $flag in
		--*-file=*)
			quorate_user_can -r "${flag#*=}" || {
				name=${flag%%=*} name=${name#--}
				(umask 077 && quorate_read "${flag#*=}" >"$dir/restored/$name") && flag=--$name=/proc/self/cwd/$name || exit
			}
			;;
		esac
		set -- "$@" "$flag"
	done
	# shellcheck disable=SC2086
	quorate_give "$dir/restored" && quorate_scratch_start "$dir" "$(etcd_memory_option "$dir/restored/data")" \
		--setenv=ETCD_UNSUPPORTED_ARCH=arm64 $quorate_become "$binary" \
		--data-dir=/proc/self/cwd/data --quota-backend-bytes=-1 --listen-client-urls="$url" --advertise-client-urls="$url" \
		--listen-peer-urls=http://127.0.0.1:2380 --heartbeat-interval=20 --election-timeout=100 "$@" || exit
	# The member's certificate does not name this address.
	export ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true
	etcd_network=$quorate_scratch_pid
	quorate_scratch_await etcd_client "$client" get quorate --keys-only --command-timeout=1s -w json || exit
	found=$(etcd_number revision "$quorate_answer")
	[ "$found" -ge "$revision" ] || { quorate_fail "the restored backup has revision $found, and the member had $revision"; exit; }
	said=$(etcd_client "$client" get '' --from-key --limit=1 --keys-only --rev="$revision" --command-timeout=60s -w json) || exit
	found=$(etcd_number count "$said")
	[ "$found" = "${keys:-$found}" ] ||
		{ quorate_fail "the restored backup has $found keys at revision $revision, and the member had $keys"; exit; }
	echo "verified: $found keys at revision $revision"
)
