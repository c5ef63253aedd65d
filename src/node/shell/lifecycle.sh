# Starts, restarts and fences a service through its supervisor's `sv_*` functions.

# UNIT: the unit starts at boot.
quorate_enable() {
	sv_boot enable "$1"
}

# UNIT: the unit does not start at boot.
quorate_disable() {
	sv_boot disable "$1"
}

# SERVICE UNIT DIR: prepares a start: checks that the unit exists, removes its fence, and creates its directories.
# Reads: quorate_log_dir (from src/node/shell.ts).
quorate_stage() {
	# A missing answer does not prove that the unit is missing.
	case $(sv_value "$2" LoadState 2>/dev/null) in
	not-found) quorate_fail "there is no unit $2 here"; return 1 ;;
	'') quorate_fail "systemd does not answer whether there is a unit $2"; return 1 ;;
	esac
	if [ -e "/var/lib/quorate/$1/fenced" ]; then quorate_unfence "$2" "$1"; else sv_unfence "$2"; fi || return
	quorate_data_dir "$2" "$3" || return
	[ -z "${quorate_log_dir-}" ] || quorate_data_dir "$2" "$quorate_log_dir"
}

# UNIT [later]: the first start of a member that joins. Enables and starts the unit, and waits as sv_start does; with `later`, the playbook enables it after the join.
# A unit that fails is stopped, so that its supervisor does not start it again beside what follows.
# Reads: quorate_waited (from src/engine/steps/step_context.ts).
quorate_start() {
	[ "${quorate_waited:-0}" -gt 0 ] || quorate_unguard || return
	quorate_start_own "$@"
	# Keep the exit code as the second argument. Only 1 is a failure; 75 means that the unit is still starting.
	set -- "$1" $?
	[ "$2" -ne 1 ] || sv_stop "$1" 30
	return "$2"
}

# UNIT: starts a member that has its data. After a failure the unit is not stopped: the member may have been slow or cut off, and
# a later restart by its supervisor may succeed.
# Reads: quorate_waited (from src/engine/steps/step_context.ts).
quorate_start_own() {
	[ "${quorate_waited:-0}" -gt 0 ] || quorate_move_guard || return
	[ "${quorate_waited:-0}" -gt 0 ] || [ "${2-}" = later ] || sv_boot check "$1" || quorate_enable "$1" || return
	sv_start "$1"
}

# UNIT: begins a start without waiting, for a member that becomes ready only together with others.
# Reads: quorate_patience (from src/engine/steps/step_context.ts).
quorate_start_together() {
	quorate_move_guard && sv_launch "$1" || return
	sv_extend "$1" "${quorate_patience:-1800}" || :
}

# SERVICE UNIT DIR IDFN PROCESS [SECONDS]: the first start in a new cluster, after quorate_first; waits at most SECONDS. It is
# started once: an operator who stops it meanwhile wants it stopped.
quorate_start_new() {
	quorate_first "$@" && sv_launch "$2" ${6:+"$6"}
}

# UNIT: restarts the unit and waits as sv_start does, unless an operator has stopped and disabled it.
# Reads: quorate_waited (from src/engine/steps/step_context.ts).
quorate_restart() {
	[ "${quorate_waited:-0}" -gt 0 ] || ! quorate_held "$1" || { quorate_fail "$1 is stopped and disabled: an operator disabled it"; return 1; }
	sv_restart "$1"
}

# SERVICE UNIT: kills a process that does not serve. It may be frozen, and would then hold up an ordinary stop.
quorate_kill() {
	quorate_note_dependents "$1" "$2" || :
	sv_kill "$2"
	sv_stop "$2" 60 && { sv_reset "$2" || :; }
}

# UNIT: it is stopped and disabled. An operator may have done that since the last check.
quorate_held() {
	quorate_state=$(sv_show 10 "$1" ActiveState UnitFileState)
	case $quorate_state in *ActiveState=inactive*) ;; *) return 1 ;; esac
	case $quorate_state in *UnitFileState=disabled*) ;; *) return 1 ;; esac
}

# UNIT SERVICE PROCESS DIR [LINE…]: stops the unit so that not even a reboot starts it (S17), proves that no process is left, and
# writes the mark `fenced` with these lines (marks.ts). With `removed=yes`, its dependent units are not started again later.
quorate_fence() (
	sv_can_fence "$1" || exit
	# The mark has the unit's own name: an alias may be deleted.
	own=$(sv_value "$1" Id 2>/dev/null) unit=$1 service=$2 process=$3 dir=$4
	shift 4
	# Until nothing runs, somebody may still write to what is `pristine` now.
	pristine=''
	for line; do
		shift
		case $line in pristine=*) pristine=$line ;; *) set -- "$@" "$line" ;; esac
	done
	if sv_fenced "$unit" && grep -qsxF -- "${pristine:-none}" "/var/lib/quorate/$service/fenced" &&
		quorate_stopped "$unit" "$process" "$dir" 2>/dev/null; then
		# The fence holds already.
		set -- "$@" "$pristine" && pristine=''
	fi
	# The mark goes first, so that the next latch finds a fence that is interrupted here.
	quorate_mark "$service" fenced "unit=${own:-$unit}" "$@" || exit
	case " $* " in *" removed=yes "*) ;; *) quorate_note_dependents "$service" "$unit" || exit ;; esac
	sv_fence "$unit" || exit
	# Wait ten seconds for the processes to end, and kill them after five.
	tries=0
	until why=$(quorate_stopped "$unit" "$process" "$dir" 2>&1); do
		tries=$((tries + 1))
		[ "$tries" -le 50 ] || { quorate_fail "$why"; exit; }
		[ "$tries" -ne 25 ] || sv_kill "$unit"
		sleep 0.2
	done
	[ "$tries" = 0 ] || sv_reset "$unit"
	[ -z "$pristine" ] || quorate_mark "$service" fenced "unit=${own:-$unit}" "$@" "$pristine"
)

# UNIT SERVICE: removes the fence. It neither enables nor starts the unit.
quorate_unfence() {
	sv_unfence "$1" && quorate_unmark "$2" fenced
}

# SERVICE: removes a fence that was interrupted before it stopped the unit. A complete fence stays.
quorate_spare() {
	[ -e "/var/lib/quorate/$1/fenced" ] || return 0
	quorate_unit=$(sed -n 's/^unit=//p' "/var/lib/quorate/$1/fenced")
	[ -n "$quorate_unit" ] && [ "$(sv_state "$quorate_unit")" = active ] || return 0
	quorate_enable "$quorate_unit" && quorate_unfence "$quorate_unit" "$1"
}
