# The shell functions of a plugin in the short form. `raft_settings` (identity.ts) sets the variables that describe the data.
# shellcheck disable=SC2086,SC2154 # $quorate_become is a list of words, and $raft_file is a pattern.

# SECONDS DIR SCRIPT: runs a command of the author in DIR, as the unit's user.
# Reads: quorate_become (from quorate_unit_user).
raft_exec() (
	exec_seconds=$1 exec_dir=$2 exec_script=$3
	cd -- "$exec_dir" || exit
	quorate_export_secrets "$exec_script" || exit
	quorate_unit_user
	quorate_exec_timeout -k 1 "$exec_seconds" $quorate_become sh -c "$exec_script"
)

# SCRIPT: like raft_exec, for a request to the service.
raft_run() {
	raft_exec 25 / "$1"
}

# SCRIPT: repeats SCRIPT until the member that has just started accepts the request.
raft_retry() {
	retry_script=$1
	retry_deadline=$(($(date +%s) + 20))
	until retry_output=$(raft_run "$retry_script" 2>&1); do
		if [ "$(date +%s)" -ge "$retry_deadline" ]; then
			quorate_fail "$retry_output"
			return
		fi
		sleep 0.5
	done
}

# PATH TEXT: writes a file of settings.
raft_write() (
	path=$1 text=$2
	quorate_check_links "$path" || exit
	(umask 022 && mkdir -p -- "${path%/*}/") || exit
	printf %s "$text" | quorate_write "$path" 644
)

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
raft_record_ids() (
	dir=$1 cluster_id=$2 member_id=$3
	raft_settings
	quorate_replace "$dir/$raft_ids_file" 644 "$cluster_id $member_id"
)

