# Starts, restarts and fences a service. The `sv_*` functions are those of its supervisor (src/supervisors/systemd/primitives.sh).
#
# A fence is a stop that lasts: until it is removed, neither a reboot nor an operator can start the unit.

# UNIT: makes the unit start at boot.
quorate_enable() {
	sv_boot enable "$1"
}

# UNIT: keeps the unit from starting at boot.
quorate_disable() {
	sv_boot disable "$1"
}

# SERVICE UNIT DIR: prepares a start. It checks that the unit exists, removes its fence, and creates its directories.
# Reads: quorate_log_dir (from src/node/shell.ts).
quorate_stage() {
	stage_service=$1 stage_unit=$2 stage_dir=$3
	case $(sv_value "$stage_unit" LoadState 2>/dev/null) in
	not-found)
		quorate_fail "there is no unit $stage_unit here"
		return 1
		;;
	'')
		quorate_fail "systemd does not answer whether there is a unit $stage_unit"
		return 1
		;;
	esac

	if [ -e "/var/lib/quorate/$stage_service/fenced" ]; then
		quorate_unfence "$stage_unit" "$stage_service" || return
	else
		sv_unfence "$stage_unit" || return
	fi

	quorate_data_dir "$stage_unit" "$stage_dir" || return
	if [ -n "${quorate_log_dir-}" ]; then
		quorate_data_dir "$stage_unit" "$quorate_log_dir"
	fi
}

# Succeeds in the first call of a step. If a start is slow, the manager calls the step again until the unit is up.
# Reads: quorate_waited (from src/engine/steps/step_context.ts).
quorate_is_first_call() {
	[ "${quorate_waited:-0}" -le 0 ]
}

# UNIT [later]: starts a joining member, whose disk is still empty. It returns what sv_start returns. With `later`, the playbook
# enables the unit after the join.
quorate_start() {
	joining_unit=$1
	# The start guard would refuse the empty disk.
	if quorate_is_first_call; then
		quorate_unguard || return
	fi
	quorate_start_own "$@"
	joining_status=$?
	# Stop a failed unit, or its supervisor would restart it during the next step. Status 75 only means "still starting".
	if [ "$joining_status" -eq 1 ]; then
		sv_stop "$joining_unit" 30
	fi
	return "$joining_status"
}

# UNIT [later]: starts a member on its own data, and enables it at boot unless `later` is given. A failed unit is not stopped,
# because the member may only have been slow or cut off, and a restart by its supervisor may succeed.
quorate_start_own() {
	start_own_unit=$1 start_own_enables=${2:-now}
	if quorate_is_first_call; then
		quorate_move_guard || return
		if [ "$start_own_enables" != later ] && ! sv_boot check "$start_own_unit"; then
			quorate_enable "$start_own_unit" || return
		fi
	fi
	sv_start "$start_own_unit"
}

# UNIT: begins a start without waiting for it, because the member becomes ready only together with other members.
# Reads: quorate_patience (from src/engine/steps/step_context.ts).
quorate_start_together() {
	together_unit=$1
	quorate_move_guard || return
	sv_launch "$together_unit" || return
	# If the timeout cannot be extended, the start may still succeed within the unit's own timeout.
	sv_extend "$together_unit" "${quorate_patience:-1800}" || :
}

# SERVICE UNIT DIR IDFN PROCESS [SECONDS]: starts a member of a new cluster for the first time, and waits at most SECONDS.
# The start is not repeated, because an operator who stops the unit meanwhile wants it stopped.
quorate_start_new() {
	founder_unit=$2 founder_seconds=${6-}
	quorate_first "$@" || return
	sv_launch "$founder_unit" ${founder_seconds:+"$founder_seconds"}
}

# UNIT: restarts the unit, and waits as sv_start does. It fails if an operator has stopped and disabled the unit.
quorate_restart() {
	restart_unit=$1
	if quorate_is_first_call && quorate_held "$restart_unit"; then
		quorate_fail "$restart_unit is stopped and disabled: an operator disabled it"
		return 1
	fi
	sv_restart "$restart_unit"
}

