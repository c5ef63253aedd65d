# Starts a unit and waits until it is ready. A member may load its data for much longer than its unit's TimeoutStartSec= allows, so
# a temporary drop-in extends that timeout for the one start.
#
# The manager sets two variables. $quorate_patience is policy.joinTimeout in seconds. $quorate_waited is how long it has waited for
# this start so far. In an operator's shell, both are unset.

# VERB UNIT: runs `systemctl start` or `systemctl restart`, and waits for the result. Only systemd aborts a start.
# Returns 0 if the unit is active, and 1 if the start has failed. In a run it returns 75 after about two seconds if the unit is
# still starting, and the manager then calls it again. In an operator's shell it keeps waiting.
# Reads: quorate_patience, quorate_waited (from src/engine/steps/step_context.ts).
# Reads: quorate_result, quorate_state (from quorate_goes_on).
quorate_up() {
	up_verb=$1 up_unit=$2
	# quorate_limit reads the number of polls. quorate_goes_on sets the invocation id.
	quorate_tries=0 quorate_id=''
	if quorate_is_first_call; then
		quorate_forgets_fence "$up_unit" || return
		sv_reset "$up_unit"
		if systemd_start_briefly "$up_verb" "$up_unit"; then
			quorate_limit "$up_unit"
			return 0
		fi
	fi

	# A poll takes half a second. A call polls four times, or less often if the patience ends sooner.
	up_poll_limit=$((2 * (${quorate_patience:-1800} - ${quorate_waited:-0})))
	if [ "$up_poll_limit" -lt 0 ] || [ "$up_poll_limit" -gt 4 ]; then up_poll_limit=4; fi
	while quorate_goes_on "$up_unit"; do
		if [ "$quorate_tries" -eq 0 ]; then quorate_limit "$up_unit" "${quorate_patience:-1800}"; fi
		quorate_tries=$((quorate_tries + 1))
		if [ -n "${quorate_waited-}" ] && [ "$quorate_tries" -gt "$up_poll_limit" ]; then
			quorate_fail "$up_unit is still starting"
			return 75
		fi
		quorate_await_up
	done

	quorate_limit "$up_unit"
	if [ "$quorate_state" = active ]; then return 0; fi
	if [ "$quorate_result" = timeout ]; then quorate_fail "$up_unit took longer to start than policy.joinTimeout allows"; fi
	sv_logs "$up_unit" "$quorate_id"
	return 1
}

# VERB UNIT: begins the start, and succeeds if the unit is ready within three seconds. Otherwise the start may still be in progress.
systemd_start_briefly() {
	brief_verb=$1 brief_unit=$2
	timeout 3 systemctl "$brief_verb" -- "$brief_unit" && return
	brief_status=$?
	# While the unit waits for RestartSec=, a start is only queued, and `timeout` exits with 124. A restart skips that wait. It is
	# safe, because no process runs.
	case "$brief_status $(sv_value "$brief_unit" SubState)" in
	'124 auto-restart'*) timeout 3 systemctl restart -- "$brief_unit" ;;
	*) return 1 ;;
	esac
}

# Pauses for half a second. It returns earlier if the drop-in of quorate_limit disappears: the unit deletes it when it is ready.
# Reads: quorate_drop (from quorate_limit).
quorate_await_up() {
	if [ ! -e "${quorate_drop-}" ]; then
		sleep 0.5
		return
	fi
	for _ in 1 2 3 4; do
		sleep 0.125 || break
		[ -e "$quorate_drop" ] || break
	done
}

# UNIT: succeeds while the unit's start is in progress, or while systemd does not answer.
# Sets quorate_state and quorate_result to the unit's ActiveState and Result, and quorate_id to the invocation id of the start.
quorate_goes_on() {
	quorate_state='' quorate_result='' progress_job='' progress_invocation='' progress_was_restarted=''
	while IFS='=' read -r progress_key progress_value; do
		case $progress_key=$progress_value in
		ActiveState=*) quorate_state=$progress_value ;;
		Result=*) quorate_result=$progress_value ;;
		Job=*) progress_job=$progress_value ;;
		InvocationID=*) progress_invocation=$progress_value ;;
		NRestarts=[1-9]* | SubState=auto-restart*) progress_was_restarted=yes ;;
		esac
	done <<-END
		$(timeout 10 systemctl show -p ActiveState -p SubState -p Result -p Job -p NRestarts -p InvocationID -- "$1")
	END

	# In other states, such as while a restart stops the unit, the invocation is still the previous one.
	case $quorate_state in activating | failed) quorate_id=${quorate_id:-$progress_invocation} ;; esac
	# If systemd has restarted the unit, or is about to, this start has failed.
	if [ -n "$progress_was_restarted" ]; then return 1; fi
	# A queued job means that the start has not begun yet.
	if [ -n "$progress_job" ]; then return 0; fi
	case $quorate_state in active | inactive | failed) return 1 ;; esac
}

