# What a temporary ZooKeeper needs for a copy of the data: the flags of the member, room, and memory.

# JVM CONFIG DIR: prints the flags of a temporary server. JVM is options.jvm, which an existing unit need not have; the larger limit counts.
# Reads: quorate_service_unit (from src/node/shell.ts).
zk_copy_flags() (
	config=${2:-/nonexistent/zoo.cfg}
	running=$(zk_process_limits "$quorate_service_unit" "$3")
	configured=$(zk_unit_words "$quorate_service_unit" "${config%/*}" 2>/dev/null)
	set -f
	for flag in $1; do
		# The copy can write none of the member's files, and must not reserve its whole heap.
		case $flag in
		-Xm[sxn]* | -XX:*HeapSize=* | -XX:+AlwaysPreTouch | -Xlog* | -XX:*HeapDump* | -D*.tmpdir=* | -D*.tempdir=* | -D*.logFile=*) ;;
		# The copy is its own leader, and must answer Quorate.
		-Dzookeeper.leaderServes=*) ;;
		*) printf '%s ' "$flag" ;;
		esac
	done
	# For the stack size and the largest znode (jute.maxbuffer), use the highest value of the options, the unit and the process.
	for limit in -Xss -Djute.maxbuffer= -Dzookeeper.jute.maxbuffer.extrasize=; do
		size=$(quorate_java_largest "$limit" "$1 $configured $running")
		[ "$size" = 0 ] || printf '%s ' "$limit$size"
	done
	# Copy the switches that change how snapshots are read. sed turns each `KEY=VALUE` of zoo.cfg into `-Dzookeeper.KEY=VALUE`.
	# These come last, so that they override the flags.
	{
		printf '%s\n' "$configured" "$running"
		quorate_read "$config" 2>/dev/null | sed -E 's/^[[:blank:]]*/-Dzookeeper./;s/[[:blank:]=:]+/=/'
	} | grep -ioE -e '-Dzookeeper\.(digest\.enabled|serializeLastProcessedZxid\.enabled|emulate353TTLNodes)=(true|false)' | tr '\n' ' '
	quorate_java_heap "java $1" "$configured" "$running"
)

# UNIT DIR: prints the flags of the running member that are numbers or switches. A start script may compute them, and the replay runs
# after the fence. So a recovery keeps them in /run.
# Reads: quorate_recovers (from zk_replay).
zk_process_limits() (
	file=/run/quorate-replay-${1%.service}.limits words=$(quorate_java_process_words "$1" "$2")
	[ -n "$words" ] || { cat -- "$file" 2>/dev/null; exit 0; }
	# Matches flags such as -Xmx2g, -XX:MaxRAMPercentage=50 and -Djute.maxbuffer=0x400000.
	numbers='-(Xmx|Xss|XX:Max(HeapSize|RAMPercentage)=|D(zookeeper\.)?jute\.maxbuffer[.a-z]*=)[0-9a-fxkmg]+'
	limits="java $(printf '%s\n' "$words" | grep -ioE -e "$numbers" -e '-Dzookeeper\.[a-z0-9.]+=(true|false)\b')"
	[ -z "${quorate_recovers-}" ] || printf '%s\n' "$limits" >"$file"
	printf '%s\n' "$limits"
)

# UNIT FOLDER: prints the text from which the next start takes its flags: the unit, its scripts, and the files beside zoo.cfg that
# zkEnv.sh reads. It prints nothing if there is no unit.
zk_unit_words() (
	shown=$(start_properties 5 "$1")
	case $shown in *ExecStart=\{*) ;; *) exit 0 ;; esac
	words=$(printf '%s\n' "$shown" | systemd_read_start 'QuorumPeerMain |zkServer\.sh |zookeeper-server-start')
	{
		printf '%s\n' "$shown" "$words"
		case $words in *QuorumPeerMain*) ;; *)
			# A start script runs Java. Its default heap is 1000 MB; the sed below turns this variable into -Xmx1000m.
			echo ZK_SERVER_HEAP=1000
			# Variables that cannot be read may allow any heap, so only the available memory limits it.
			case $shown in *'[unprintable]'*) echo "-Xmx$(quorate_meminfo MemTotal)k" ;; esac
			for file in environment zookeeper-env.sh java.env; do quorate_read "$2/$file"; done
			;;
		esac
	} | sed -E "/^[[:blank:]]*#/d;s/ZK_SERVER_HEAP=[\"']?([0-9]+)/-Xmx\\1m/"
)

# COPY: prints the KiB of its newest snapshot without compression. A server holds that much in memory, and writes it again at each
# start. No usual tool reads Snappy, so that size is an estimate.
zk_snapshot_kib() (
	cd -- "$1/version-2" 2>/dev/null || { echo 0 && exit; }
	file=$(zk_newest snapshot | head -n 1)
	case $file in
	'') echo 0 ;;
	*.gz) echo $(($(gzip -dc -- "$file" 2>/dev/null | wc -c) / 1024)) ;;
	*.snappy) echo $(($(stat -c %s -- "$file") * 3 / 1024)) ;;
	*) echo $(($(stat -c %s -- "$file") / 1024)) ;;
	esac
)

# COPY: deletes all snapshots except the one that the stopped server has written at its start, which is not compressed.
zk_drop_superseded() (
	cd -- "$1/version-2" || exit
	# The name of a compressed snapshot has a second dot, as in snapshot.1a.gz.
	for kept in $(zk_newest snapshot | grep -v '\..*\.'); do
		zk_whole "$kept" || continue
		for file in snapshot.*; do [ "$file" = "$kept" ] || rm -f -- "$file" || exit; done
		break
	done
)

# FLAGS: after an exit of the temporary server, fails if the host or the heap was the cause. An older snapshot would not help then.
# Reads: quorate_runner_folder, quorate_runner_log (from quorate_runner_start); quorate_service_unit (from src/node/shell.ts).
zk_had_resources() {
	if grep -qa OutOfMemoryError -- "$quorate_runner_log"; then
		quorate_fail "ZooKeeper has run out of memory with ${1##* }, which is no sign of damage. If the member has a larger heap, free that" \
			"much memory on this host. Otherwise raise -Xmx in $quorate_service_unit or in options.jvm"
	elif grep -qa 'No space left on device' -- "$quorate_runner_log"; then
		quorate_fail "the disk of $quorate_runner_folder has no room for ZooKeeper's snapshot: free some space there"
	fi
}

# After an exit of the temporary server, names jute.maxbuffer if that may be the cause.
# Reads: quorate_runner_log (from quorate_runner_start); quorate_service_unit (from src/node/shell.ts).
zk_explain_large_record() {
	! grep -qsa 'Unreasonable length' -- "$quorate_runner_log" ||
		quorate_fail "a record is damaged, or larger than jute.maxbuffer. If the ensemble allows larger znodes, add its" \
			"-Djute.maxbuffer to $quorate_service_unit and to options.jvm"
}
