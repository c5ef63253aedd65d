# Tests what backups, repairs and recoveries of Ceph's monitors need on a node; see needs.ts. They write only to a temporary
# folder in memory.

# ID MONITORS FIX: tests that the cluster accepts the key in this monitor's data directory. The repair of another
# monitor needs that key.
# Reads: dir (from the caller).
ceph_needs_login() {
	said=$(ceph_ask "$1" "$2" 10 fsid 2>&1) && return
	# 124 is a timeout, and 13 is Ceph's exit code for a rejected key.
	case $? in
	124) return 124 ;;
	13) quorate_refuse "the monitors reject the key in $dir/keyring" "$3" ;;
	*) quorate_refuse "\`ceph\` cannot log in with $dir/keyring: $(printf '%s\n' "$said" | tail -n 1)" "$3" ;;
	esac
}

# ID MONITORS WHAT FIX: tests that the cluster has no OSDs, which a restore requires. If the monitors do not answer,
# ceph_needs_login reports that.
ceph_needs_no_osds() {
	if quorate_has_osds || ceph_ask "$1" "$2" 10 osd ls 2>/dev/null | grep -q '^[0-9]'; then quorate_refuse "$3" "$4"; fi
}

# Tests that Ceph's tool can open a copy of the store. Retries, because the monitor may delete a table during the copy.
# Reads: dir (from the caller).
ceph_needs_store_tool() {
	for _ in 1 2 3 4; do
		said=$(ceph_patience=15 && ceph_fsid "$dir" 2>&1) && return
		sleep 0.3
	done
	quorate_refuse "ceph-kvstore-tool cannot read the store: $(printf '%s\n' "$said" | tail -n 1)" \
		"install the ceph-kvstore-tool of the monitor's release, and check that /run has free space"
}

# Tests that Ceph's tools can create the monmap and the key for a new store, owned by the user ceph.
# Reads: ceph_work (from ceph_work).
ceph_needs_new_store() (
	ceph_work || exit
	said=$({ ceph_first_map "$ceph_work/map" a '[v2:127.0.0.1:3300]' </proc/sys/kernel/random/uuid && ceph_give_key "$ceph_work"; } 2>&1) ||
		quorate_refuse "Ceph's tools cannot make a monmap and a key: $(printf '%s\n' "$said" | tail -n 1 | sed 's/^sh: [0-9]*: //')" \
			"install monmaptool and ceph-authtool (the packages ceph-base and ceph-common)"
)

# COPIES DIR: as ceph_has_room, for a directory that may not exist yet.
# Reads: ceph_free, ceph_need (from ceph_has_room); dir (from the caller); quorate_near (from quorate_near).
ceph_needs_room() {
	quorate_near "$2" || return
	ceph_has_room "$dir" "$quorate_near" "$1" ||
		quorate_refuse "$ceph_need MB are needed in $quorate_near, and $ceph_free MB are free" "free some space there"
}

# Tests that the data directory holds only Ceph's files, so that a new store can be created there.
# Reads: dir (from the caller).
ceph_needs_own_files() {
	strangers=$(ceph_strangers "$dir" | paste -s -d ' ' -)
	[ -z "$strangers" ] || quorate_refuse "the monitor's data directory holds files that are not Ceph's: $strangers" "follow \`quorate explain move-file-aside\` for each of them in $dir"
}

# PORT…: tests that no other program uses these ports.
ceph_needs_ports() {
	called='the monitor'
	quorate_ports_free ceph-mon "$@"
}

# Tests that the user ceph, the unit, and everything that the unit refers to exist.
# Reads: trial_shown (from quorate_unit_show); unit (from the caller).
ceph_needs_unit() {
	called='the monitor' file=''
	id -u ceph >/dev/null 2>&1 || { quorate_refuse "there is no user ceph" "install ceph-mon"; return; }
	quorate_unit_show || return
	case $trial_shown in *LoadState=not-found*) quorate_refuse "there is no unit $unit" "install ceph-mon" ;; *) quorate_unit_fits ;; esac
}
