# The preflight (S12): proves that a monitor can start on a node.

# NODE ID ADDRESSES MONITORS FLAG…: before a dead monitor gives its place up, this node shows that one can start here: a monitor of a cluster
# of its own, with an empty store beside the data directory, which listens on localhost alone. Nothing is left of it.
ceph_try() (
	umask 077
	node=$1 id=$2 unit=ceph-mon@$2.service dir=/var/lib/ceph/mon/ceph-$2 called='the monitor' own='' ceph_guard=''
	quorate_ports_free ceph-mon $(ceph_endpoints "$3" | sed 's/.*://') &&
		quorate_reaches_one "monitor: $4" monitors $(ceph_endpoints "$4") && ceph_home || exit
	shift 4
	flags=$*
	next=$dir.quorate-trial
	ceph_end "$next" || exit
	trap 'kill -9 $ceph_guard $own 2>/dev/null; rm -rf -- "$next" "$next".*' EXIT && trap 'exit 143' HUP INT PIPE TERM
	rm -rf -- "$next" "$next".*
	quorate_make_dir "$next" 750 ceph:ceph && ceph_new_key "$next.keyring" &&
		read -r fsid </proc/sys/kernel/random/uuid && printf %s "$fsid" | ceph_first_map "$next.map" "$id" '[v2:127.0.0.1:13302]' || exit
	why=$( (ceph_program "$id" "$next" --mkfs --monmap "$next.map" --keyring "$next.keyring") 2>&1) || { ceph_refuses; exit 1; }
	ceph_says_to=$next.said
	ceph_program "$id" "$next" -f --public-addrv '[v2:127.0.0.1:13302]' --admin-socket "$next.asok" "$@" >/dev/null 2>&1 &
	own=$! tries=0
	ceph_guard "$own"
	while [ "$tries" -lt 600 ]; do
		! ceph_socket "$next.asok" mon_status 2>/dev/null | grep -q '"state": *"leader"' || exit 0
		kill -0 "$own" 2>/dev/null || { why=$(ceph_as_user cat "$next.said"); ceph_refuses "$flags"; exit 1; }
		tries=$((tries + 1))
		sleep 0.05
	done
	quorate_warn "whether a monitor starts on $node is not known: it took too long"
)

# [FLAGS]: refuses the node. FLAGS are those that Quorate has taken from the other monitors, and may be the cause.
ceph_refuses() {
	why=$(printf '%s\n' "$why" | grep -v '^$' | tail -n 1 | cut -c 1-500)
	if [ -n "${1-}" ]; then
		quorate_refuse "no monitor starts on $node with the settings of the others ($1): ${why:-it said nothing}" \
			"correct these settings, or the fault on $node; no member was touched, and the next run tries again"
		return
	fi
	quorate_refuse "no monitor starts on $node: ${why:-it said nothing}" "correct that on $node; no member was touched, and the next run tries again"
}

# ADDRESSES, as `[v2:10.0.0.14:3300,v1:10.0.0.14:6789]`: prints each as ADDRESS:PORT.
ceph_endpoints() {
	printf '%s\n' "$1" | grep -oE 'v[12]:(\[[^]]*\]|[^],]*):[0-9]+' | cut -c 4-
}
