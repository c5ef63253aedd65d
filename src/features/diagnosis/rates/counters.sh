# Reads the counters of a member and its host twice, and samples the member's threads in between. It changes nothing, and sends only
# numbers and addresses. measure.ts sets $own_pid, $log_dir, $sockets and $centiseconds.
# shellcheck shell=sh disable=SC2013,SC2016,SC2154 # The paths in /proc have no blanks.

# Sets $now, in hundredths of a second.
rates_clock() {
	read -r now _ </proc/uptime
	now=${now%.*}${now#*.}
}

# Finds the files that have the counters. A disk that hangs can block findmnt, and also the memory map of a process.
# Reads: log_dir, own_pid (from the caller).
rates_locate() {
	device=$(timeout -s KILL 1 findmnt -n -r -o MAJ:MIN -T "$log_dir" | tail -n 1)
	awk 'FNR == NR {
			if ($3 == "cgroup2") unified = $2
			if ($3 == "cgroup" && $4 ~ /(^|,)cpu(,|$)/) legacy = $2
			next
		}
		{ path = $0; sub(/^[^:]*:[^:]*:/, "", path) }
		/^0::\/./ && unified { own = unified path }
		/^[0-9]+:([^:]*,)?cpu[,:]/ && legacy { cpu = legacy path }
		END { print own; print (cpu ? cpu : own) }' /proc/mounts "/proc/$own_pid/cgroup" >.groups
	{ read -r own_group; read -r cpu_group; } <.groups
	# A JVM maps its counters from a file. Through map_files, root follows no path that the service's user controls.
	jvm=$(timeout -s KILL 1 grep -m 1 /hsperfdata_ "/proc/$own_pid/maps") || return 0
	jvm=/proc/$own_pid/map_files/${jvm%% *}
	name_at=$(timeout 1 grep -aboF -m 1 sun.rt.safepointTime "$jvm") || jvm=''
}

# Reads: cpu_group, device, jvm, name_at, own_group (from rates_locate); now (from rates_clock); own_pid (from the caller).
# Reads: sockets (from src/features/diagnosis/rates/measure.ts).
rates_counters() {
	rates_clock
	printf '@@ clock\n%s\n@@ cpu\n' "$now"
	read -r line </proc/stat && echo "$line"
	echo '@@ threads'
	grep -H '' "/proc/$own_pid/task/"*/schedstat
	echo '@@ pressure'
	for resource in cpu memory io; do
		read -r line <"/proc/pressure/$resource" && echo "host-$resource $line"
		[ -n "$own_group" ] && read -r line <"$own_group/$resource.pressure" && echo "own-$resource $line"
	done
	echo '@@ quotas'
	# The quota of a parent throttles its children too.
	group=$cpu_group
	while [ -r "$group/cpu.stat" ]; do
		while read -r name count; do
			case $name in nr_periods) printf '%s %s ' "${#group}" "$count" ;; nr_throttled) echo "$count" ;; esac
		done <"$group/cpu.stat"
		group=${group%/*}
	done
	echo '@@ disk'
	awk -v "device=$device" '$1 ":" $2 == device { print "log", $8, $11 }' /proc/diskstats
	echo '@@ jvm'
	# The value follows the 21 bytes of the name, at the next multiple of 8.
	[ -z "$jvm" ] || echo "safepoints $(timeout 1 od -An -td8 -N8 -j $(((${name_at%%:*} + 28) / 8 * 8)) "$jvm")"
	echo '@@ sockets'
	[ -z "$sockets" ] || timeout 2 ss -tin state established "$sockets" | awk '
		/^[0-9]/ { ends = $3 " " $4; next }
		ends && ++count <= 200 {
			for (at = 1; at <= NF; at++) if ($at ~ /^(data_segs_out|retrans|dsack_dups|bytes_acked):/) ends = ends " " $at
			print ends
		}'
}

# Prints lines of TIME STATE THREAD:CALLS…, with each thread that is in fsync, in fdatasync or in an uninterruptible wait. CALLS is
# its count of reads and writes, which tells one long wait from many short ones. A `?` says that the kernel does not show that count.
# Reads: centiseconds (from src/features/diagnosis/rates/measure.ts); now (from rates_clock); own_pid (from the caller).
rates_samples() (
	cd "/proc/$own_pid/task" || exit
	case $(uname -m) in x86_64) flush='|^7[45] 0x' ;; aarch64) flush='|^8[23] 0x' ;; *) flush='' ;; esac
	rates_clock
	end=$((now + centiseconds)) taken=0
	while read -r line <../stat; do
		line=${line##*) }
		printf '%s %s' "$now" "${line%% *}"
		[ -r ../io ] || printf ' ?'
		for file in $(grep -lE "[)] D $flush" -- */stat */syscall); do
			{ read -r _ && read -r _ && read -r _ reads && read -r _ writes; } <"${file%/*}/io" &&
				printf ' %s:%s' "${file%/*}" $((reads + writes))
		done
		echo
		# A busy host takes few samples in a brief reading, and a stall has to show in two of them.
		[ $((taken += 1)) -lt 5 ] || [ "$now" -lt "$end" ] || exit 0
		sleep 0.05
		rates_clock
	done
	exit 1
)

rates_read() {
	rates_locate
	ask before 0 rates_counters
	ask samples 0 rates_samples
	ask after 0 rates_counters
	rm -f -- *.err
}
