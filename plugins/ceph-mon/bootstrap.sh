# Creates the key and the first map of a new storage cluster, and starts its monitors.

# DIR: prints the first path on this host that belongs to a storage cluster. DIR and its set-aside copies do not count.
ceph_trace() (
	conf=$(grep -Els '^[[:space:]]*(fsid|mon[_ ]host|mon[_ ]initial[_ ]members)[[:space:]]*=' /etc/ceph/*.conf | head -n 1)
	[ -z "$conf" ] || { echo "$conf"; exit; }
	for file in /var/lib/ceph/osd/* /var/lib/ceph/mds/* /var/lib/ceph/mgr/* /var/lib/ceph/*-*-*-*-* /var/lib/ceph/mon/*/store.db; do
		case $file in "$1"/* | *.quorate-*) ;; *) [ ! -e "$file" ] || { echo "$file"; exit; } ;; esac
	done
)

# FILE: creates a key that belongs to the user ceph.
# Reads: ceph_work (from ceph_work).
ceph_new_key() (
	ceph_work && ceph-authtool --create-keyring "$ceph_work/new" --gen-key -n mon. --cap mon 'allow *' >/dev/null &&
		ceph_put "$1" <"$ceph_work/new"
)

# SERVICE NAME ADDRESSES…: creates the key and the first monmap of a new storage cluster, in the format of `ceph_hand`. No
# monitor has started yet, so it may replace earlier ones.
# Reads: ceph_work (from ceph_work).
ceph_found() (
	umask 077
	service=$1
	shift
	ceph_work || exit
	read -r fsid </proc/sys/kernel/random/uuid
	why=$({
		ceph_new_key "$ceph_work/keyring" &&
			printf %s "$fsid" | ceph_first_map "$ceph_work/map" "$@"
	} 2>&1) || { quorate_fail "no key or map could be made: $why"; exit 1; }
	{ base64 -w 0 "$ceph_work/map" && echo && base64 -w 0 "$ceph_work/keyring" && echo; } |
		quorate_replace "/var/lib/quorate/$service/seed" 600
)

# SERVICE ID: the first start of a monitor in a new storage cluster, whose map and key come on standard input.
ceph_start_new() (
	umask 077
	seed=$(cat) unit=ceph-mon@$2.service
	printf '%s\n' "$seed" | quorate_replace "/var/lib/quorate/$1/seed" 600 &&
		quorate_first "$1" "$unit" "/var/lib/ceph/mon/ceph-$2" ceph_disk_id ceph-mon || exit
	# The monitor has not started, so it has acknowledged nothing.
	printf '%s\n' "$seed" | ceph_make "$2" '' || { quorate_unmark "$1" started; exit 1; }
	sv_launch "$unit"
)
