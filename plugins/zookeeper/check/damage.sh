# Reads the log file and the snapshots of a server that has failed; damage.ts interprets them.

# UNIT DIR CLASSPATH: asks why the last start failed. It starts no process for a unit that has not failed.
zk_check_failure() {
	zk_result=success
	while IFS='=' read -r zk_name zk_value; do
		[ "$zk_name" != Result ] || zk_result=$zk_value
	done <unit.out
	[ "$zk_result" != success ] || return 0
	ask log-file 0 zk_log_file_end "$1" "$3" "$2"
	ask snapshots 0 zk_snapshot_state "$2"
}

# UNIT CLASSPATH DIR: prints the end of the log file that records the unit's last failed start. Exits with 1 if there is no such
# file. A log that is older than the last change of the data in DIR does not count: an operator may have repaired the data since.
# Reads: quorate_log_dir (from src/node/shell.ts).
zk_log_file_end() (
	# The time of the last start, in seconds since 1970. The name of the time zone is cut off first.
	since=$(sv_show 3 "$1" ExecMainStartTimestamp InactiveExitTimestamp | cut -d = -f 2 | grep -m 1 .) &&
		since=$(date -d "${since% *}" +%s) || exit 1
	# Move that time forward to the last change of a data file. ZooKeeper keeps its data in the subdirectory version-2.
	for changed in $(stat -c %Z -- "$3"/myid "$3"/version-2 "$3"/version-2/* ${quorate_log_dir:+"$quorate_log_dir"/version-2/*} 2>/dev/null); do
		[ "$changed" -le "$since" ] || since=$changed
	done
	# Print the first log that was written since then, and has ZooKeeper's fatal message near its end.
	for place in $(zk_log_places "$1" "$2"); do
		for file in "$place" "$place"/*.log "$place"/*.out; do
			[ -f "$file" ] && [ "$(stat -L -c %Y -- "$file")" -ge "$since" ] || continue
			tail -n 40 -- "$file" | grep -q 'exiting abnormally' || continue
			tail -n 150 -- "$file" | cut -c 1-500
			exit
		done
	done
	exit 1
)

# UNIT CLASSPATH: prints files and directories to which the server may log. The settings of the unit and of the logging libraries name
# most of them; the start scripts of ZooKeeper and Kafka use `logs` beside `bin` and `lib`.
zk_log_places() (
	unit=$(timeout 3 systemctl cat -- "$1")
	# Replace the arguments by the paths to examine: the entries of the class path, and every absolute path in the unit.
	set -f
	# shellcheck disable=SC2046
	set -- $(printf '%s\n' "$2" | tr : ' ') $(printf '%s\n' "$unit" | grep -v '^#' | grep -oE '/[A-Za-z0-9_./@+-]+')
	# Collect all text that may name a log. The filters after this block keep the paths that contain "log" or end in ".out".
	{
		printf '%s\n' "$unit"
		for path; do
			# /opt/zookeeper/bin/zkServer.sh gives /opt/zookeeper/logs.
			case $path in */bin/* | */lib/* | */libs/*) echo "${path%/[bl]i[nb]*/*}/logs" ;; esac
			for file in "$path/log4j.properties" "$path/logback.xml" "$path/zookeeper-env.sh" "$path/java.env"; do
				[ ! -f "$file" ] || cat -- "$file"
			done
			case $path in *.properties | *.xml | *.env | /etc/default/* | /etc/sysconfig/*) [ ! -f "$path" ] || cat -- "$path" ;; esac
		done
		echo /var/log/zookeeper /var/log/kafka
	} | grep -oE '/[A-Za-z0-9_./@+-]+' | grep -E 'log|\.out$' | grep -v '\.jar$' | sort -u
)

# DIR: prints `whole` if a snapshot there is complete or compressed, `torn` if none is, `none` if there is no snapshot.
zk_snapshot_state() (
	cd -- "$1/version-2" || exit
	state=none
	for file in snapshot.*; do
		[ -e "$file" ] || continue
		case $file in *.gz | *.snappy) ;; *) zk_whole "$file" || { state=torn; continue; } ;; esac
		state=whole
		break
	done
	echo "$state"
)

# Prints the addresses of this host as the kernel lists them.
zk_host_addresses() {
	grep -B 1 '/32 host LOCAL' /proc/net/fib_trie && { [ ! -e /proc/net/if_inet6 ] || cat /proc/net/if_inet6; }
}
