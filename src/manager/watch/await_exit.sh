# shellcheck shell=sh
# Waits on a node for the exit of a member's process. The caller reads the first line that the job prints.

# UNIT PROCESS DIR SECONDS: prints `exited` from a background job, unless SECONDS pass first. Fails if nothing runs. A restart by an
# operator or by the supervisor gets 10 s to finish; a unit that has failed is reported at once.
await_exit() {
	await_pid=$(quorate_pids "$2" "$1" "$3" | head -n 1)
	[ -n "$await_pid" ] || return 1
	{
		# tail tests the process without starting another one, and exits when its reader has gone.
		timeout "$4" tail --pid="$await_pid" -s 0.2 -f /dev/null || exit
		await_left=20
		# Right after the exit, `active` may still be the old state.
		while [ $((await_left -= 1)) -ge 0 ] && [ "$(sv_state "$1")" != failed ]; do
			sleep 0.1
			case $(sv_state "$1") in failed | active) break ;; esac
			sleep 0.4
		done
		echo exited
	} &
}
