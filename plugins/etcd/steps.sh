# Writes the unit of etcd, prepares a node, and starts a new cluster.

# UNIT USER CONTENT: writes the unit and creates its user, unless a package has brought its own unit since.
etcd_unit() {
	[ "$(sv_value "$1" LoadState 2>/dev/null)" != loaded ] || return 0
	systemd_write_unit "$1" "$2" "$3" /var/lib/etcd
}

# SERVICE UNIT DIR BINARY: quorate_stage, if etcd is installed.
# Reads: quorate_log_dir (from src/node/shell.ts).
etcd_stage() {
	command -v "$4" >/dev/null || { quorate_fail "there is no $4 here: install etcd"; return 1; }
	quorate_clear_remains "$3" etcd_disk_id "$2" etcd 'member/*' || return
	[ -z "${quorate_log_dir-}" ] || etcd_log_folders "$2" || return
	quorate_stage "$1" "$2" "$3"
}

# SERVICE UNIT DIR: starts a member of a new cluster. All members start at the same time, and none is ready before a majority runs.
# It waits briefly for that, so that the next check finds them up.
etcd_start_new() {
	quorate_start_new "$1" "$2" "$3" etcd_disk_id etcd 5
}
