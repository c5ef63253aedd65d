# Writes the unit of etcd, prepares a node, and starts a new cluster.

# UNIT USER CONTENT: writes the unit file and creates its user, unless a package has installed its own unit since the last check.
etcd_unit() (
	unit=$1 user=$2 content=$3
	if [ "$(sv_value "$unit" LoadState 2>/dev/null)" != loaded ]; then
		systemd_write_unit "$unit" "$user" "$content" /var/lib/etcd
	fi
)

# SERVICE UNIT DIR BINARY: checks that etcd is installed, sets aside what a failed start has left, and prepares the unit and the
# directories for a start.
# Reads: quorate_log_dir (from src/node/shell.ts).
etcd_stage() {
	etcd_stage_service=$1 etcd_stage_unit=$2 etcd_stage_dir=$3 etcd_stage_binary=$4
	if ! command -v "$etcd_stage_binary" >/dev/null; then
		quorate_fail "there is no $etcd_stage_binary here: install etcd"
		return
	fi
	quorate_clear_remains "$etcd_stage_dir" etcd_disk_id "$etcd_stage_unit" etcd 'member/*' || return
	if [ -n "${quorate_log_dir-}" ]; then
		etcd_log_folders "$etcd_stage_unit" || return
	fi
	etcd_guard_until_start "$etcd_stage_unit" || return
	quorate_stage "$etcd_stage_service" "$etcd_stage_unit" "$etcd_stage_dir"
}

# UNIT: guards a unit that a boot would start before Quorate has configured it. With its own settings, etcd could create a cluster
# at the address of the new member. The first start removes the guard.
etcd_guard_until_start() {
	if sv_has_guard "$1" || systemd_awaits_first_start "$1"; then return 0; fi
	if sv_show 10 "$1" WantedBy RequiredBy BoundBy | grep -qE '^(Wanted|Required|Bound)By=.'; then systemd_guard_empty_disk "$1"; fi
}

# SERVICE UNIT DIR: starts a member of a new cluster. All members start at the same time, and none is ready before a majority runs.
# It waits five seconds for that, so that the next check usually finds the members up.
etcd_start_new() (
	service=$1 unit=$2 dir=$3
	quorate_start_new "$service" "$unit" "$dir" etcd_disk_id etcd 5
)
