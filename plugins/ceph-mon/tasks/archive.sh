# Archives a copy of a monitor's store, for backups and for the snapshot before a change.

# Describes the copied store: its last commit, the release, the monitors, and the size and epoch of its OSD map.
# Reads: ceph_work (from ceph_work).
ceph_about() {
	last=$(ceph_number paxos last_committed) && map=$(ceph_number monmap last_committed) && ceph_key monmap "$map" || return
	printf 'version=%s\n' "$last"
	ceph-mon --version && monmaptool --print "$ceph_work/value" || return
	! osds=$(ceph_osd_count 2>/dev/null) || printf 'osds=%s\n' "$osds"
	! epoch=$(ceph_number osdmap last_committed) || printf 'osd-epoch=%s\n' "$epoch"
}

# Prints how many entries of config-key and of the config database the copied store has. The rest of a store shrinks and grows with
# Ceph's own trimming, and so do reports of crashes and devices. The history of the config outlives what was deleted.
# Reads: ceph_work (from ceph_work).
ceph_entries() {
	ceph_tool list mon_config_key >"$ceph_work/keys" 2>/dev/null || return 0
	sed -nE 's/%2[fF]/\//g;s/^mon_config_key[[:blank:]]//p' "$ceph_work/keys" | grep -cvE '^(config-history|device|mgr/crash)/' || :
}

# ID FILE [CONTENTS]: archives a copy of the store, with the description that recovery/snapshot.ts reads. The copy of a
# running store is consistent if the list of its files has not changed meanwhile. The file CONTENTS gets the number of
# entries.
# Reads: ceph_free, ceph_need (from ceph_has_room).
ceph_backup() (
	umask 077
	store=/var/lib/ceph/mon/ceph-$1 to=${2%/*} part=$2.part
	mkdir -p -- "$to" || exit
	for file in "$store"/* "$store"/store.db/*; do [ ! -L "$file" ] || quorate_real_path "$file" read >/dev/null || exit; done
	ceph_has_room "$store" "$to" 2 || {
		quorate_fail "a snapshot of the store needs $ceph_need MB in $to, and $ceph_free MB are free: free some space there, or set" \
			"\`policy.backup: false\`"
		exit 1
	}
	work=$(mktemp -d "$to/backup.XXXXXX") && trap 'rm -rf -- "$work" "$part"' EXIT && trap 'exit 143' HUP INT TERM || exit
	for try in 1 2 3 4 5 6 7 8; do
		rm -rf -- "$work/store" && mkdir -p "$work/store/store.db" && before=$(ls "$store/store.db") || exit
		ceph_clone "$store" "$work/store" 2>/dev/null && [ "$(ls "$store/store.db")" = "$before" ] || { sleep 0.2; continue; }
		(ceph_copy "$work/store" && ceph_about && { [ -z "${3-}" ] || ceph_entries >"$3"; }) >"$work/quorate-snapshot" || continue
		# Exit code 1: the monitor has unlinked a table meanwhile. The contents of that table are unchanged.
		tar -C "$work" -I 'gzip -1' -cf "$part" --warning=no-file-changed quorate-snapshot store || [ $? = 1 ] || exit
		mv -f -- "$part" "$2"
		exit
	done
	quorate_fail "no whole copy of $store in $try tries: its disk may be too busy"
)
