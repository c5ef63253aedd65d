# Stores and finds the name that a monitor has in place of the configured one (new_name.ts).

# SERVICE NAME: prints the names that begin with NAME and have a store, and then the mark `name`.
ceph_known_names() {
	printf '%s\n' "/var/lib/ceph/mon/ceph-$2"*/store.db/CURRENT
	[ ! -e "/var/lib/quorate/$1/name" ] || cat "/var/lib/quorate/$1/name"
}

# SERVICE OLD NEW: records the name NEW for a monitor that has no store, and disables the unit of OLD.
# The node's lock is named after the unit, so both names get the file that this run holds.
ceph_rename() (
	service=$1 old_name=$2 new_name=$3
	old_lock=/run/quorate/ceph-mon@$old_name.service.lock
	new_lock=/run/quorate/ceph-mon@$new_name.service.lock
	if [ -e "/var/lib/ceph/mon/ceph-$old_name/store.db/CURRENT" ]; then
		quorate_fail "the monitor $old_name has a store here, so it keeps its name"
		exit
	fi
	if [ -e "$old_lock" ] && [ ! "$old_lock" -ef "$new_lock" ]; then
		ln -f -- "$old_lock" "$new_lock" || exit
	fi
	quorate_disable "ceph-mon@$old_name.service" || exit
	quorate_mark "$service" name "name=$new_name"
)
