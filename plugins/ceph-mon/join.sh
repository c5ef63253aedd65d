# Prepares the directory and the store of a monitor that joins. Its store is the directory store.db in /var/lib/ceph/mon/ceph-ID.
#
# Ceph's tools write into every store that they open. So ceph_copy (check/store_copy.sh) makes a temporary copy in $ceph_work.
# `ceph_key PREFIX KEY` then writes a value of that copy to $ceph_work/value, and `ceph_number PREFIX KEY` prints one.

# SERVICE ID: checks the installation, prepares an empty data directory, and removes Quorate's fence.
ceph_stage() (
	service=$1 id=$2
	unit=ceph-mon@$id.service dir=/var/lib/ceph/mon/ceph-$id
	if ! id -u ceph >/dev/null 2>&1; then
		quorate_fail "there is no user ceph here: install ceph-mon"
		exit
	fi
	# The monitor loads plugins from ceph-base, but Debian 13's ceph-mon does not depend on that package.
	if ! command -v monmaptool >/dev/null; then
		quorate_fail "monmaptool is missing: install ceph-base"
		exit
	fi

	quorate_clear_remains "$dir" ceph_disk_id "$unit" ceph-mon 'store.db/*' || exit
	ceph_home || exit
	if [ ! -d "$dir" ]; then
		quorate_make_dir "$dir" 750 ceph:ceph || exit
	fi
	(quorate_enter "$dir" && chown ceph:ceph .) || exit
	ceph_bare "$dir" || exit
	quorate_stage "$service" "$unit" "$dir" || exit
	quorate_enable ceph-mon.target
)

# Creates the directories that the package ceph-mon usually creates.
ceph_home() {
	quorate_make_dir /var/lib/ceph/mon 750 ceph:ceph && quorate_make_dir /var/log/ceph 2770 ceph:ceph
}

# DIR: succeeds if the store in DIR was created, has never been in a quorum, and can be read to its end.
ceph_is_unused() (
	ceph_copy "$1" && ceph_key mkfs monmap && ! ceph_key monitor joined && ceph_scan
)

# DIR: deletes a store that is incomplete, or has never been in a quorum. Such a store has no writes. It fails for any other
# store, and for unknown files. The marker files of deployment tools stay, so that those tools do not create the monitor again.
ceph_bare() (
	dir=$1
	ceph_has_store "$dir"
	case $? in
	0)
		if ! ceph_is_unused "$dir"; then
			quorate_fail "$dir holds a store"
			exit
		fi
		;;
	# A damaged store may have writes.
	3) exit 3 ;;
	esac

	unknown_files=$(ceph_strangers "$dir" | tr '\n' ' ')
	if [ -n "$unknown_files" ]; then
		quorate_fail "$dir holds files that are not Ceph's: ${unknown_files% }. Move them away"
		exit
	fi
	[ -e "$dir" ] || exit 0
	quorate_enter "$dir" &&
		rm -rf store.db &&
		rm -f keyring kv_backend created_at ceph_version_when_created min_mon_release external_log_to
)

