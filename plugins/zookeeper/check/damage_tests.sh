# The tests before an unattended rebuild of a server; see damage_tests.ts.
#
# They start a temporary server in a private folder, which is open as file descriptor 6. Its data is in /proc/self/fd/6/data.
# JVM stands for Java's flags, and DAMAGE for a pattern of the log messages that prove damage.

# JAVA CLASSPATH JVM DAMAGE [CONFIG]: returns 3 if ZooKeeper finds a copy of the data damaged.
zk_test_data() {
	zk_with_fallback zk_test_data_once "$@"
}
# Reads: dir (from the caller).
zk_test_data_once() {
	zk_next_snapshot "$dir" && quorate_test_copy zk_data_files 65536 || return
	# Give the copy the id 1 if its myid is a number or is missing. Other content is damage, which the test must find.
	! grep -qsxE '[0-9]+[[:space:]]*' /proc/self/fd/6/data/myid && [ -e /proc/self/fd/6/data/myid ] || echo 1 >/proc/self/fd/6/data/myid
	zk_test_run "$@"
}

# Prints the files that ZooKeeper reads at its start, for quorate_test_copy.
# Reads: dir (from the caller); zk_rejected (from zk_with_fallback).
zk_data_files() (
	needed=$(zk_needed "$dir" "${zk_rejected-}") || exit
	# If no snapshot is usable, copy the newest one anyway, so that ZooKeeper itself judges it.
	case $needed in *snapshot.*) ;; *) needed="$needed $(cd -- "$dir/version-2" && zk_newest snapshot | sed 's|^|version-2/|;q')" ;; esac
	zk_copy_list "$needed"
)

# FILES: prints these logs and snapshots, with the server's id and its epochs, for quorate_test_copy.
# Reads: dir (from the caller).
zk_copy_list() (
	logs=$(zk_logs_of "$dir") || exit
	printf '. %s\n' "$dir/myid"
	for file in $1 version-2/currentEpoch version-2/acceptedEpoch version-2/currentEpoch.tmp; do
		case $file in version-2/log.*) printf 'version-2 %s\n' "$logs/$file" ;; *) printf 'version-2 %s\n' "$dir/$file" ;; esac
	done
)

# JAVA CLASSPATH JVM DAMAGE [CONFIG]: ZooKeeper loads the folder of a test, with znodes of any plausible size.
zk_test_run() {
	zk_test_start zk_test_listens "$1" "$2" "$3 -Djute.maxbuffer=49999999" "$4" "${5-}"
}

# READYFN JAVA CLASSPATH JVM DAMAGE [CONFIG]: as quorate_test_run; 4 if ZooKeeper rejects the snapshot. It logs to standard output, whichever
# library it logs with.
# Reads: dir (from the caller); quorate_why (from quorate_test_run).
zk_test_start() {
	zk_is_ready=$1
	shift
	# After the shift: $1 is JAVA, $2 CLASSPATH, $3 JVM, $4 DAMAGE and $5 CONFIG.
	# Write a zoo.cfg for an ensemble of one server, and settings for both logging libraries, log4j and logback.
	zk_test=/proc/self/fd/6/data
	printf '%s\n' tickTime=2000 initLimit=10 syncLimit=5 dataDir=/proc/self/cwd standaloneEnabled=false admin.enableServer=false \
		extendedTypesEnabled=true clientPort=2181 server.1=127.0.0.1:2888:3888 >>"$zk_test/zoo.cfg" &&
		printf 'log4j.%s\n' rootLogger=WARN,out appender.out=org.apache.log4j.ConsoleAppender \
			appender.out.layout=org.apache.log4j.SimpleLayout >"$zk_test/log4j.properties" &&
		printf '%s\n' '<configuration><appender name="out" class="ch.qos.logback.core.ConsoleAppender">' \
			'<encoder><pattern>%level %msg%n</pattern></encoder></appender>' \
			'<root level="WARN"><appender-ref ref="out"/></root></configuration>' >"$zk_test/logback.xml" || return
	# shellcheck disable=SC2086
	zk_java_user "$1" "$2" $3
	zk_flags=$(zk_copy_flags "$3" "${5-}" "$dir") && zk_kib=$(zk_snapshot_kib "$zk_test") || return
	# Debian's class path has no logger, so the copy could not say why it exits. The first logger in the class path counts.
	zk_classes=$2:/usr/share/java/slf4j-simple.jar
	# The snapshot that the server writes also has the changes in the logs.
	# shellcheck disable=SC2086
	quorate_test_run "$zk_is_ready" 'exiting abnormally' "$4" --memory="$zk_kib" --room=$((zk_kib + $(quorate_used_kib "$zk_test"/version-2/log.*))) \
		"$1" $zk_flags -Dzookeeper.snapshot.compression.method= -Dorg.slf4j.simpleLogger.logFile=System.out \
		-Dorg.slf4j.simpleLogger.defaultLogLevel=warn -Dlog4j.configuration=file:/proc/self/cwd/log4j.properties \
		-Dlogback.configurationFile=/proc/self/cwd/logback.xml -cp "$zk_classes" org.apache.zookeeper.server.quorum.QuorumPeerMain /proc/self/cwd/zoo.cfg
	zk_outcome=$?
	# A lack of memory or disk space says nothing about the data, and returns 2.
	[ "$zk_outcome" = 0 ] || zk_had_resources "$zk_flags" || return 2
	case $zk_outcome/${quorate_why-} in 3/*'valid snapshots'*) return 4 ;; *) return "$zk_outcome" ;; esac
}

# PID: a server opens its election port when it has loaded its data.
zk_test_listens() {
	quorate_listens "$1" '' 3888
}

# CONFIG QUORUMPORT SERVER [JAVA CLASSPATH JVM]: the unit starts ZooKeeper once, as SERVER alone. An init script cannot be started in
# isolation, so with the last three words ZooKeeper is started without it.
# Reads: service, unit (from the caller).
zk_starts_empty() {
	called=ZooKeeper file=/var/lib/quorate/$service/java.env zk_quorum=$2 zk_line=$3 zk_words=''
	zk_config=$(quorate_real_path "$1" read) || return
	case $#/$(sv_value "$unit" SourcePath) in
	6/*/init.d/*) quorate_test_folder && echo 1 >/proc/self/fd/6/data/myid && zk_test_run "$4" "$5" "$6" '^$' ;;
	*) zk_start_alone ;;
	esac
}
