# shellcheck shell=sh
# Waits on a node for the exit of a member's process. The caller reads the first line that the job prints.

# UNIT PROCESS DIR SECONDS: prints `exited` from a background job, unless SECONDS pass first. Fails if nothing runs. A restart by an
# operator or by the supervisor gets 10 s to finish; a unit that has failed is reported at once.
await_exit() {
	await_pid=$(quorate_pids "$2" "$1" "$3" | head -n 1)
	[ -n "$await_pid" ] || return 1
	{
		await_process "$await_pid" "$4" || exit
		await_supervisor "$1"
		echo exited
	} &
}

# PID SECONDS: succeeds when the process has exited. Fails after SECONDS, or when the reader of the output has gone.
await_process() {
	# A pidfd (Linux 5.3) becomes readable at the exit, so nothing is polled. 434 is pidfd_open on all architectures but Alpha and
	# MIPS, where it is no valid call. A pipe without a reader counts as readable too.
	perl -e '
		my $pidfd = syscall 434, $ARGV[0] + 0, 0;
		exit 2 if $pidfd < 0;
		vec($ready, $_, 1) = 1 for $pidfd, 1;
		exit 2 if select($ready, undef, undef, $ARGV[1]) < 0;
		exit(vec($ready, $pidfd, 1) ? 0 : 1);
	' "$1" "$2" quorate-await-exit
	await_code=$?
	if [ "$await_code" -le 1 ]; then return "$await_code"; fi
	# Without perl or a pidfd, tail tests the process without starting another one.
	timeout "$2" tail --pid="$1" -s 0.2 -f /dev/null
}

# UNIT: returns when the unit has failed or is active again, or after 10 s.
await_supervisor() {
	# Right after the exit, `active` may still be the old state.
	for await_pause in 0.01 0.03 0.06; do
		[ "$(sv_state "$1")" != failed ] || return 0
		sleep "$await_pause"
	done
	await_left=20
	while [ $((await_left -= 1)) -ge 0 ]; do
		case $(sv_state "$1") in failed | active) return 0 ;; esac
		sleep 0.5
	done
}
