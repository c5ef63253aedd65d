# Replaces those functions of systemd that differ if the unit runs a container. Each original stays available with the prefix `plain_`.
#
# The container's process is no child of the unit: it survives a killed client. So stops, fences and the search for processes also
# ask the container runtime.

# UNIT: succeeds if UNIT is the service's own unit, and runs a container. The container_* variables then describe that container.
# Reads: container_unit (from src/supervisors/container/mod.ts); unit (from the caller).
container_is() {
	[ "$1" = "${container_unit:-$unit}" ] && container_read "$1"
}

# Reads: dir (from the caller); quorate_log_dir (from src/node/shell.ts).
sv_check() {
	# The folder of the answers, where container_tools reports that it has stopped waiting.
	container_answers=$PWD
	plain_sv_check "$1"
	ask container 0 container_obstacle "$1" "$dir" ${quorate_log_dir:+"$quorate_log_dir"}
	container_is "$1" || return 0
	container_as_service <unit.out >.unit && mv -- .unit unit.out
	# The main process is the runtime's client, whose flags are not the service's.
	main=''
}

sv_show() (
	shown=$(plain_sv_show "$@") || exit
	case " $* " in *" ExecStart "*) ! container_is "$2" || shown=$(printf '%s\n' "$shown" | container_as_service) ;; esac
	printf '%s\n' "$shown"
)

# Reads: unit (from the caller).
quorate_unit_show() {
	plain_quorate_unit_show || return
	! container_is "$unit" || trial_shown=$(printf '%s\n' "$trial_shown" | container_as_service)
}

quorate_pids() (
	pids=$(plain_quorate_pids "$@") code=$?
	# The service is in the container, so a shell of the host is only the script that starts it.
	[ -z "$pids" ] || ! quorate_is_shell "${pids%%[!0-9]*}" || pids=''
	if [ -z "$pids" ] && quorate_processes "$1" | grep -q ' container '; then
		pids=$(container_mounting "$1" "$(readlink -m -- "$3")")
		# The container may hold a directory that was deleted since.
		[ -n "$pids" ] || ! container_is "$2" || container_daemon_stopped || pids=$(container_pid 2>/dev/null) || code=3
	fi
	[ -z "$pids" ] || printf '%s\n' "$pids"
	exit "$code"
)

# UNIT SECONDS: stops the unit, and then removes its container.
sv_stop() {
	plain_sv_stop "$@" || return
	if container_is "$1"; then container_remove 20; fi
}

# UNIT: kills the unit and its container.
sv_kill() {
	plain_sv_kill "$1"
	if container_is "$1"; then container_remove 0; fi
}

# UNIT: restarts the unit. A container that has outlived its unit would keep the new one from starting, so it is stopped first.
sv_restart() {
	if quorate_is_first_call && [ "$(sv_state "$1")" != active ]; then
		sv_stop "$1" 60 || return
	fi
	plain_sv_restart "$1"
}

# UNIT: clears the unit's failed state. Every start begins with this, so it also removes an exited container, which still holds the name.
sv_reset() {
	case $(sv_state "$1") in
	inactive | failed)
		if container_is "$1" && container_has_exited; then container_remove 0; fi
		;;
	esac
	plain_sv_reset "$1"
}

# Succeeds if the runtime answers, and reports no process for the container.
container_has_exited() {
	! container_daemon_stopped && [ -z "$(container_pid 2>/dev/null || echo unknown)" ]
}

# UNIT: fails if the runtime would restart the container automatically, and cannot remove it now.
# Reads: container_restart, container_runtime (from container_read).
sv_can_fence() {
	if container_is "$1" && [ -n "$container_restart" ]; then
		if container_daemon_stopped || ! container_pid >/dev/null; then
			quorate_fail "$container_runtime does not answer, and would restart the container later (--restart=$container_restart): start it"
			return
		fi
	fi
	plain_sv_can_fence "$1"
}

# Reads: quorate_log_dir (from src/node/shell.ts).
quorate_can_return() {
	node=$1 unit=$2
	if container_is "$2" && container_said=$(container_volatile "$4" ${quorate_log_dir:+"$quorate_log_dir"}); then
		quorate_stays "$(echo "$container_said" | head -n 1)" "$(echo "$container_said" | tail -n 1)"
	else
		plain_quorate_can_return "$@"
	fi
}

# Reads: container_image (from container_read); unit (from the caller).
sv_can_start() {
	plain_sv_can_start "$@" || return
	! container_is "$unit" || container_image_id >/dev/null || quorate_stays "it no longer has the image $container_image" "pull or load the image"
}

# Reads: container_unit (from src/supervisors/container/mod.ts); unit (from the caller).
sv_exec() {
	container_tools "${container_unit:-$unit}" 2 && plain_sv_exec "$@"
}

# A copy of the unit would start a container outside the private network, with the member's name and data. See container_preflight.
quorate_can_try() {
	trial_why="it runs in a container"
	return 1
}

# UNIT DIR: creates the data directory. A new, empty one is given to the user of the container.
quorate_data_dir() {
	owned_unit=$1 owned_dir=$2
	plain_quorate_data_dir "$@" || return
	if [ -O "$owned_dir" ] && quorate_is_bare "$owned_dir" && container_is "$owned_unit"; then
		container_uid=$(container_owner) || return
		if [ -n "$container_uid" ]; then (quorate_enter "$owned_dir" && chown -- "$container_uid" .); fi
	fi
}

# The unit's user only runs the runtime's client, and cannot read the copy of the image.
quorate_unit_user() {
	quorate_become='' quorate_uid=0 quorate_gid=0
	return 1
}

# The process in a container has another user than its unit.
quorate_runs_as_unit_user() {
	false
}

# FILE KEY=VALUE…: writes settings, with each path translated into the one that the container sees.
# Reads: container_of (from container_read); container_unit (from src/supervisors/container/mod.ts); unit (from the caller).
quorate_set_keys() (
	file=$1
	shift
	if ! container_read "${container_unit:-$unit}"; then
		quorate_fail "$(container_obstacle "${container_unit:-$unit}" | head -n 1)"
		exit
	fi
	# Each turn takes one pair from the front of the arguments, and appends its translation.
	for pair; do
		shift
		path=${pair#*=}
		case $pair in
		*_FILE=/* | *_DIR=/* | *Dir=/* | *.location=/*)
			if [ -e "$path" ] && ! container_sees "$path"; then
				quorate_fail "$container_of does not mount $path into its container"
				exit
			fi
			;;
		esac
		case $pair in *=/*) pair=$(printf '%s\n' "$pair" | container_paths inside) ;; esac
		set -- "$@" "$pair"
	done
	plain_quorate_set_keys "$file" "$@"
)

# The runtimes read an environment file literally, so quotes would be part of the value.
quorate_value() {
	plain_quorate_value "$1" && quorate_written=$1
}
