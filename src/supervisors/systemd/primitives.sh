# The functions that every supervisor defines to start, stop and fence a unit, implemented with systemd. Their comments are the
# contract. queries.sh has the functions that only read.
#
# systemd_require_own (ownership.sh) fails unless the unit is proven to be this service's own, so that no other service is stopped.

# UNIT: starts the unit, and waits until it is ready. Returns 1 if the start has failed, and prints the end of its log.
# Returns 75 if the unit is still starting; the manager then calls again, with $quorate_waited (src/engine/steps/slow_start.ts).
# The supervisor aborts a start after $quorate_patience seconds.
sv_start() {
	quorate_up start "$1"
}

# UNIT: stops the unit, and then starts it as sv_start does.
sv_restart() {
	systemd_require_own "$1" && quorate_up restart "$1"
}

# UNIT [SECONDS]: begins a start, and waits for it at most SECONDS. It fails only if the start never began. The next check sees
# the result of the start.
sv_launch() {
	launch_unit=$1
	quorate_forgets_fence "$launch_unit" || return
	sv_reset "$launch_unit"
	if [ $# -le 1 ]; then
		timeout 30 systemctl start --no-block -- "$launch_unit"
		return
	fi
	launch_seconds=$2
	if ! timeout "$launch_seconds" systemctl start -- "$launch_unit" && [ "$(sv_state "$launch_unit")" = inactive ]; then
		quorate_fail "systemd does not start $launch_unit"
	fi
}

# UNIT SECONDS: lets a start that has begun take SECONDS more.
sv_extend() {
	quorate_limit "$1" "$2"
}

# UNIT SECONDS: stops the unit, and waits at most SECONDS.
sv_stop() {
	stop_unit=$1 stop_seconds=$2
	systemd_require_own "$stop_unit" && timeout "$stop_seconds" systemctl stop -- "$stop_unit"
}

# UNIT: kills all processes of the unit.
sv_kill() {
	systemd_require_own "$1" && timeout 10 systemctl kill -s KILL -- "$1" 2>/dev/null
}

# UNIT: clears the unit's failed state, and its count of restarts.
sv_reset() {
	timeout 10 systemctl reset-failed -- "$1" 2>/dev/null
}

# enable|disable|check UNIT: sets or tests whether the unit starts at boot. `check` is cheap, and may fail for an enabled unit.
sv_boot() {
	at_boot_verb=$1 at_boot_unit=$2
	case $at_boot_verb in
	check) quorate_linked "$at_boot_unit" ;;
	enable)
		if ! quorate_linked "$at_boot_unit"; then
			quorate_boot enable "$at_boot_unit" || return
		fi
		quorate_knows "$at_boot_unit" UnitFileState enabled
		;;
	disable)
		case $(timeout 10 systemctl is-enabled -- "$at_boot_unit" 2>/dev/null) in
		enabled* | alias) quorate_boot disable "$at_boot_unit" && quorate_knows "$at_boot_unit" UnitFileState disabled ;;
		esac
		;;
	esac
}

# UNIT: fails if the unit must not be fenced. It changes nothing. A supervisor need not define this function.
sv_can_fence() {
	systemd_require_own "$1"
}

# UNIT: prevents every start of the unit, also after a reboot, and then stops it. The caller proves that no process is left.
# The fence is an assertion that always fails. That holds against an operator's start and against dependencies, wherever the unit
# file is. `systemctl mask` would not work for a unit file in /etc/systemd/system.
# Reads: quorate_name (from quorate_name).
sv_fence() {
	fence_unit=$1
	sv_can_fence "$fence_unit" || return
	# The drop-in belongs to the unit's real name. That of an alias would have no effect once the alias is deleted.
	quorate_name "$fence_unit"
	fence_text="# Quorate fenced this unit: its data must not be served. Quorate takes this file away again.
[Unit]
AssertPathExists=!/"
	systemd_write_drop_in "/etc/systemd/system/$quorate_name.d/quorate-fence.conf" "$fence_text" || return
	quorate_boot disable "$fence_unit" >/dev/null 2>&1
	# systemd has to load the fence before the stop, or a timer, a socket or an operator could start the unit again.
	quorate_knows "$fence_unit" DropInPaths '*/quorate-fence.conf*' || return

	sv_stop "$fence_unit" 30 >/dev/null 2>&1 || sv_kill "$fence_unit"
	sv_reset "$fence_unit"
	systemd_give_up_first_start "$fence_unit"
}

# UNIT: succeeds if the unit's fence is on the disk.
# Reads: quorate_name (from quorate_name).
sv_fenced() {
	quorate_name "$1"
	[ -e "/etc/systemd/system/$quorate_name.d/quorate-fence.conf" ]
}

# UNIT: removes the unit's fence, if it has one.
# Reads: quorate_name (from quorate_name).
sv_unfence() (
	unit=$1
	quorate_name "$unit"
	# An existing fence may be under the name of an alias.
	for name in "$unit" "$quorate_name"; do
		systemd_delete_drop_in "/etc/systemd/system/$name.d/quorate-fence.conf" || exit
	done
	systemd_forget_drop_in "$unit" quorate-fence.conf
)

# SECONDS COMMAND…: replaces this shell with one of the service's own tools, wherever those are installed. Root runs it only
# if nobody else can replace it.
sv_exec() {
	quorate_exec_tool "$@"
}
