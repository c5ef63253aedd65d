# Copies a member's data, and lets etcd itself read how far its log goes, before a recovery stops anything; see survey.ts.

# SERVICE UNIT DIR BINARY: starts etcd on a copy of the data, and prints the end of its log. Raft logs that before any election.
etcd_load() (
	# The test folder and the runner read service, unit, dir and quorate_recovers (src/node/shell/damage_tests.sh).
	service=$1 unit=$2 binary=$4 quorate_recovers=yes
	# The copy has the member's identity, and must not reach the other members.
	if ! quorate_can_confine; then
		echo "this host cannot isolate a copy, so the end of the log remains an estimate"
		exit
	fi
	dir=$(quorate_real_path "$3") || exit

	etcd_load_copy "$dir" "$binary" whole
	status=$?
	# The recovery would cut a damaged log at its readable end, and the prompt has named that loss. So the test does the same.
	if [ "$status" = 3 ]; then
		etcd_load_copy "$dir" "$binary" cut
		status=$?
	fi
	[ "$status" = 3 ] || exit "$status"
	quorate_fail "etcd cannot load a copy of this data. If the error above is no fault of the host, and no other disk loads," \
		"see \`quorate restore $service --dry-run\`"
)

# DIR BINARY whole|cut: starts etcd on a new copy of DIR. With `cut`, the copy's log is first truncated after its last readable
# record. Exit status 3 means that etcd has exited with a fatal error.
# Reads: etcd_end, etcd_segment (from etcd_read_end).
etcd_load_copy() (
	dir=$1 binary=$2 mode=$3
	# quorate_test_folder opens the test folder as descriptor 6.
	copy=/proc/self/fd/6/data
	quorate_test_folder || exit
	etcd_copy_for_replay "$dir" "$copy" || exit
	if [ "$mode" = cut ]; then
		# The copy has its log inside.
		(quorate_log_dir='' && etcd_read_end "$copy" && truncate -s "$etcd_end" -- "$etcd_segment") || exit 3
	fi

	quorate_service_user "$binary"
	fatal_line='"level":"(fatal|panic)"| C [|] |^panic: |^fatal error: '
	quorate_test_run etcd_print_raft_end "$fatal_line" '[a-z].{1,300}' "$(etcd_memory_option "$copy")" \
		env ETCD_UNSUPPORTED_ARCH=arm64 "$binary" --data-dir=/proc/self/cwd --log-outputs=stderr --quota-backend-bytes=-1
)

# Prints the end of the log, once the temporary etcd has logged it. Until then it fails.
# Reads: quorate_test_log (from quorate_test_folder).
etcd_print_raft_end() {
	sed -n 's/.*newRaft .*lastindex: \([0-9]*\), lastterm: \([0-9]*\)].*/its log ends at term \2, index \1/p' "$quorate_test_log" | grep -m 1 .
}

# COPY: prints the runner's option for the memory. etcd maps its database, and keeps an index of the keys, which is estimated at a
# sixteenth of the database.
etcd_memory_option() {
	echo "--memory=$(($(quorate_used_kib "$1/member/snap/db") / 16))"
}

# DIR KIB: fails unless there is room for KIB of data, and for the two log segments of 64 MB that etcd allocates at its start.
etcd_needs_room() {
	quorate_runner_room "$1" $(($2 + 125000))
}

# DIR COPY [KIB]: copies the data, if there is room for it and KIB more. Files that would keep etcd from replaying its log are left out.
# Reads: etcd_wal (from etcd_find_log).
etcd_copy_for_replay() (
	dir=$1 copy=$2 further_kib=${3:-0}
	etcd_find_log "$dir" || exit
	data_kib=$(quorate_used_kib "$dir"/member/snap/db "$dir"/member/snap/*.snap* "$etcd_wal"/*.wal)
	etcd_needs_room "$copy" $((data_kib + further_kib)) || exit
	if ! error=$(etcd_copy_data "$dir" "$copy" 2>&1); then
		case $error in
		*'through the link'*) quorate_fail "$error" ;;
		*) quorate_fail "cannot copy the data: ${error##*: }; a recovery needs room for two copies of it" ;;
		esac
		exit
	fi

	# A crash may have left snapshot files that are ahead of the log.
	for snapshot in $(quorate_log_dir='' && etcd_snaps_ahead "$copy" 2>/dev/null); do
		rm -- "$copy/member/snap/$snapshot" || exit
	done
	if etcd_must_rebuild_database "$dir"; then rm -- "$copy/member/snap/db"; fi
)

# DIR COPY: copies the files that etcd reads at its start. The copy has its log inside, also if the member's log is elsewhere.
# Reads: etcd_wal (from etcd_find_log).
etcd_copy_data() (
	dir=$1 copy=$2
	mkdir -p -- "$copy/member/snap" "$copy/member/wal" || exit
	etcd_find_log "$dir" || exit
	for file in "$dir"/member/snap/db "$dir"/member/snap/*.snap "$dir"/member/snap/*.snap.db "$etcd_wal"/*.wal; do
		[ -e "$file" ] || continue
		case $file in
		*.wal) target=$copy/member/wal ;;
		*) target=$copy/member/snap ;;
		esac
		quorate_copy "$file" "$target/${file##*/}" || exit
	done
)

# DIR: succeeds if the database is damaged, and the log has all writes since the cluster began, so that it can replace the database.
etcd_must_rebuild_database() (
	dir=$1
	database=$dir/member/snap/db
	exec 2>/dev/null
	etcd_has_whole_log "$dir" || exit
	etcd_database_revision "$database" >/dev/null || exit
	# A running etcd locks the file, and its database cannot be tested.
	flock -s -w 1 9 9<"$database" || exit
	etcd_restorer || exit
	etcd_test_database 600 "$database" 2>&1 | grep -qE '^(Error.*integrity check failed|panic|\[signal)'
)
