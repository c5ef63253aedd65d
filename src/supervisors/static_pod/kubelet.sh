# Finds the process of a static pod, waits for the kubelet to start or stop it, and reads its log.
# shellcheck shell=sh disable=SC2034,SC2154 # pod_settings (mod.ts) and the callers share variables with these functions.

# Prints the live processes of the pod. Other pods may use the same path in their own containers. If the data directory was
# deleted, the pod is recognised by its id, which has no dashes only for a static pod.
# Reads: pod_argument, pod_data, pod_name (from src/supervisors/static_pod/mod.ts).
pod_pids() (
	pod_settings
	for p in /proc/[0-9]*; do
		read -r name <"$p/comm" && [ "$name" = "$pod_name" ] && read -r stat <"$p/stat" || continue
		case ${stat##*) } in Z* | X*) continue ;; esac
		quorate_process_has_word "${p##*/}" "$pod_argument" || continue
		# shellcheck disable=SC3013 # dash, bash and BusyBox have -ef and -nt.
		[ "$p/root$pod_data" -ef "$pod_data" ] || grep -qE "/pods/[0-9a-f]{32}/containers/$pod_name/" "$p/mountinfo" || continue
		printf '%s\n' "${p#/proc/}"
	done 2>/dev/null
)

# Sets pod_pid (0 for none) and pod_state. `activating`: no process runs, and the kubelet may start one at any time.
# Reads: pod_live (from src/supervisors/static_pod/mod.ts).
pod_read_state() {
	pod_settings
	pod_pid=$(pod_pids) pod_state=active
	pod_pid=${pod_pid%%[!0-9]*}
	[ -z "$pod_pid" ] || return 0
	pod_pid=0 pod_state=activating
	[ -e "$pod_live" ] || [ -n "$(pod_strays)" ] || pod_state=inactive
}

# NAME…: a process has one of these names.
pod_has_process() {
	for pod_proc in /proc/[0-9]*; do
		read -r pod_comm <"$pod_proc/comm" || continue
		case " $* " in *" $pod_comm "*) return 0 ;; esac
	done 2>/dev/null
	return 1
}

# A pod keeps running without these two, but nothing starts or stops it.
pod_has_kubelet() {
	pod_has_process kubelet && pod_has_process containerd crio dockerd
}

# Call it before a running pod is stopped for a restart.
pod_can_start() {
	pod_find_manifest && pod_has_no_strays || return
	pod_has_kubelet || quorate_fail "the kubelet or its container runtime does not run: start them"
}

# SIGNAL: sends it to each process of the pod. A process may have exited meanwhile.
pod_signal() {
	for pod_one in $(pod_pids); do kill -s "$1" "$pod_one" 2>/dev/null; done
	return 0
}