# ID ADDRESSES: creates an empty store from the monitor map and the key on standard input, as ceph_hand prints them.
# A monitor with an empty store gets no vote before it has copied the data, but only while the others hold the quorum. So this
# runs right after that quorum has supplied the map.
# Reads: ceph_work (from ceph_work).
ceph_make() (
	id=$1 addresses=$2
	dir=/var/lib/ceph/mon/ceph-$id
	umask 077
	if ! read -r map || ! read -r key || [ -z "$key" ]; then
		quorate_fail "the monitors' map and key did not come"
		exit
	fi
	read -r election || election=''
	ceph_bare "$dir" || exit
	# The map of a bootstrap has no addresses to add, and its monitors are meant to elect a leader among themselves.
	if [ -n "$addresses" ]; then
		ceph_override_initial_members "$id" || exit
	fi

	ceph_work || exit
	printf %s "$map" | base64 -d >"$ceph_work/map" || exit
	auth=none
	if [ "$key" != - ]; then
		auth=cephx
		printf %s "$key" | base64 -d >"$ceph_work/keyring" || exit
	fi
	if monmaptool --print "$ceph_work/map" | ceph_lists "$id"; then
		# A listed monitor calls its election itself, so it cannot miss it.
		election=''
	elif ! output=$(monmaptool "$ceph_work/map" --addv "$id" "$addresses" 2>&1); then
		quorate_fail "monmaptool: $output"
		exit
	fi

	# mkfs silently does nothing in a directory that is not empty, such as one with lost+found, so it gets a new directory.
	# It reads no ceph.conf, because an outdated file would give the store a wrong cluster id.
	ceph_user
	quorate_give "$ceph_work" || exit
	new_dir=$dir/.quorate-made
	rm -rf -- "$new_dir" || exit
	quorate_make_dir "$new_dir" 750 ceph:ceph || exit
	output=$(ceph_as_user ceph-mon -c /dev/null --mkfs -i "$id" --mon-data "$new_dir" --monmap "$ceph_work/map" \
		--keyring "$ceph_work/keyring" --auth-cluster-required "$auth" --auth-service-required "$auth" 2>&1)
	if ! ceph_is_complete_store "$new_dir" "$auth"; then
		quorate_fail "ceph-mon --mkfs made no store: $(printf '%s\n' "$output" | tail -n 1)"
		exit
	fi
	ceph_set_election_epoch "$new_dir" "$election"

	# store.db is moved last, so an interruption never leaves a store without its other files.
	for file in "$new_dir"/*; do
		if [ ! -d "$file" ]; then
			ceph_as_user mv -- "$file" "$dir/" || exit
		fi
	done
	ceph_as_user mv -- "$new_dir/store.db" "$dir/" || exit
	rm -rf -- "$new_dir" || exit
	quorate_sync "$dir"/* "$dir"
)

# DIR cephx|none: succeeds if mkfs has created a store in DIR, and the key that cephx needs.
ceph_is_complete_store() {
	[ -e "$1/store.db/CURRENT" ] || return
	[ "$2" = none ] || [ -s "$1/keyring" ]
}

# ID OTHER ADDRESSES: prepares the monitor ID to resume its join, after the monitor OTHER has added it to the monitor map.
# It fails if ID's store lists a third monitor, with which it could form another cluster.
# Reads: ceph_conf (from ceph_lend_conf); ceph_work (from ceph_work).
ceph_rejoin() (
	id=$1 other=$2 addresses=$3
	dir=/var/lib/ceph/mon/ceph-$id
	quorate_is_first_call || exit 0
	# A store from an earlier run may lack the override.
	ceph_override_initial_members "$id" || exit

	known_monitors=''
	if ceph_copy "$dir" && ceph_map_in_copy; then
		known_monitors=$(monmaptool --print "$ceph_work/value" | ceph_names) || known_monitors=''
	fi
	if [ -z "$known_monitors" ]; then
		quorate_fail "which monitors the store in $dir knows cannot be read"
		exit
	fi
	if printf '%s\n' "$known_monitors" | grep -vxF -e "$id" -e "$other" >/dev/null; then
		quorate_fail "the store in $dir knows other monitors than $id and $other"
		exit
	fi

	# If the monitor has copied the data already, it uses the copied map. That map may not list it yet, and it would then find no
	# address for itself. Status 1 means that it has no such map.
	map_version=$(ceph_number monmap last_committed)
	case $? in
	0) ;;
	1) exit 0 ;;
	*) exit 1 ;;
	esac
	ceph_key monmap "$map_version" || exit 0
	if monmaptool --print "$ceph_work/value" | ceph_lists "$id"; then exit 0; fi

	if output=$(monmaptool "$ceph_work/value" --addv "$id" "$addresses" 2>&1) &&
		ceph_lend_conf /etc/ceph/ceph.conf &&
		ceph_share value &&
		output=$(ceph_as_user ceph-mon -c "$ceph_conf" -i "$id" --inject-monmap "$ceph_work/value" 2>&1); then
		exit 0
	fi
	quorate_fail "the store in $dir takes no list with $id: $(printf '%s\n' "$output" | tail -n 1)"
)

# SERVICE DIR: writes the id of a new store into the latch, if there is one, so that the next check accepts that store.
# Reads: ceph_store (from ceph_store).
ceph_relatch() (
	service=$1 dir=$2
	latch=/var/lib/quorate/$service/latch
	[ -e "$latch" ] || exit 0
	ceph_store "$dir" >/dev/null || exit
	sed "/^store=/d;\$a store=$ceph_store" "$latch" | quorate_replace "$latch" 644
)

# SERVICE ID: finishes a join once the monitor is in the quorum. It enables the unit, and deletes its override and its marks.
ceph_joined() (
	service=$1 id=$2
	[ -e "/var/lib/quorate/$service/joining" ] || exit 0
	ceph_in_quorum "$id" || exit 0
	ceph_end_override "$id" || exit
	quorate_enable "ceph-mon@$id.service" && quorate_unmark "$service" entry joining
)
