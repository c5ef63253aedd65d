# The shell functions of a plugin in the short form. `raft_settings` (identity.ts) sets the variables that describe the data.
# shellcheck disable=SC2086,SC2154 # $quorate_become is a list of words, and $raft_file is a pattern.

# SECONDS DIR SCRIPT: runs a command of the author in DIR, as the unit's user.
# Reads: quorate_become (from quorate_unit_user).
raft_exec() (
	cd -- "$2" && quorate_export_secrets "$3" || exit
	quorate_unit_user
	quorate_exec_timeout -k 1 "$1" $quorate_become sh -c "$3"
)

# SCRIPT: like raft_exec, for a request to the service.
raft_run() {
	raft_exec 25 / "$1"
}

# SCRIPT: repeats SCRIPT until the member that has just started accepts the request.
raft_retry() {
	raft_until=$(($(date +%s) + 20))
	until raft_said=$(raft_run "$1" 2>&1); do
		[ "$(date +%s)" -lt "$raft_until" ] || { quorate_fail "$raft_said"; return; }
		sleep 0.5
	done
}

# PATH TEXT: writes a file of settings.
raft_write() {
	quorate_check_links "$1" && (umask 022 && mkdir -p -- "${1%/*}/") && printf %s "$2" | quorate_write "$1" 644
}

# DIR: succeeds if DIR has a member's data.
# Reads: raft_file (from src/playbook/short/identity.ts).
raft_has_data() {
	raft_settings
	set -- "$1"/$raft_file
	[ -e "$1" ] || [ -L "$1" ]
}

# DIR: prints the ids that Quorate has recorded beside the data. `-` is an id that was not known yet.
# Reads: raft_ids_file (from src/playbook/short/identity.ts).
raft_recorded_ids() {
	raft_settings
	[ -e "$1/$raft_ids_file" ] || { echo - -; return; }
	quorate_read "$1/$raft_ids_file"
}

# DIR: prints the cluster id and the member id of the data in DIR. It is the IDFN of src/node/shell/data.sh.
# Reads: raft_cluster_script, raft_member_script (from src/playbook/short/identity.ts).
raft_disk_id() (
	[ ! -e "$1" ] || ls -A -- "$1/" >/dev/null || exit 2
	raft_has_data "$1" || exit 1
	ids=$(raft_recorded_ids "$1") || exit 2
	cluster=$(raft_id "$1" clusterId "$raft_cluster_script" "${ids% *}") &&
		member=$(raft_id "$1" memberId "$raft_member_script" "${ids#* }") || exit 2
	echo "$cluster $member"
)

# DIR NAME SCRIPT RECORDED: prints one id.
# Reads: raft_id_seconds (from src/playbook/short/identity.ts).
raft_id() {
	raft_value=$4
	[ -z "$3" ] || raft_value=$(raft_limited "data.$2" statusTimeout raft_read_in_place "$raft_id_seconds" "$1" "$3") || return
	case $raft_value in
	-) quorate_fail "the plugin has no \`data.$2\`, and Quorate has not recorded whose data $1 holds: start the member, and run quorate apply" ;;
	'' | *[!A-Za-z0-9_.:@+=-]*) quorate_fail "\`data.$2\` of the plugin gives no id for $1" ;;
	*) echo "$raft_value" ;;
	esac
}

# DIR CLUSTER MEMBER: records the ids beside the data, so that they move with it.
# Reads: raft_ids_file (from src/playbook/short/identity.ts).
raft_record_ids() {
	raft_settings
	quorate_replace "$1/$raft_ids_file" 644 "$2 $3"
}

# DIR CLUSTER MEMBER: records the ids only if the data has none yet. Existing ids are never changed.
raft_complete_ids() {
	! raft_has_data "$1" || raft_disk_id "$1" >/dev/null 2>&1 || raft_record_ids "$@"
}

# DIR: fails if DIR has data, because a first start must not find the data of another member.
raft_must_be_empty() {
	! raft_has_data "$1" || quorate_fail "$1 holds data"
}

# Succeeds if the step is only being repeated to wait for a slow start (src/engine/steps/slow_start.ts).
# Reads: quorate_waited (from src/engine/steps/step_context.ts).
raft_is_starting() {
	[ "${quorate_waited:-0}" -gt 0 ]
}