# SERVICE UNIT: kills a member that does not serve. Its process may be frozen, and would then delay an ordinary stop.
quorate_kill() {
	kill_service=$1 kill_unit=$2
	quorate_note_dependents "$kill_service" "$kill_unit" || :
	sv_kill "$kill_unit"
	sv_stop "$kill_unit" 60 || return
	sv_reset "$kill_unit" || :
}

# UNIT: succeeds if the unit is stopped and disabled. An operator may have done that since the last check.
quorate_held() {
	held_properties=$(sv_show 10 "$1" ActiveState UnitFileState)
	case $held_properties in *ActiveState=inactive*) ;; *) return 1 ;; esac
	case $held_properties in *UnitFileState=disabled*) ;; *) return 1 ;; esac
}

# UNIT SERVICE PROCESS DIR [LINE…]: fences the unit (S17), proves that no process is left, and writes the mark `fenced` with these
# lines (marks.ts). Two lines have a meaning here:
#   removed=yes    the member has left its cluster, so the units that depend on it are not started again later
#   pristine=IDS   the data is a package's unused default. That is certain only once nothing runs, so this line is written last
quorate_fence() (
	unit=$1 service=$2 process=$3 dir=$4
	shift 4
	# The functions of a custom supervisor may assign the variables above, so they run in subshells.
	(sv_can_fence "$unit") || exit
	# The mark has the unit's real name, because an alias may be deleted.
	real_name=$(sv_value "$unit" Id 2>/dev/null)
	unit_line=unit=${real_name:-$unit}

	# Take the line `pristine` out of the arguments.
	pristine_line=''
	for line; do
		shift
		case $line in
		pristine=*) pristine_line=$line ;;
		*) set -- "$@" "$line" ;;
		esac
	done
	# If an earlier fence has recorded that line and still holds, the line stays in the mark.
	if (sv_fenced "$unit") && grep -qsxF -- "${pristine_line:-none}" "/var/lib/quorate/$service/fenced" &&
		quorate_stopped "$unit" "$process" "$dir" 2>/dev/null; then
		set -- "$@" "$pristine_line"
		pristine_line=''
	fi

	# The mark is written first, so that the next run finds a fence that is interrupted here.
	quorate_mark "$service" fenced "$unit_line" "$@" || exit
	case " $* " in
	*" removed=yes "*) ;;
	*) quorate_note_dependents "$service" "$unit" || exit ;;
	esac
	(sv_fence "$unit") || exit
	quorate_await_no_process "$unit" "$process" "$dir" || exit
	if [ -n "$pristine_line" ]; then
		quorate_mark "$service" fenced "$unit_line" "$@" "$pristine_line"
	fi
)

# UNIT PROCESS DIR: waits ten seconds for the service's processes to exit, and kills them after five. Fails if one is left.
quorate_await_no_process() {
	exit_unit=$1 exit_process=$2 exit_dir=$3
	exit_tries=0
	until exit_error=$(quorate_stopped "$exit_unit" "$exit_process" "$exit_dir" 2>&1); do
		exit_tries=$((exit_tries + 1))
		if [ "$exit_tries" -gt 50 ]; then
			quorate_fail "$exit_error"
			return 1
		fi
		if [ "$exit_tries" -eq 25 ]; then sv_kill "$exit_unit"; fi
		sleep 0.2
	done
	# A process that exits late may leave the unit in the state `failed`.
	if [ "$exit_tries" -gt 0 ]; then sv_reset "$exit_unit"; fi
	return 0
}

# UNIT SERVICE: removes the fence and its mark. It neither enables nor starts the unit.
quorate_unfence() {
	unfence_unit=$1 unfence_service=$2
	sv_unfence "$unfence_unit" && quorate_unmark "$unfence_service" fenced
}

# SERVICE: removes a fence that was interrupted before it stopped the unit, so the unit is still active. A complete fence stays.
quorate_spare() {
	spare_service=$1
	spare_mark=/var/lib/quorate/$spare_service/fenced
	[ -e "$spare_mark" ] || return 0
	spare_unit=$(sed -n 's/^unit=//p' "$spare_mark")
	if [ -n "$spare_unit" ] && [ "$(sv_state "$spare_unit")" = active ]; then
		quorate_enable "$spare_unit" && quorate_unfence "$spare_unit" "$spare_service"
	fi
}