# UNIT [SECONDS]: gives the current start SECONDS more. Without SECONDS, it restores the unit's own timeout.
# Sets quorate_drop to the path of the temporary drop-in.
# Reads: quorate_tries (from quorate_up).
quorate_limit() {
	limit_unit=$1
	quorate_drop=/run/systemd/system/$limit_unit.d/zz-quorate-start.conf
	if [ $# -ne 1 ]; then
		systemd_extend_start "$limit_unit" "$2" "$quorate_drop"
		return
	fi
	# A unit that is ready has deleted the drop-in itself, but the longer timeout applies until a reload. So every start that was
	# polled needs one.
	if [ -e "$quorate_drop" ] || [ "$quorate_tries" -gt 0 ] || ! quorate_is_first_call; then
		rm -f -- "$quorate_drop"
		systemd_reload
	fi
}

# UNIT SECONDS DROP_IN: writes the drop-in that gives the current start SECONDS more, and lets systemd load it.
systemd_extend_start() (
	unit=$1 extra_seconds=$2 drop_in=$3
	own_timeout=infinity changed_at_usec=0 invocation='' needs_reload='' state=''
	while IFS='=' read -r key value; do
		case $key in
		TimeoutStartUSec) own_timeout=$value ;;
		StateChangeTimestampMonotonic) changed_at_usec=$value ;;
		InvocationID) invocation=$value ;;
		NeedDaemonReload) needs_reload=$value ;;
		ActiveState) state=$value ;;
		esac
	done <<-END
		$(timeout 10 systemctl show -p TimeoutStartUSec -p StateChangeTimestampMonotonic -p InvocationID -p NeedDaemonReload -p ActiveState -- "$unit")
	END
	own_seconds=$(quorate_seconds "$own_timeout")
	# A unit without a timeout needs no extension.
	[ "$own_seconds" -gt 0 ] || exit 0

	# The drop-in names the invocation, so that each start is extended only once.
	if grep -qsxF "# $invocation" "$drop_in"; then
		if [ "$needs_reload" != no ]; then systemd_reload; fi
		exit
	fi

	# systemd counts the timeout from the unit's last change of state, so the elapsed time is added.
	elapsed=0
	if [ "$state" = activating ]; then
		read -r uptime _ </proc/uptime
		elapsed=$((${uptime%%.*} - ${changed_at_usec:-0} / 1000000))
	fi
	new_timeout=$((elapsed + extra_seconds + 1))
	if [ "$new_timeout" -lt "$own_seconds" ]; then new_timeout=$own_seconds; fi
	# In a container, /proc/uptime may differ from systemd's clock. The elapsed time is then unknown.
	if [ "$elapsed" -lt 0 ]; then new_timeout=infinity; fi

	mkdir -p -- "${drop_in%/*}" || exit
	printf '%s\n' "# $invocation" '[Service]' "TimeoutStartSec=$new_timeout" \
		"ExecStartPost=-+/bin/rm -f $(quorate_unit_word "$drop_in")" >"$drop_in" || exit
	systemd_reload
)

# SPAN: converts a time as systemd shows it, such as `1h 30min`, to seconds, rounded up. It prints 0 for `infinity`, and for a
# time that it does not understand.
quorate_seconds() (
	total=0
	for part in $1; do
		number=${part%%[!0-9]*}
		case $part in
		[0-9]*us | [0-9]*ms) total=$((total + 1)) ;;
		[0-9]*min) total=$((total + number * 60)) ;;
		[0-9]*h) total=$((total + number * 3600)) ;;
		[0-9]*d) total=$((total + number * 86400)) ;;
		[0-9].*s | [0-9][0-9].*s) total=$((total + number + 1)) ;;
		[0-9]*s) total=$((total + number)) ;;
		*)
			total=0
			break
			;;
		esac
	done
	echo "$total"
)
