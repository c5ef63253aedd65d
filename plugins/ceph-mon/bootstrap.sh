# Creates the key and the first monitor map of a new storage cluster, and starts its monitors. The map and the key together are the
# seed: two lines of base64, as ceph_hand prints them (commands.sh). Each node keeps the seed until the cluster has formed.

# DIR: prints the first path on this host that belongs to some storage cluster. The monitor's own directory DIR does not count, and
# neither does data that Quorate has set aside.
ceph_trace() (
	own_dir=$1
	config=$(grep -Els '^[[:space:]]*(fsid|mon[_ ]host|mon[_ ]initial[_ ]members)[[:space:]]*=' /etc/ceph/*.conf | head -n 1)
	if [ -n "$config" ]; then
		echo "$config"
		exit
	fi
	# The fourth pattern is a directory of cephadm, which is named after the cluster's id.
	for path in /var/lib/ceph/osd/* /var/lib/ceph/mds/* /var/lib/ceph/mgr/* /var/lib/ceph/*-*-*-*-* /var/lib/ceph/mon/*/store.db; do
		case $path in "$own_dir"/* | *.quorate-*) continue ;; esac
		if [ -e "$path" ]; then
			echo "$path"
			exit
		fi
	done
)

# FILE: creates a new key for the monitors, in a file that belongs to the user ceph.
# Reads: ceph_work (from ceph_work).
ceph_new_key() (
	file=$1
	ceph_work || exit
	ceph-authtool --create-keyring "$ceph_work/new" --gen-key -n mon. --cap mon 'allow *' >/dev/null || exit
	ceph_put "$file" <"$ceph_work/new"
)

# SERVICE NAME ADDRESSES [NAME ADDRESSES]…: creates the seed of a new cluster with these monitors. No monitor has started yet, so it
# may replace an earlier seed.
# Reads: ceph_work (from ceph_work).
ceph_found() (
	service=$1
	shift
	umask 077
	ceph_work || exit
	read -r fsid </proc/sys/kernel/random/uuid
	if ! error=$({ ceph_new_key "$ceph_work/keyring" && printf %s "$fsid" | ceph_first_map "$ceph_work/map" "$@"; } 2>&1); then
		quorate_fail "no key or map could be made: $error"
		exit
	fi
	{ base64 -w 0 "$ceph_work/map" && echo && base64 -w 0 "$ceph_work/keyring" && echo; } |
		quorate_replace "/var/lib/quorate/$service/seed" 600
)

# SERVICE ID: creates the store of a new cluster's monitor from the seed on standard input, and starts it for the first time.
ceph_start_new() (
	service=$1 id=$2
	unit=ceph-mon@$id.service
	umask 077
	seed=$(cat)
	printf '%s\n' "$seed" | quorate_replace "/var/lib/quorate/$service/seed" 600 || exit
	quorate_first "$service" "$unit" "/var/lib/ceph/mon/ceph-$id" ceph_disk_id ceph-mon || exit
	if ! printf '%s\n' "$seed" | ceph_make "$id" ''; then
		# The monitor has not started, so it has acknowledged nothing, and the node may try again.
		quorate_unmark "$service" started
		exit 1
	fi
	sv_launch "$unit"
)
