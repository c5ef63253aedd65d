# Tests what backups, repairs and recoveries of ZooKeeper need on a node; see needs.ts. They change nothing.

# Prints how to correct options.classPath.
# Reads: dir, unit (from the caller).
zk_class_path_advice() {
	zk_running=$(quorate_pids java "$unit" "$dir" | head -n 1)
	zk_running=$([ -z "$zk_running" ] || zk_lasting_class_path "$zk_running")
	echo "set options.classPath to ${zk_running:-"the jars of ZooKeeper, such as /opt/zookeeper/lib/*"}"
}

# JAVA CLASSPATH: this Java loads the server from these jars. It does not run it.
# Reads: quorate_become (from quorate_user_for or quorate_unit_user).
# shellcheck disable=SC2086
zk_needs_server() {
	zk_java_user "$1" "$2"
	cd / || return
	said=$(timeout 15 $quorate_become "$1" -Xmx32m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData --dry-run -cp "$2" org.apache.zookeeper.server.quorum.QuorumPeerMain 2>&1) && {
		# A dry run does not initialize the class, so it misses an absent logging library (SLF4J). Load that separately.
		said=$(timeout 15 $quorate_become "$1" -Xmx32m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData --dry-run -cp "$2" org.slf4j.LoggerFactory 2>&1)
		case $said in *ClassNotFound*) ;; *) return 0 ;; esac
	}
	# 124 is the exit code after a timeout, which leaves the result unknown.
	[ $? != 124 ] || return 124
	case $said in
	*'Unrecognized option: --dry-run'*) quorate_refuse "$1 is older than Java 9" "install a newer Java, and set options.java to its path" ;;
	*UnsupportedClassVersion*)
		quorate_refuse "$1 is too old for this ZooKeeper" "install a newer Java (17 for ZooKeeper 3.10), and set options.java to its path"
		;;
	*ClassNotFound* | *NoClassDefFound*)
		quorate_refuse "options.classPath lacks jars of ZooKeeper: $(printf '%s\n' "$said" | tail -n 1)" "$(zk_class_path_advice)"
		;;
	*) quorate_refuse "$1 cannot load ZooKeeper: $(printf '%s\n' "$said" | tail -n 1)" "check options.java and options.classPath" ;;
	esac
}

# CLASSPATH: ZooKeeper is installed there.
zk_needs_jar() {
	zk_has_server "$1" || quorate_refuse "ZooKeeper is not in the class path $1" "install ZooKeeper, or $(zk_class_path_advice)"
}

# JAVA CLASSPATH: zk_needs_server for a join. zk_needs_jar reports a missing ZooKeeper, and a unit of its own may run it with Java 8.
# Reads: unit (from the caller).
zk_needs_loading() {
	zk_has_server "$2" || return 0
	why=$(zk_needs_server "$@" 2>&1) && return
	[ $? != 124 ] || return 124
	case $why/$(sv_value "$unit" LoadState) in *'older than Java 9'*/loaded) ;; *) quorate_fail "$why" ;; esac
}

# CLASSPATH: it has Netty, which TLS needs.
zk_needs_netty() {
	! zk_has_server "$1" || zk_find_jar "$1" 'netty-handler*.jar' >/dev/null ||
		quorate_refuse "options.classPath has no netty-handler*.jar, which ZooKeeper needs for TLS" "add Netty there"
}

# CLASSPATH: the running server takes its jars from there.
# Reads: dir, unit (from the caller).
zk_needs_own_jars() {
	for pid in $(quorate_pids java "$unit" "$dir"); do
		zk_takes "$unit" "$pid" "$1" 2>/dev/null && continue
		quorate_refuse "options.classPath has $(zk_jar "$1"), but $unit runs another version" "$(zk_class_path_advice)"
		return
	done
}

# FILE…: the agents that options.jvm names exist. Java does not start without them.
zk_needs_agents() {
	for agent; do
		[ -r "$agent" ] || { quorate_refuse "options.jvm names the agent $agent, which does not exist" "correct or remove that flag in options.jvm"; return; }
	done
}

# ZNODE: after zk_near, ZooKeeper's shell runs, and may write this znode. ZooKeeper checks the permission before the version, and
# no znode reaches this version, so nothing is written.
zk_needs_write() {
	zk_said=$(printf 'set -v 2147483646 %s none\n' "$1" | zk_cli)
	case $zk_said in
	*'version No is not valid'* | *BadVersion* | *'Node does not exist'*) ;;
	*'Insufficient permission'* | *NoAuth* | *'Authentication is not valid'* | *AuthFailed*)
		quorate_refuse "Quorate's ZooKeeper user may not write $1" \
			"put \`digest super:PASSWORD\`, with the password of the servers' super user, into the file that options.auth names"
		;;
	*) quorate_refuse "ZooKeeper's shell does not work: $(zk_complain 2>&1 | tail -n 1)" "$(zk_class_path_advice)" ;;
	esac
}

# tar can pack a backup as zk_backup does.
zk_needs_tar() {
	said=$(tar --format=gnu -czSf - -T /dev/null 2>&1 >/dev/null) ||
		quorate_refuse "tar cannot write a backup: $(printf '%s\n' "$said" | head -n 1)" "install GNU tar and gzip"
}

# The file system of the data has room for a copy of the files that a recovery replays, and for the snapshot that it then writes.
# Reads: dir (from the caller).
zk_needs_room() {
	logs=$(zk_logs_of "$dir") || return
	set --
	for file in $(zk_needed "$dir"); do
		case $file in version-2/log.*) set -- "$@" "$logs/$file" ;; esac
	done
	# The arguments are now the logs to replay. The fixed amount, in KiB, is two snapshots and a reserve of 32 MiB.
	quorate_needs_room "$dir" 2 $((2 * $(zk_snapshot_kib "$dir") + 32768)) /dev/null "$@"
}

# DIR…: the files there are ZooKeeper's, so that a wiped directory can be recognized.
# Reads: zk_foreign (from zk_scan).
zk_needs_own_files() {
	for one; do
		zk_scan "$one" 2>/dev/null || [ -z "$zk_foreign" ] ||
			{ quorate_refuse "$one holds files that are not ZooKeeper's: $zk_foreign" "follow \`quorate explain move-file-aside\` for each of them"; return; }
	done
}

# FOLDER: the running server can store its list of servers there.
# Reads: dir, unit (from the caller).
zk_needs_folder() {
	for pid in $(quorate_pids java "$unit" "$dir"); do
		user=$(stat -c %U -- "/proc/$pid")
		[ "$user" = root ] || zk_may_write "$user" "$1" ||
			{ quorate_refuse "ZooKeeper cannot store its list of servers in $1" "run \`chown $user $1\`"; return; }
	done
}

# PORT…: the known obstacles of the preflight, for a node that joins. A node without a unit gets one from Quorate.
# Reads: service (from the caller).
zk_needs_start() {
	called=ZooKeeper file=/var/lib/quorate/$service/java.env
	quorate_unit_show && quorate_unit_fits && quorate_ports_free java "$@"
}
