# Starts a new learner without a needless wait. If the learner announces itself to the cluster before it has received the leader's
# snapshot, that request is lost, and etcd repeats it only after 7 s: its publish timeout. A restart is faster. learner_start.ts
# has the details.

# UNIT DIR CLIENT: starts a joining member, as quorate_start does. If the member has loaded the snapshot, and only waits for the
# timeout, it is restarted. CLIENT is the etcdctl command for one voter.
etcd_start_learner() {
	learner_unit=$1 learner_dir=$2 learner_client=$3
	# A learner that has data was started before, so its files do not show how far this start has come.
	if ! quorate_is_first_call || [ -e "$learner_dir/member" ]; then
		quorate_start "$learner_unit"
		return
	fi

	quorate_start "$learner_unit" &
	learner_start_job=$!
	# The unit's state is read last, because the member may become ready while the voter answers.
	if etcd_awaits_timeout "$learner_unit" "$learner_dir" "$learner_start_job" && etcd_is_learner "$learner_dir" "$learner_client" &&
		[ "$(sv_state "$learner_unit")" = activating ]; then
		kill "$learner_start_job" 2>/dev/null
		wait "$learner_start_job" 2>/dev/null
		echo "note: restarting $learner_unit to skip etcd's publish timeout; a voter has just confirmed that this member is a learner"
		sv_stop "$learner_unit" 30 && etcd_start_itself "$learner_unit"
	else
		wait "$learner_start_job"
	fi
}

# DIR CLIENT: succeeds if the cluster lists the member of this data as a learner now, so that its restart takes no vote away.
# An operator may have promoted it since the last check.
etcd_is_learner() (
	dir=$1 client=$2
	exec 2>/dev/null
	ids=$(etcd_disk_id "$dir") || exit
	hex_id=${ids#* }
	# The JSON list has decimal ids.
	id=$(printf %u "0x${hex_id%% *}") || exit
	# etcd 3.4 lists its members from local state, so a linearizable read comes first (S2).
	etcd_client "$client" get quorate --keys-only --command-timeout=1s >/dev/null || exit
	list=$(etcd_client "$client" member list -w json --command-timeout=1s) || exit

	# This member's entry is the text from its id up to the next id.
	after_id=${list#*\{\"ID\":"$id",}
	[ "$after_id" != "$list" ] || exit 1
	entry=${after_id%%\{\"ID\":*}
	case $entry in
	*'"isLearner":true'*) exit 0 ;;
	*) exit 1 ;;
	esac
)

# UNIT DIR JOB: watches the start, and succeeds once it is clear that a restart is faster than the wait. It fails as soon as the
# background job JOB, which waits for the start, has exited. All times are in hundredths of a second.
# Reads: etcd_now (from etcd_read_uptime).
etcd_awaits_timeout() (
	unit=$1 dir=$2 job=$3
	etcd_read_uptime || exit
	timeout_at=$((etcd_now + 700))
	received_at='' loaded_at='' pid=''
	while sleep 0.02 && kill -0 "$job" 2>/dev/null && etcd_read_uptime && [ "$etcd_now" -lt "$timeout_at" ]; do
		if [ -z "$received_at" ]; then
			etcd_has_snapshot "$dir" || continue
			received_at=$etcd_now
			pid=$(quorate_pids etcd "$unit" "$dir" | head -n 1)
		fi
		if [ -z "$loaded_at" ]; then
			# The snapshot has replaced the first, empty database. etcd unmaps that file when it has loaded the new one.
			grep -qs '/snap/db (deleted)$' "/proc/${pid:-none}/maps"
			[ $? = 1 ] || continue
			loaded_at=$etcd_now
		fi
		# A learner whose request was not lost is ready within about 0.1 s.
		[ $((etcd_now - loaded_at)) -ge 10 ] || continue

		# A restart takes as long as loading the database did, and is allowed 1.5 s more. It must finish before the timeout.
		restarted_at=$((etcd_now + loaded_at - received_at + 150))
		[ "$restarted_at" -lt "$timeout_at" ]
		exit
	done
	exit 1
)

# Sets etcd_now to the uptime in hundredths of a second, without starting a process.
etcd_read_uptime() {
	read -r etcd_now _ </proc/uptime || return
	# Remove the decimal point, and then the leading zeros, which would make the number octal.
	etcd_now=${etcd_now%.*}${etcd_now#*.}
	etcd_now=${etcd_now#"${etcd_now%%[1-9]*}"}
}

# DIR: succeeds if a snapshot is in place: there is a `.snap` file, and no `.snap.db` is left. etcd renames the received `.snap.db`
# only after it has flushed the `.snap` file and its log.
etcd_has_snapshot() {
	snapshot_folder=$1/member/snap
	# Each pattern is expanded into the arguments, of which the first is tested.
	set -- "$snapshot_folder"/*.snap
	[ -e "$1" ] || return
	set -- "$snapshot_folder"/*.snap.db
	[ ! -e "$1" ]
}
