# Finds the directories of a start, for the start guard.

# FLAG VARIABLE: prints a setting. A config file replaces all flags and variables. Reads: etcd_start_file.
# Reads: etcd_start_file (from start_directories).
etcd_start_setting() {
	if [ -n "$etcd_start_file" ]; then
		start_settings "$etcd_start_file" | start_value "$1"
	else
		start_flags | start_value "$1" || start_variables | start_value "$2"
	fi
}

# Sets: start_data and start_log; start_is_guess for a default;
# start_log_inside and guard_log_files for a log that was in the data directory so far.
start_directories() {
	# Unknown variables make every setting unknown that has no flag. They are not assumed to name a config file.
	etcd_start_file=$(start_flags | start_value config-file || start_variables | grep '=' | start_value ETCD_CONFIG_FILE)
	[ -z "$etcd_start_file" ] || start_settings "$etcd_start_file" >/dev/null || return
	start_data=$(etcd_start_setting data-dir ETCD_DATA_DIR) ||
		start_is_guess=yes start_data=$(etcd_start_setting name ETCD_NAME || echo default).etcd
	start_log=$(etcd_start_setting wal-dir ETCD_WAL_DIR) || start_log=$start_data/member/wal
	start_log_inside=/member/wal guard_log_files='*.wal'
}
