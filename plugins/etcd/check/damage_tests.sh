# The tests before an unattended rebuild of a member; see damage_tests.ts.

# BINARY FATAL DAMAGE ACKNOWLEDGED: returns 3 if the data is too damaged to identify, if its log ends before the entry
# ACKNOWLEDGED, or if etcd finds damage in a copy of it.
# Returns 2 if the result is unknown. FATAL matches the lines with which etcd exits, and DAMAGE the errors that prove damage.
# Reads: dir (from the caller); etcd_end_index (from etcd_read_end); quorate_test_dir (from quorate_test_folder).
etcd_test_data() {
	etcd_disk_id "$dir" >/dev/null || { [ $? = 3 ] && return 3; return 2; }
	if etcd_read_end "$dir" && [ "$etcd_end_index" -lt "$4" ]; then
		quorate_fail "its log ends at entry $etcd_end_index, but the member has acknowledged entry $4"
		return 3
	fi
	# A unit that keeps restarting etcd cannot open the database while this lock is held.
	# The database is opened as descriptor 8, and moved to 4, which holds the lock until the copy is made.
	if [ -f "$dir/member/snap/db" ] && quorate_open "$dir/member/snap/db"; then exec 4<&8 8<&- && flock -s -w 5 4; fi
	# Reserve 128 MiB more, because etcd preallocates the next segment of its log.
	quorate_test_copy etcd_data_files 131072 || return
	exec 4<&-
	etcd_test_run "$1" "$2" "$3" --force-new-cluster || return
	# Also test the database itself, because etcd may start without reading a damaged page.
	etcd_restorer 2>/dev/null && quorate_reclaim /proc/self/fd/6/data || return 0
	etcd_why=$(etcd_test_database 600 "$quorate_test_dir/data/member/snap/db" 2>&1 | grep -aoE -m 1 "($3).*") || return 0
	quorate_fail "$etcd_why"
	return 3
}

# Prints the files that etcd reads at its start, for quorate_test_copy. The copy has its log inside.
# Reads: dir (from the caller); etcd_wal (from etcd_find_log).
etcd_data_files() {
	etcd_find_log "$dir"
	printf 'member/snap %s\n' "$dir"/member/snap/db "$dir"/member/snap/*.snap "$dir"/member/snap/*.snap.db
	printf 'member/wal %s\n' "$etcd_wal"/*.wal
}

# BINARY FATAL DAMAGE [FLAG]: runs etcd in the folder of a test.
etcd_test_run() {
	quorate_service_user "$1"
	quorate_test_run etcd_test_serves "$2" "$3" "$(etcd_memory_option /proc/self/fd/6/data)" \
		env ETCD_UNSUPPORTED_ARCH=arm64 "$1" --data-dir=/proc/self/cwd --log-outputs=stderr \
		--quota-backend-bytes=-1 --heartbeat-interval=20 --election-timeout=100 ${4:+"$4"}
}

# Reads: quorate_test_log (from quorate_test_folder).
etcd_test_serves() {
	grep -qaF 'ready to serve client requests' "$quorate_test_log"
}

# FILE NAME PEERURL CLIENTURL: tests that the unit can start etcd as a single member.
etcd_starts_empty() {
	file=$1 called=etcd name=$2 peer=$3 client=$4
	etcd_start_alone
}

# BINARY: tests that the image's binary starts. The pod or container itself cannot be started in isolation.
etcd_image_starts_empty() {
	quorate_test_folder && etcd_test_run "$1" '^$' '^$'
}