# The kubelet deletes the folder of a pod once it has stopped all its containers, and starts none of them after that.
# Reads: pod_name (from src/supervisors/static_pod/mod.ts).
pod_is_known() {
	for pod_folder in /var/lib/kubelet/pods/*/containers/"$pod_name"; do
		case ${pod_folder#/var/lib/kubelet/pods/} in *-*/*/*) ;; *) [ ! -d "$pod_folder" ] || return 0 ;; esac
	done
	return 1
}

# PATH SECONDS: moves the manifest from the kubelet's folder to PATH, and waits until the pod is gone. The kubelet gets 5 s to stop
# the process. It does nothing while it is down, or if it has not reached an API server since its own start.
# Reads: pod_live (from src/supervisors/static_pod/mod.ts).
pod_stop() {
	pod_stop_path=$1 pod_stop_seconds=$2
	pod_settings
	pod_has_no_strays || return
	# All times below are counted in polls, of which there are four in a second.
	pod_term_after=0 pod_kill_after=$((pod_stop_seconds * 3)) pod_fail_after=$((pod_stop_seconds * 4))
	if pod_has_kubelet; then pod_term_after=20; fi
	# A container may be about to start, so the pod must be quiet (without a process) for some time. That wait ends early when the
	# kubelet deletes the pod's folder. If there is no such folder yet, its absence proves nothing, and a minimum applies.
	pod_min_quiet=0 pod_max_quiet=$((pod_term_after * 2))
	if [ -e "$pod_live" ]; then
		if ! pod_is_known; then pod_min_quiet=$((pod_term_after / 2)); fi
		pod_move "$pod_stop_path" || return
	fi

	pod_polls=0 pod_quiet=0
	while :; do
		if [ -n "$(pod_pids)" ]; then
			if [ "$pod_polls" -ge "$pod_fail_after" ]; then
				quorate_fail "the process of the pod does not exit"
				return
			fi
			if [ "$pod_polls" -ge "$pod_term_after" ]; then pod_signal TERM; fi
			if [ "$pod_polls" -ge "$pod_kill_after" ]; then pod_signal KILL; fi
			pod_quiet=0
		elif [ "$pod_quiet" -ge "$pod_max_quiet" ]; then
			return 0
		elif [ "$pod_quiet" -ge "$pod_min_quiet" ] && ! pod_is_known; then
			return 0
		fi
		pod_polls=$((pod_polls + 1)) pod_quiet=$((pod_quiet + 1))
		sleep 0.25
	done
}

# Waits until one process has run for a second; returns as sv_start does. The playbook then waits until the member serves.
# Reads: pod_live (from src/supervisors/static_pod/mod.ts); pod_log (from pod_find_log).
# Reads: pod_pid, pod_state (from pod_read_state); quorate_patience, quorate_waited (from src/engine/steps/step_context.ts).
pod_await_start() {
	pod_polls=0 pod_first='' pod_lived=0 pod_most=$((${quorate_patience:-120} < 120 ? ${quorate_patience:-120} : 120))
	while :; do
		pod_logged=''
		# Only a log that is newer than the manifest proves a start. The kubelet deletes the former container's log at about this
		# time, and in dash no file is newer than a missing one.
		# shellcheck disable=SC3013
		if pod_find_log && [ "$pod_log" -nt "$pod_live" ]; then pod_logged=yes; fi
		pod_read_state
		if [ "$pod_state" = active ] && [ "$pod_pid" = "${pod_first:=$pod_pid}" ]; then
			[ $((pod_lived += 1)) -le 4 ] || return 0
		elif [ -n "$pod_first$pod_logged" ] || [ "$pod_state" = inactive ]; then
			sv_logs pod
			quorate_fail "the container has exited"
			return
		elif [ $((${quorate_waited:-0} + pod_polls / 4)) -ge "$pod_most" ]; then
			timeout 10 journalctl -q -n 5 --no-pager -o cat -u kubelet 2>/dev/null | cut -c 1-400 >&2
			quorate_fail "the kubelet has not started the pod in $pod_most s: fix what it logs above, then run \`systemctl restart kubelet\`"
			return
		elif [ -n "${quorate_waited-}" ] && [ "$pod_polls" -ge 40 ]; then
			quorate_fail "the kubelet has not started the pod yet"
			return 75
		fi
		pod_polls=$((pod_polls + 1))
		sleep 0.25
	done
}

# Sets pod_log to the newest log of the container. The service must log its arguments when it starts.
# Reads: pod_argument, pod_name (from src/supervisors/static_pod/mod.ts).
pod_find_log() {
	pod_settings
	pod_log=''
	for pod_one in /var/log/pods/*_"$pod_name"-*/"$pod_name"/*.log; do
		# shellcheck disable=SC3013
		[ -s "$pod_one" ] && { [ ! -e "$pod_log" ] || [ "$pod_one" -nt "$pod_log" ]; } || continue
		! head -c 65536 -- "$pod_one" | grep -qF -e "\"$pod_argument\"" || pod_log=$pod_one
	done
	[ -n "$pod_log" ]
}

# Prints the end of that log, without the runtime's prefixes and without stack traces.
# Reads: pod_log (from pod_find_log).
pod_print_log() {
	tail -n 500 -- "$pod_log" | sed -E -e 's/^[^ ]+ std(out|err) [FP] //' -e '/^goroutine [0-9].*\[/,$d' | tail -n 60 | cut -c 1-2000
}

# The same for the node check. A log from before the last change of the data says nothing about the data that is there now.
# Reads: pod_data (from src/supervisors/static_pod/mod.ts); pod_log (from pod_find_log).
pod_last_log() {
	pod_find_log || return
	pod_time=$(stat -c %Y -- "$pod_log") || return
	for pod_changed in $(quorate_change_times "$pod_data"); do
		[ "$pod_changed" -le $((pod_time + 2)) ] || return
	done
	pod_print_log
}

# Prints the kubelet's last reason for not starting the container, such as ErrImagePull. An error from before the last change of the
# manifest, or before the container's last log entry, is outdated.
# Reads: pod_live, pod_name (from src/supervisors/static_pod/mod.ts); pod_log (from pod_find_log).
pod_start_error() {
	pod_find_log
	pod_since=$(stat -c %Z -- "$pod_live" ${pod_log:+"$pod_log"} | sort -n | tail -n 1)
	timeout 2 journalctl -q -n 3000 --since "@$pod_since" --no-pager -o cat -u kubelet | grep -F "pod=\"kube-system/$pod_name-" |
		sed -nE 's/.*"Error syncing pod[^:]* with ([A-Za-z]+): .*/\1/p' | tail -n 1
}
