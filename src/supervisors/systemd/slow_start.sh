# Waits for a start, and extends the time that systemd allows for it.

# VERB UNIT: starts or restarts it, and waits until it is ready. Only systemd aborts the start, after $quorate_patience seconds.
# In a run, this returns 75 after a while, and is called again with $quorate_waited. In an operator's shell it keeps waiting.
# Reads: quorate_patience, quorate_waited (from src/engine/steps/step_context.ts).
# Reads: quorate_result, quorate_state (from quorate_goes_on).
quorate_up() {
	quorate_tries=0 quorate_id=''
	[ "${quorate_waited:-0}" -gt 0 ] || {
		quorate_forgets_fence "$2" || return
		sv_reset "$2"
		timeout 3 systemctl "$1" -- "$2" && { quorate_limit "$2"; return 0; }
		# While the unit waits for RestartSec, a start is only queued and times out (124). A restart skips that wait, and is safe,
		# because no process runs.
		case $?$(sv_value "$2" SubState) in
		124auto-restart*) timeout 3 systemctl restart -- "$2" && { quorate_limit "$2"; return 0; } ;;
		esac
	}
	# A run checks the other members every two seconds, and hears of the start at the end of $quorate_patience.
	quorate_most=$((2 * (${quorate_patience:-1800} - ${quorate_waited:-0})))
	[ "$quorate_most" -ge 0 ] && [ "$quorate_most" -lt 4 ] || quorate_most=4
	while quorate_goes_on "$2"; do
		[ "$quorate_tries" -gt 0 ] || quorate_limit "$2" "${quorate_patience:-1800}"
		quorate_tries=$((quorate_tries + 1))
		[ -z "${quorate_waited-}" ] || [ "$quorate_tries" -le "$quorate_most" ] || { quorate_fail "$2 is still starting"; return 75; }
		quorate_await_up
	done
	quorate_limit "$2"
	[ "$quorate_state" != active ] || return 0
	[ "$quorate_result" != timeout ] || quorate_fail "$2 took longer to start than policy.joinTimeout allows"
	sv_logs "$2" "$quorate_id"
	return 1
}

# Pauses for half a second, or until the unit is up: it then deletes the drop-in of quorate_limit.
# Reads: quorate_drop (from quorate_limit).
quorate_await_up() {
	[ -e "${quorate_drop-}" ] || { sleep 0.5; return; }
	for _ in 1 2 3 4; do sleep 0.125 && [ -e "$quorate_drop" ] || break; done
}

# UNIT: succeeds while its start is in progress, or systemd does not answer. Sets quorate_state, quorate_result, and quorate_id,
# the invocation id of that start. If systemd has restarted the unit since, the start has failed.
quorate_goes_on() {
	quorate_state='' quorate_result='' quorate_job='' quorate_again='' quorate_new=''
	while IFS='=' read -r quorate_key quorate_value; do
		case $quorate_key=$quorate_value in
		ActiveState=*) quorate_state=$quorate_value ;;
		Result=*) quorate_result=$quorate_value ;;
		Job=*) quorate_job=$quorate_value ;;
		InvocationID=*) quorate_new=$quorate_value ;;
		NRestarts=[1-9]* | SubState=auto-restart*) quorate_again=yes ;;
		esac
	done <<-END
		$(timeout 10 systemctl show -p ActiveState -p SubState -p Result -p Job -p NRestarts -p InvocationID -- "$1")
	END
	# While a restart stops the unit, the invocation is still the former one.
	case $quorate_state in activating | failed) quorate_id=${quorate_id:-$quorate_new} ;; esac
	[ -z "$quorate_again" ] || return 1
	case $quorate_state$quorate_job in active | inactive | failed) return 1 ;; esac
}

# UNIT [SECONDS]: gives the current start SECONDS more, through a temporary drop-in. It never shortens the unit's own timeout.
# systemd counts from the last change of state, so the elapsed time is added. The drop-in names the invocation id, so that each
# start is extended only once. Without SECONDS, this removes the drop-in.
# Reads: quorate_tries (from quorate_up); quorate_waited (from src/engine/steps/step_context.ts).
quorate_limit() {
	quorate_drop=/run/systemd/system/$1.d/zz-quorate-start.conf
	if [ $# -eq 1 ]; then
		# Once the service is up the file is gone, and its limit holds until systemd reads the unit again.
		[ -e "$quorate_drop" ] || [ "$quorate_tries" -gt 0 ] || [ "${quorate_waited:-0}" -gt 0 ] || return 0
		rm -f -- "$quorate_drop"
		systemd_reload
		return
	fi
	quorate_own=infinity quorate_since=0 quorate_begun='' quorate_old='' quorate_age=0
	while IFS='=' read -r quorate_key quorate_value; do
		case $quorate_key in
		TimeoutStartUSec) quorate_own=$quorate_value ;;
		StateChangeTimestampMonotonic) quorate_since=$quorate_value ;;
		InvocationID) quorate_begun=$quorate_value ;;
		NeedDaemonReload) quorate_old=$quorate_value ;;
		ActiveState) [ "$quorate_value" != activating ] || quorate_age=yes ;;
		esac
	done <<-END
		$(timeout 10 systemctl show -p TimeoutStartUSec -p StateChangeTimestampMonotonic -p InvocationID -p NeedDaemonReload -p ActiveState -- "$1")
	END
	quorate_own=$(quorate_seconds "$quorate_own")
	[ "$quorate_own" -gt 0 ] || return 0
	if ! grep -qsxF "# $quorate_begun" "$quorate_drop"; then
		if [ "$quorate_age" = yes ]; then
			read -r quorate_age quorate_value </proc/uptime
			quorate_age=$((${quorate_age%%.*} - ${quorate_since:-0} / 1000000))
		fi
		quorate_value=$((quorate_age + $2 + 1))
		[ "$quorate_value" -gt "$quorate_own" ] || quorate_value=$quorate_own
		# A container may count its uptime otherwise than systemd does: then how long it has taken is not known.
		[ "$quorate_age" -ge 0 ] || quorate_value=infinity
		mkdir -p -- "${quorate_drop%/*}" &&
			printf '%s\n' "# $quorate_begun" '[Service]' "TimeoutStartSec=$quorate_value" \
				"ExecStartPost=-+/bin/rm -f $(quorate_unit_word "$quorate_drop")" >"$quorate_drop" || return
	elif [ "$quorate_old" = no ]; then
		return 0
	fi
	systemd_reload
}

# SPAN: prints the seconds of a time as systemd shows it (`1h 30min`), rounded up; 0 for one without end, or that is not understood.
quorate_seconds() (
	sum=0
	for part in $1; do
		number=${part%%[!0-9]*}
		case $part in
		[0-9]*us | [0-9]*ms) number=1 unit=1 ;;
		[0-9]*min) unit=60 ;;
		[0-9]*h) unit=3600 ;;
		[0-9]*d) unit=86400 ;;
		[0-9].*s | [0-9][0-9].*s) number=$((number + 1)) unit=1 ;;
		[0-9]*s) unit=1 ;;
		*) echo 0 && return ;;
		esac
		sum=$((sum + number * unit))
	done
	echo "$sum"
)