# DIR SCRIPT SECONDS: prints the end of the log. Returns 1 if there is no data.
raft_log_end() {
	raft_has_data "$1" || return 1
	[ -n "$2" ] || { quorate_fail "the plugin has no \`data.logEnd\`"; return 2; }
	raft_end=$(raft_limited data.logEnd logEndTimeout raft_read_copy "$3" "$1" "$2") || return 2
	printf '%s\n' "$raft_end"
}

# WORK [FILE]: creates a directory for the unit's user, with a copy of FILE as `backup`. It is deleted when this shell exits.
raft_work_dir() {
	raft_work=$1
	trap 'rm -rf --one-file-system -- "$raft_work"' EXIT
	trap 'exit 1' HUP INT PIPE TERM
	rm -rf --one-file-system -- "$1" && (umask 022 && mkdir -p -- "${1%/*}") && mkdir -m 700 -- "$1" "$1/data" || return
	[ $# = 1 ] || cp --reflink=auto -- "$2" "$1/backup" || return
	quorate_unit_user
	quorate_give "$1"
}

# WORK FILE DIR SCRIPT: SCRIPT runs in DIR and writes WORK/backup, which becomes FILE.
raft_backup() (
	raft_work_dir "$1" && raft_exec 3600 "$3" "$4" && raft_keep_backup "$1" "$2"
)

# WORK FILE DIR SCRIPT: like raft_backup, but SCRIPT runs in a copy of DIR.
# Reads: raft_copy_seconds (from src/playbook/short/identity.ts).
raft_backup_offline() (
	raft_settings
	raft_work_dir "$1" && raft_limited backupOffline copyTimeout raft_read_copy "$raft_copy_seconds" "$3" "$4" "$1" &&
		raft_keep_backup "$1" "$2"
)

# WORK FILE: moves WORK/backup to FILE.
raft_keep_backup() (
	quorate_reclaim "$1" || exit
	[ -f "$1/backup" ] && [ -s "$1/backup" ] || { quorate_fail "the plugin's command has written no backup to $1/backup"; exit; }
	chmod 600 -- "$1/backup" && mv -fT -- "$1/backup" "$2"
)

# DIR SCRIPT [SERVER ADDRESS LIVE]: SCRIPT creates the data of a member in DIR, or loads the backup into SERVER.
# Reads: raft_copy_seconds, raft_file, raft_ids_file (from src/playbook/short/identity.ts).
raft_restore_into() {
	raft_settings
	if [ $# = 2 ]; then raft_limited restore copyTimeout raft_exec "$raft_copy_seconds" "$1" "$2"; else raft_restore_online "$@"; fi || return
	raft_has_data "$1" || { quorate_fail "\`restore\` of the plugin has created no $raft_file in its working directory"; return; }
	[ ! -e "$1/$raft_ids_file" ] || raft_recorded_ids "$1" | head -n 1 | grep -qE '^[A-Za-z0-9_.:@+=-]+ [^ ]+$' ||
		quorate_fail "\`restoredClusterId\` of the plugin must print one id"
}

# DIR SCRIPT SERVER ADDRESS LIVE: copies the data of a temporary server to DIR. The real unit starts only on the complete data, so no
# client sees an empty cluster, and an interrupted restore leaves none.
# Reads: raft_work (from raft_work_dir).
raft_restore_online() (
	scratch=$raft_work-server
	trap 'raft_remove_server "$scratch"' EXIT
	trap 'exit 1' HUP INT PIPE TERM
	umask 077
	raft_remove_server "$scratch" && mkdir -m 711 -- "$scratch" && mkdir -- "$scratch/restored" &&
		quorate_give "$scratch/restored" && raft_load "$scratch" "$2" "$3" "$4" "$5" &&
		raft_exec 3600 "$1" "cp -a --reflink=auto -- $scratch/restored/. ."
)

# SCRATCH: stops the temporary server, and deletes its files. The expiry timer of a running backup must stay.
# Reads: quorate_scratch (from quorate_scratch_name).
raft_remove_server() {
	quorate_scratch_name "$1"
	timeout 60 systemctl stop -- "$quorate_scratch.service" 2>/dev/null
	rm -rf --one-file-system -- "$1"
}

# SCRATCH SCRIPT SERVER ADDRESS LIVE: runs SERVER until SCRIPT has succeeded. A member may be running on this host, and SCRIPT would
# replace the data of its whole cluster. So both get a private network with the node's ADDRESS, and see neither the data directory LIVE
# nor the sockets in /run and /tmp.
# Reads: quorate_become (from quorate_unit_user); quorate_scratch (from quorate_scratch_name).
# Reads: quorate_scratch_pid (from quorate_scratch_start); raft_copy_seconds (from src/playbook/short/identity.ts).
raft_load() (
	address=$(getent ahosts "$4" | sed -n '1s/ .*//p')
	quorate_export_secrets "$2" || exit
	# The server starts when its file appears, after the network is proven to be private.
	quorate_scratch_start "$1" --seconds="$raft_copy_seconds" --property=TemporaryFileSystem=/run:mode=1777 \
		--property=InaccessiblePaths="-$5" --setenv=PATH="$PATH" \
		$quorate_become sh -c 'until [ -e ../server ]; do sleep 0.1; done; trap : TERM; . ../server' &&
		nsenter -n -t "$quorate_scratch_pid" -- ip address replace "${address:-$4}" dev lo &&
		printf '%s\n' "$3" >"$1/server.new" && chmod 644 -- "$1/server.new" && mv -- "$1/server.new" "$1/server" &&
		quorate_scratch_await nsenter -n -m -w -t "$quorate_scratch_pid" -- timeout "$raft_copy_seconds" $quorate_become sh -c "$2" &&
		systemctl kill -s TERM -- "$quorate_scratch.service" || exit
	for _ in $(seq 300); do
		[ -e "/proc/$quorate_scratch_pid" ] || exit 0
		sleep 0.2
	done
	quorate_fail "\`restoreServer\` of the plugin has not exited within 60 s of SIGTERM"
)

# WORK FILE SCRIPT…: restores the backup FILE, and deletes the result.
# Reads: raft_work (from raft_work_dir).
raft_test_restore() (
	raft_work_dir "$1" "$2" && shift 2 && raft_restore_into "$raft_work/data" "$@"
)

# WORK DIR BACKUP SCRIPT…: tries a recovery from DIR, and deletes the result. BACKUP is the script of `backupOffline`.
raft_test_recovery() (
	work=$1 data=$2 backup=$3
	shift 3
	if ! raft_can_unshare || ! quorate_can_confine; then
		quorate_warn "the data was not tested, because this host cannot confine a copy"
		exit 0
	fi
	trap 'rm -f -- "$work.backup"' EXIT
	trap 'exit 1' HUP INT PIPE TERM
	raft_backup_offline "$work" "$work.backup" "$data" "$backup" && raft_test_restore "$work" "$work.backup" "$@"
)

# WORK FILE DIR MEMBER SCRIPT…: prepares the data of a new cluster beside DIR from the backup FILE. It appears whole or not at all.
# Reads: quorate_next (from quorate_next).
raft_prepare_cluster() (
	raft_work_dir "$1" "$2" && quorate_next "$3" || exit
	half=$quorate_next.half
	rm -rf --one-file-system -- "$half" "$quorate_next" && quorate_private_dir "$half" && quorate_give /proc/self/fd/6/. &&
		(shift 4 && raft_restore_into "$half" "$@") || exit
	raft_complete_ids "$half" "$(od -An -N8 -tx1 /dev/urandom | tr -d ' ')" "$4" && new=$(raft_disk_id "$half") || exit
	# The new cluster needs a new id. Only that id distinguishes a former member that returns from a member of the new cluster.
	old=$(raft_disk_id "$3" 2>/dev/null)
	[ "${new% *}" != "${old% *}" ] && ! grep -qsxF "clusterId=${new% *}" "${1%/*}/latch" ||
		{ quorate_fail "\`restore\` of the plugin must create a new cluster id, but has kept ${new% *}"; exit; }
	sync -f -- "$half" && mv -T -- "$half" "$quorate_next" && quorate_sync "${quorate_next%/*}/" && rm -f -- "$2"
)
