# Lets etcd itself read how far a member's log goes; see survey.ts.

# SERVICE UNIT DIR BINARY: starts etcd on a copy of the data. Raft logs the end of its log before any election.
etcd_load() (
	service=$1 unit=$2 quorate_recovers=yes
	# The copy has the member's identity, and must not reach the other members.
	quorate_can_confine || { echo "this host cannot isolate a copy, so the end of the log remains an estimate"; exit; }
	dir=$(quorate_real_path "$3") || exit
	etcd_load_copy "$4"
	status=$?
	# The replay also cuts a damaged log at its readable end. The prompt has named that loss.
	if [ "$status" = 3 ]; then
		etcd_load_copy "$4" cut
		status=$?
	fi
	[ "$status" = 3 ] || exit "$status"
	quorate_fail "etcd cannot load a copy of this data. If the error above is no fault of the host, and no other disk loads," \
		"see \`quorate restore $service --dry-run\`"
)

# BINARY [cut]: 3 if etcd has exited with a fatal error.
# Reads: dir (from etcd_load); etcd_end, etcd_segment (from etcd_read_end).
etcd_load_copy() (
	copy=/proc/self/fd/6/data
	quorate_test_folder && etcd_copy_for_replay "$dir" "$copy" || exit
	[ $# = 1 ] || (quorate_log_dir='' && etcd_read_end "$copy" && truncate -s "$etcd_end" -- "$etcd_segment") || exit 3
	quorate_service_user "$1"
	quorate_test_run etcd_print_raft_end '"level":"(fatal|panic)"| C [|] |^panic: |^fatal error: ' '[a-z].{1,300}' \
		"$(etcd_memory_option "$copy")" env ETCD_UNSUPPORTED_ARCH=arm64 "$1" --data-dir=/proc/self/cwd --log-outputs=stderr --quota-backend-bytes=-1
)

# Reads: quorate_test_log (from quorate_test_folder).
etcd_print_raft_end() {
	sed -n 's/.*newRaft .*lastindex: \([0-9]*\), lastterm: \([0-9]*\)].*/its log ends at term \2, index \1/p' "$quorate_test_log" | grep -m 1 .
}

# COPY: prints the runner's option for the memory. etcd maps its database, and keeps an index of the keys, whose size is an estimate.
etcd_memory_option() {
	echo "--memory=$(($(quorate_used_kib "$1/member/snap/db") / 16))"
}

# DIR KIB: there is room for KIB of data, and for the two segments of its log that etcd allocates at once.
etcd_needs_room() {
	quorate_runner_room "$1" $(($2 + 125000))
}

# DIR COPY [KIB]: copies the data if there is room for it and KIB more, without the files that would keep etcd from replaying its log.
# Reads: etcd_wal (from etcd_find_log).
etcd_copy_for_replay() {
	etcd_find_log "$1" &&
		etcd_needs_room "$2" $(($(quorate_used_kib "$1"/member/snap/db "$1"/member/snap/*.snap* "$etcd_wal"/*.wal) + ${3:-0})) || return
	why=$(etcd_copy_data "$1" "$2" 2>&1) || case $why in
	*'through the link'*) quorate_fail "$why"; return ;;
	*) quorate_fail "cannot copy the data: ${why##*: }; a recovery needs room for two copies of it"; return ;;
	esac
	for etcd_file in $(quorate_log_dir='' && etcd_snaps_ahead "$2" 2>/dev/null); do rm -- "$2/member/snap/$etcd_file" || return; done
	if etcd_must_rebuild_database "$1"; then rm -- "$2/member/snap/db"; fi
}

# DIR: succeeds if the database is damaged, and the log can replace it. A running etcd locks the file.
etcd_must_rebuild_database() (
	exec 2>/dev/null
	database=$1/member/snap/db
	etcd_has_whole_log "$1" && etcd_database_revision "$database" >/dev/null && flock -s -w 1 9 9<"$database" && etcd_restorer || exit
	etcd_test_database 600 "$database" 2>&1 | grep -qE '^(Error.*integrity check failed|panic|\[signal)'
)