# DIR CLUSTER MEMBER: records the ids only if the data has none yet. Existing ids are never changed.
raft_complete_ids() {
	if raft_has_data "$1" && ! raft_disk_id "$1" >/dev/null 2>&1; then raft_record_ids "$@"; fi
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
	raft_work=$1 raft_backup_file=${2-}
	trap 'rm -rf --one-file-system -- "$raft_work"' EXIT
	trap 'exit 1' HUP INT PIPE TERM
	rm -rf --one-file-system -- "$raft_work" || return
	(umask 022 && mkdir -p -- "${raft_work%/*}") || return
	mkdir -m 700 -- "$raft_work" "$raft_work/data" || return
	if [ $# -gt 1 ]; then cp --reflink=auto -- "$raft_backup_file" "$raft_work/backup" || return; fi
	quorate_unit_user
	quorate_give "$raft_work"
}

# WORK FILE DIR SCRIPT: SCRIPT runs in DIR and writes WORK/backup, which becomes FILE.
raft_backup() (
	work=$1 backup_file=$2 data_dir=$3 script=$4
	raft_work_dir "$work" || exit
	raft_exec 3600 "$data_dir" "$script" || exit
	raft_keep_backup "$work" "$backup_file"
)

# WORK FILE DIR SCRIPT: like raft_backup, but SCRIPT runs in a copy of DIR.
# Reads: raft_copy_seconds (from src/playbook/short/identity.ts).
raft_backup_offline() (
	work=$1 backup_file=$2 data_dir=$3 script=$4
	raft_settings
	raft_work_dir "$work" || exit
	raft_limited backupOffline copyTimeout raft_read_copy "$raft_copy_seconds" "$data_dir" "$script" "$work" || exit
	raft_keep_backup "$work" "$backup_file"
)

# WORK FILE: moves WORK/backup to FILE.
raft_keep_backup() (
	work=$1 backup_file=$2
	quorate_reclaim "$work" || exit
	if [ ! -f "$work/backup" ] || [ ! -s "$work/backup" ]; then
		quorate_fail "the plugin's command has written no backup to $work/backup"
		exit
	fi
	chmod 600 -- "$work/backup" || exit
	mv -fT -- "$work/backup" "$backup_file"
)

# DIR SCRIPT [SERVER ADDRESS LIVE]: SCRIPT creates the data of a member in DIR, or loads the backup into SERVER.
# Reads: raft_copy_seconds, raft_file, raft_ids_file (from src/playbook/short/identity.ts).
raft_restore_into() {
	restore_dir=$1 restore_script=$2
	raft_settings
	if [ $# = 2 ]; then
		raft_limited restore copyTimeout raft_exec "$raft_copy_seconds" "$restore_dir" "$restore_script" || return
	else
		raft_restore_online "$@" || return
	fi
	if ! raft_has_data "$restore_dir"; then
		quorate_fail "\`restore\` of the plugin has created no $raft_file in its working directory"
		return
	fi
	if [ ! -e "$restore_dir/$raft_ids_file" ]; then return 0; fi
	if ! raft_recorded_ids "$restore_dir" | head -n 1 | grep -qE '^[A-Za-z0-9_.:@+=-]+ [^ ]+$'; then
		quorate_fail "\`restoredClusterId\` of the plugin must print one id"
	fi
}

# DIR SCRIPT SERVER ADDRESS LIVE: copies the data of a temporary server to DIR. The real unit starts only on the complete data, so no
# client sees an empty cluster, and an interrupted restore leaves none.
# Reads: raft_work (from raft_work_dir).
raft_restore_online() (
	target_dir=$1 script=$2 server=$3 address=$4 live_dir=$5
	scratch=$raft_work-server
	trap 'raft_remove_server "$scratch"' EXIT
	trap 'exit 1' HUP INT PIPE TERM
	umask 077
	raft_remove_server "$scratch" || exit
	mkdir -m 711 -- "$scratch" || exit
	mkdir -- "$scratch/restored" || exit
	quorate_give "$scratch/restored" || exit
	raft_load "$scratch" "$script" "$server" "$address" "$live_dir" || exit
	raft_exec 3600 "$target_dir" "cp -a --reflink=auto -- $scratch/restored/. ."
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
	scratch=$1 script=$2 server=$3 address=$4 live_dir=$5
	resolved_address=$(getent ahosts "$address" | sed -n '1s/ .*//p')
	quorate_export_secrets "$script" || exit
	# The unit waits for the file `server`, which is written only after the network is proven to be private.
	quorate_scratch_start "$scratch" --seconds="$raft_copy_seconds" --property=TemporaryFileSystem=/run:mode=1777 \
		--property=InaccessiblePaths="-$live_dir" --setenv=PATH="$PATH" \
		$quorate_become sh -c 'until [ -e ../server ]; do sleep 0.1; done; trap : TERM; . ../server' || exit
	nsenter -n -t "$quorate_scratch_pid" -- ip address replace "${resolved_address:-$address}" dev lo || exit
	printf '%s\n' "$server" >"$scratch/server.new" || exit
	chmod 644 -- "$scratch/server.new" || exit
	mv -- "$scratch/server.new" "$scratch/server" || exit

	quorate_scratch_await nsenter -n -m -w -t "$quorate_scratch_pid" -- \
		timeout "$raft_copy_seconds" $quorate_become sh -c "$script" || exit

	systemctl kill -s TERM -- "$quorate_scratch.service" || exit
	for _ in $(seq 300); do
		if [ ! -e "/proc/$quorate_scratch_pid" ]; then exit 0; fi
		sleep 0.2
	done
	quorate_fail "\`restoreServer\` of the plugin has not exited within 60 s of SIGTERM"
)

# WORK FILE SCRIPT…: restores the backup FILE, and deletes the result.
raft_test_restore() (
	work=$1 backup_file=$2
	shift 2
	raft_work_dir "$work" "$backup_file" || exit
	raft_restore_into "$work/data" "$@"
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
	work=$1 backup_file=$2 data_dir=$3 member_id=$4
	shift 4
	raft_work_dir "$work" "$backup_file" || exit
	quorate_next "$data_dir" || exit
	partial_dir=$quorate_next.half
	rm -rf --one-file-system -- "$partial_dir" "$quorate_next" || exit
	# This opens the new directory as descriptor 6.
	quorate_private_dir "$partial_dir" || exit
	quorate_give /proc/self/fd/6/. || exit
	(raft_restore_into "$partial_dir" "$@") || exit
	random_cluster_id=$(od -An -N8 -tx1 /dev/urandom | tr -d ' ')
	raft_complete_ids "$partial_dir" "$random_cluster_id" "$member_id" || exit

	# The new cluster needs a new id. Only that id distinguishes a former member that returns from a member of the new cluster.
	new_ids=$(raft_disk_id "$partial_dir") || exit
	old_ids=$(raft_disk_id "$data_dir" 2>/dev/null)
	new_cluster_id=${new_ids% *} old_cluster_id=${old_ids% *}
	if [ "$new_cluster_id" = "$old_cluster_id" ] || grep -qsxF "clusterId=$new_cluster_id" "${work%/*}/latch"; then
		quorate_fail "\`restore\` of the plugin must create a new cluster id, but has kept $new_cluster_id"
		exit
	fi

	sync -f -- "$partial_dir" || exit
	mv -T -- "$partial_dir" "$quorate_next" || exit
	quorate_sync "${quorate_next%/*}/" || exit
	rm -f -- "$backup_file"
)
