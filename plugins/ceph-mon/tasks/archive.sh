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

# ID FILE [COUNT_FILE]: archives a copy of the store as FILE, with the description that recovery/snapshot.ts reads. COUNT_FILE gets
# the number of entries.
# Reads: ceph_free, ceph_need (from ceph_has_room).
ceph_backup() (
	store=/var/lib/ceph/mon/ceph-$1 archive=$2 count_file=${3-}
	folder=${archive%/*} partial_archive=$archive.part
	umask 077
	mkdir -p -- "$folder" || exit
	# Fail if the store has a link that root must not follow.
	for file in "$store"/* "$store"/store.db/*; do
		if [ -L "$file" ]; then quorate_real_path "$file" read >/dev/null || exit; fi
	done
	if ! ceph_has_room "$store" "$folder" 2; then
		quorate_fail "a snapshot of the store needs $ceph_need MB in $folder, and $ceph_free MB are free: free some space there, or set" \
			"\`policy.backup: false\`"
		exit
	fi
	work=$(mktemp -d "$folder/backup.XXXXXX") || exit
	trap 'rm -rf -- "$work" "$partial_archive"' EXIT
	trap 'exit 143' HUP INT PIPE TERM

	for try in 1 2 3 4 5 6 7 8; do
		rm -rf -- "$work/store" || exit
		mkdir -p "$work/store/store.db" || exit
		# The copy of a running store is consistent if the list of its files has not changed meanwhile.
		files_before=$(ls "$store/store.db") || exit
		if ! ceph_clone "$store" "$work/store" 2>/dev/null || [ "$(ls "$store/store.db")" != "$files_before" ]; then
			sleep 0.2
			continue
		fi
		(
			ceph_copy "$work/store" || exit
			ceph_about || exit
			if [ -n "$count_file" ]; then ceph_entries >"$count_file"; fi
		) >"$work/quorate-snapshot" || continue
		tar -C "$work" -I 'gzip -1' -cf "$partial_archive" --warning=no-file-changed quorate-snapshot store
		# tar exits with 1 if the monitor has unlinked a table meanwhile. The contents of that table are unchanged.
		if [ $? -gt 1 ]; then exit 1; fi
		mv -f -- "$partial_archive" "$archive"
		exit
	done
	quorate_fail "no whole copy of $store in $try tries: its disk may be too busy"
)
