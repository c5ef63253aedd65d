# The tests before an unattended rebuild of a monitor.

# Returns 3 if the store has lost its file CURRENT, or if Ceph's tool finds damage in a copy of the store.
# Reads: ceph_scanned (from ceph_scan); dir (from the caller).
ceph_test_data() {
	ceph_has_store "$dir" || { [ $? = 3 ] && return 3; return 2; }
	# The time limit of Ceph's tool, in seconds.
	ceph_patience=900
	ceph_copy "$dir" || return 2
	# The value is not needed. Reading any key ends this shell if the copy cannot be opened, with 3 if it is damaged.
	ceph_key monitor magic
	ceph_scan && { [ -n "$ceph_scanned" ] || quorate_fail "ceph-kvstore-tool did not read the copy to its end"; }
}

# ID ADDRESSES PORT: tests that the unit can start a monitor, as the only member of a temporary cluster.
# Reads: quorate_cannot (from quorate_trial_tells or quorate_can_bind); trial_why (from quorate_can_try); unit (from the caller).
ceph_starts_empty() {
	called='the monitor' file='' preflight_fill=ceph_preflight_store
	quorate_unit_show && quorate_unit_fits && quorate_trial && ceph_preflight_id=$1 ceph_preflight_at=$2 || return
	quorate_can_try && quorate_trial_files && quorate_trial_unit 'TemporaryFileSystem=/run/ceph:mode=1777 /var/log/ceph:mode=1777' ||
		{ quorate_warn "$unit cannot be tested: ${quorate_cannot:-${trial_why:-its files cannot be written}}"; return; }
	quorate_preflight_listens "$3"
}

# Fills the empty data directory of that test with a new store.
# Reads: ceph_preflight_at, ceph_preflight_id (from ceph_starts_empty); ceph_work (from ceph_work).
ceph_preflight_store() (
	ceph_work && made=$ceph_work/made && mkdir "$made" && ceph_new_key "$ceph_work/keyring" &&
		ceph_first_map "$ceph_work/map" "$ceph_preflight_id" "$ceph_preflight_at" </proc/sys/kernel/random/uuid && ceph_user && ceph_share made made.log || exit
	(ceph_program "$ceph_preflight_id" "$made" --mkfs --monmap "$ceph_work/map" --keyring "$ceph_work/keyring") &&
		quorate_reclaim "$made" && cp -R -- "$made/." /proc/self/fd/6/
)
