# shellcheck shell=sh
# Reads the counters of a member's process; see pulse.ts. It runs every few seconds, so it uses only the shell's builtins.

# PID: prints the file that has the CPU time of its cgroup. The process's own counter is too coarse for an idle member.
pulse_cpu_file() {
	sed -n 's|^0::\(.*\)|/sys/fs/cgroup\1/cpu.stat|p' "/proc/${1:-none}/cgroup"
}

# PID FILE: appends `PID,STATE,CPU,READ,WRITTEN;` to $said. What cannot be read is empty.
pulse_read() {
	pulse_key='' pulse_state='' pulse_cpu='' pulse_in='' pulse_out=''
	if [ -n "$1" ]; then
		while [ "$pulse_key" != State: ] && read -r pulse_key pulse_state _; do :; done <"/proc/$1/status"
		{ read -r _ pulse_in && read -r _ pulse_out; } <"/proc/$1/io"
		[ -z "$2" ] || read -r _ pulse_cpu <"$2"
	fi
	said="$said$1,$pulse_state,$pulse_cpu,$pulse_in,$pulse_out;"
}
