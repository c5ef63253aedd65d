# The functions that every supervisor defines, for a static pod. ../systemd/primitives.sh and queries.sh specify them.
#
# The pod's manifest is in one of three places: $pod_live (the kubelet runs it), $pod_stopped, or $pod_disabled. Starting and
# stopping mean moving it (manifest.sh). Units named quorate-* are not pods: they are the temporary instances of recoveries and
# backups, which systemd runs on these hosts too.
# shellcheck shell=sh disable=SC2034,SC2154 # pod_settings (mod.ts) and the node check share variables with these functions.

# Reads: pod_pid, pod_state (from pod_read_state).
sv_check() {
	ask unit 0 sv_show 0 "$1"
	main=${pod_pid#0} cgroup=''
	ask manifest 0 pod_manifest
	ask strays 0 pod_strays
	ask kubelet 0 pod_has_kubelet
	ask kubeadm 0 pod_has_process kubeadm
	[ "$pod_state" != activating ] || ask last-log 0 pod_last_log
	[ "$pod_state" != activating ] || ask start-error 0 pod_start_error
	ask fence 0 sv_fenced "$1"
}

# Prints the pod's state as the properties of a systemd unit. A missing manifest counts as disabled: an operator has moved it away.
# Reads: pod_live, pod_stopped (from src/supervisors/static_pod/mod.ts); pod_pid, pod_state (from pod_read_state).
sv_show() {
	pod_read_state
	pod_boot=disabled
	[ ! -e "$pod_live" ] && [ ! -e "$pod_stopped" ] || pod_boot=enabled
	printf '%s\n' "Id=$2" LoadState=loaded "ActiveState=$pod_state" "UnitFileState=$pod_boot" "MainPID=$pod_pid" User=root ControlGroup=
}

sv_value() {
	case $1 in
	quorate-*) timeout 10 systemctl show -p "$2" --value -- "$1" ;;
	*) sv_show 0 "$1" | sed -n "s/^$2=//p" ;;
	esac
}

# Reads: pod_state (from pod_read_state).
sv_state() {
	pod_read_state
	echo "$pod_state"
}

# UNIT: starts the pod, and waits for it. $quorate_waited is above 0 if an earlier call has already begun this start.
# Reads: quorate_waited (from src/engine/steps/step_context.ts).
sv_start() {
	if ! [ "${quorate_waited:-0}" -gt 0 ]; then
		sv_launch "$1" || return
	fi
	pod_await_start
}

# UNIT: stops the pod, and then starts it as sv_start does. A pod that could not start again is not stopped.
# Reads: quorate_waited (from src/engine/steps/step_context.ts).
sv_restart() {
	if ! [ "${quorate_waited:-0}" -gt 0 ]; then
		pod_can_start || return
		sv_stop "$1" 30 || return
	fi
	sv_start "$1"
}

# UNIT [SECONDS]: begins a start, unless the pod runs. With SECONDS, it also waits, but ignores the result.
# Reads: pod_live (from src/supervisors/static_pod/mod.ts); pod_state (from pod_read_state).
sv_launch() {
	launch_unit=$1
	if sv_fenced "$launch_unit"; then
		quorate_fail "the pod is fenced"
		return
	fi
	pod_read_state
	if [ "$pod_state" != active ] || [ ! -e "$pod_live" ]; then
		pod_can_start || return
		# Stopping a pod that has failed ends the kubelet's back-off.
		sv_stop "$launch_unit" 30 || return
		pod_move "$pod_live" || return
	fi
	if [ $# -ge 2 ]; then pod_await_start || :; fi
}

# Does nothing: the probes in the manifest decide how long a start may take.
sv_extend() {
	:
}

# UNIT SECONDS: stops the pod or a temporary instance, and waits at most SECONDS.
# Reads: pod_stopped (from src/supervisors/static_pod/mod.ts).
sv_stop() {
	stop_unit=$1 stop_seconds=$2
	case $stop_unit in
	quorate-*) timeout "$stop_seconds" systemctl stop -- "$stop_unit" ;;
	*) pod_settings && pod_stop "$pod_stopped" "$stop_seconds" ;;
	esac
}

sv_kill() {
	pod_signal KILL
}

sv_reset() {
	:
}

# enable|disable|check UNIT: sets or tests whether the pod may start. A manifest in the kubelet's folder starts both now and at
# boot. So `enable` only allows Quorate to start a stopped pod, and `disable` also stops a running one.
# Reads: pod_disabled, pod_live, pod_stopped (from src/supervisors/static_pod/mod.ts).
sv_boot() {
	at_boot_verb=$1 at_boot_unit=$2
	pod_settings
	case $at_boot_verb in
	check) [ -e "$pod_live" ] || [ -e "$pod_stopped" ] ;;
	enable) sv_boot check "$at_boot_unit" || pod_move "$pod_stopped" ;;
	disable)
		pod_stop "$pod_disabled" 30 || return
		if [ -e "$pod_stopped" ]; then pod_move "$pod_disabled"; fi
		;;
	esac
}

sv_fence() {
	sv_boot disable "$1"
}

# UNIT: succeeds if the pod is fenced: it has the mark that the caller of sv_fence writes, it is disabled, and the kubelet's folder
# has no other manifest for it. So a manifest that kubeadm writes later ends the fence.
# Reads: pod_marks (from src/supervisors/static_pod/mod.ts).
sv_fenced() {
	pod_settings
	[ -e "$pod_marks/fenced" ] && ! sv_boot check "$1" && [ -z "$(pod_strays)" ]
}

# Does nothing: the caller deletes the mark, and the pod stays disabled.
sv_unfence() {
	:
}

sv_dependents() {
	:
}

# Reads: pod_live (from src/supervisors/static_pod/mod.ts).
sv_logs() {
	case $1 in
	quorate-*) timeout 10 journalctl -q -n 8 --no-pager -o cat -u "$1" ;;
	*) pod_find_log && pod_print_log | tail -n 8 | quorate_hide_secrets "$pod_live" ;;
	esac
}

# SECONDS TOOL ARGUMENT…: runs a tool that was copied out of the pod's image (programs.sh). If that copy cannot be updated, it uses
# an older copy or the host's own tool.
# Reads: pod_why (from pod_check_tools).
sv_exec() {
	pod_check_tools || quorate_find_tool "$2" || { quorate_fail "$pod_why"; return; }
	quorate_exec_tool "$@"
}

sv_can_start() {
	pod_why=$(pod_can_start 2>&1) || quorate_stays "$pod_why" "correct that"
}

sv_recent_log() {
	sv_logs "$1"
}

# Prints the errors that the kubelet has lately logged about the pod or its manifest, without klog's prefix. Optional, and only for a
# supervisor that writes to no journal of the service.
# Reads: pod_live, pod_name (from src/supervisors/static_pod/mod.ts).
sv_errors() {
	pod_settings
	if ! pod_has_kubelet; then
		timeout 2 journalctl -q -n 20 --no-pager -o cat -u kubelet | grep -E '^[EF][0-9]{4} ' | tail -n 1
	else
		timeout 2 journalctl -q -n 3000 --since -10min --no-pager -o cat -u kubelet | grep -E '^E[0-9]{4} ' |
			grep -F -e "pod=\"kube-system/$pod_name-" -e "$pod_live" | grep -v -e CrashLoopBackOff -e 'mirror pod' | tail -n 40
	fi | sed -E 's/^[^]]*\] //' | cut -c 1-2000
}
