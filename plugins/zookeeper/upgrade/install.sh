# Installs another version of ZooKeeper on a node, and restores the previous one; see steps.ts. A running server keeps the jars that
# it has opened, so only a restart changes its version. src/supervisors/systemd/upgrade.sh explains HOW and HOWFROM.
#
# The mark `former` exists from before the installation until the server has been healthy. Its lines are:
#   version=   the previous version
#   process=   the process that still runs the previous version
#   program=   the new version that did not start, once its rollback has begun

# SERVICE UNIT CLASSPATH VERSION CONFIG HOW FROM HOWFROM [JAVA]: installs VERSION, without a restart. If that fails, or if JAVA is too
# old for VERSION, it installs the running version FROM again.
zk_install() (
	service=$1 unit=$2 class_path=$3 version=$4 config=$5 how=$6 from=$7 how_from=$8 java=${9-}
	quorate_installed "$unit" || exit
	pid=$(sv_value "$unit" MainPID) || exit
	zk_alone "$unit" "$class_path" || exit
	process=$(zk_process "$pid")
	# An interrupted run may have checked this very process, and installed VERSION already. The class path then leads to a new
	# directory, and the check would fail.
	if ! grep -qsxF "process=$process" "/var/lib/quorate/$service/former"; then
		zk_takes "$unit" "$pid" "$class_path" || exit
	fi
	quorate_mark "$service" former "version=$from" "process=$process" || exit
	quorate_begin_upgrade "$service" ZooKeeper "$unit" "$config" zk_require_installed "$class_path" "$version" "$how" "$from" "$how_from" \
		${java:+zk_java_is_new_enough "$java" "$class_path"}
)

# SERVICE UNIT CLASSPATH VERSION CONFIG HOW: installs VERSION on a node whose server does not run.
zk_install_for_join() (
	service=$1 unit=$2 class_path=$3 version=$4 config=$5 how=$6
	zk_alone "$unit" "$class_path" || exit
	quorate_ensure_version ZooKeeper "$unit" "$config" zk_require_installed "$class_path" "$version" "$how" || exit
	quorate_clear_upgrade "$service" ZooKeeper
)

# JAVA CLASSPATH: fails if the installed jars need a newer Java. Other errors prove nothing: the unit may have more flags and jars.
# Reads: quorate_become (from quorate_user_for or quorate_unit_user).
zk_java_is_new_enough() (
	java=$1 class_path=$2
	zk_java_user "$java" "$class_path"
	cd / || exit
	# shellcheck disable=SC2086 # quorate_become is a list of words.
	case $(timeout 30 $quorate_become "$java" -Xmx32m --dry-run -cp "$class_path" org.apache.zookeeper.server.quorum.QuorumPeerMain 2>&1) in
	*UnsupportedClassVersion*)
		quorate_fail "$java is too old for this ZooKeeper: install a newer Java (17 for ZooKeeper 3.10), and use it in the unit and in options.java"
		;;
	esac
)

# CLASSPATH: prints the installed version, or fails with the likely reason why there is none.
zk_require_installed() {
	if ! zk_installed "$1"; then
		quorate_fail "ZooKeeper was installed, but there is no jar of it in $1:" \
			"let options.classPath name it without a version, as /opt/zookeeper/lib/* does"
	fi
}

# UNIT CLASSPATH: fails if another server on this node uses the same jar. Its next start would upgrade it, and nobody would watch that.
zk_alone() (
	unit=$1 class_path=$2
	jar=$(zk_jar "$class_path") || exit 0
	other_pid=$(zk_others "$jar" "$(sv_value "$unit" ControlGroup)" 2>/dev/null)
	if [ -n "$other_pid" ]; then
		quorate_fail "another server uses $jar as well (pid $other_pid): give each its own jars and options.classPath," \
			"or remove \`version:\` and upgrade ZooKeeper with \`quorate maintain NODE -- COMMAND\`"
	fi
)

# JAR CGROUP: prints the process id of a ZooKeeper server that has JAR open, and is not in this control group.
zk_others() (
	jar=$1 own_cgroup=${2:-none}
	for process_dir in /proc/[0-9]*; do
		pid=${process_dir#/proc/}
		quorate_process_mentions "$pid" org.apache.zookeeper.server. || continue
		case $(cat "$process_dir/cgroup") in *":$own_cgroup"*) continue ;; esac
		for open_file in "$process_dir"/fd/*; do
			if [ "$open_file" -ef "$jar" ]; then
				echo "$pid"
				exit
			fi
		done
	done
)

# UNIT PID CLASSPATH: fails if the running server takes ZooKeeper's jar from another directory than CLASSPATH does. A restart would
# then not change its version.
zk_takes() (
	unit=$1 pid=$2 class_path=$3
	jar=$(zk_jar "$class_path") || exit 0
	running_class_path=$(quorate_class_path "$pid")
	other_jar=''
	IFS=:
	set -f
	for entry in $running_class_path; do
		case $entry in /*) ;; *) entry=/proc/$pid/cwd/$entry ;; esac
		if [ "${entry%/*}" -ef "${jar%/*}" ]; then exit 0; fi
		case ${entry##*/} in zookeeper.jar | zookeeper-[0-9]*.jar | '*') other_jar=$entry ;; esac
	done
	if [ -n "$other_jar" ]; then
		quorate_fail "$unit runs $other_jar, and options.classPath has $jar: let it name the jars that $unit runs"
	fi
)

# SERVICE UNIT CONFIG HOW PROGRAM: installs the previous version with HOW, and restarts the server. If the server then starts, PROGRAM
# is recorded as failed. PROGRAM identifies the new version and its packages.
zk_put_back() (
	service=$1 unit=$2 config=$3 how=$4 failed_program=$5
	previous_version=$(zk_upgrade_of "$service" version)
	if [ -z "$previous_version" ]; then
		quorate_fail "no other version was installed here"
		exit
	fi
	# With this mark, the next run repeats a rollback that is interrupted.
	quorate_mark "$service" former "version=$previous_version" "program=$failed_program" || exit
	zk_install_again "$unit" "$config" "$how" "$previous_version" || exit
	# Without this variable, the restart waits for its result. Only if the previous version starts was the new one at fault.
	unset quorate_waited
	zk_restart "$service" "$unit" && zk_over "$service" "$previous_version"
)

# UNIT CONFIG HOW VERSION: installs VERSION again, for a rollback.
zk_install_again() (
	unit=$1 config=$2 how=$3 version=$4
	quorate_install_version ZooKeeper "$unit" "$config" "$version" "$how"
)

# SERVICE UNIT ADDRESS:PORT CLASSPATH VERSION CONFIG HOW: finishes the upgrade of a server that was healthy with VERSION, and takes
# clients at that address. If an interrupted run has left another version installed, HOW installs VERSION again, without a restart.
zk_settle() (
	service=$1 unit=$2 address=$3 class_path=$4 version=$5 config=$6 how=$7
	quorate_installed "$unit" || exit
	if [ "$(zk_installed "$class_path")" != "$version" ]; then
		# A crash since the last check would have started the other version, whose data VERSION may not be able to read.
		running_version=''
		if pid=$(sv_value "$unit" MainPID); then running_version=$(zk_runs "$address"); fi
		# A leader that takes no clients does not report its version.
		[ -n "$running_version" ] || running_version=$(zk_process_version "$service" "$pid" "$pid" 2>/dev/null)
		if [ "$running_version" != "$version" ]; then
			quorate_fail "the server runs ZooKeeper ${running_version:-of an unknown version}, not $version any more: the next run looks again"
			exit
		fi
		quorate_ensure_version ZooKeeper "$unit" "$config" zk_require_installed "$class_path" "$version" "$how" || exit
		quorate_has_same_process ZooKeeper "$unit" "$pid" "$version" || exit
	fi
	zk_over "$service" "$version"
)

# ADDRESS:PORT: prints the version that the server at this address runs.
# Reads: zk_host, zk_port (from zk_place).
zk_runs() (
	zk_place "$1"
	zk_word "$zk_host" "$zk_port" srvr 2>/dev/null | sed -n 's/^Zookeeper version: \([0-9.]*\).*/\1/p'
)

# SERVICE VERSION: deletes the mark and the packages of an upgrade, once the server is healthy with VERSION.
zk_over() (
	service=$1 version=$2
	if [ "$(zk_upgrade_of "$service" version)" != "$version" ]; then
		# The upgrade has succeeded, so an earlier failure no longer counts.
		quorate_unmark "$service" failed || exit
	else
		# The server runs the previous version. After a rollback, record which version did not start.
		failed_program=$(zk_upgrade_of "$service" program)
		if [ -n "$failed_program" ]; then
			quorate_mark "$service" failed "program=$failed_program" || exit
		fi
	fi
	quorate_clear_upgrade "$service" ZooKeeper
)

# SERVICE KEY: prints the value of KEY in the mark `former`.
zk_upgrade_of() {
	sed -n "s/^$2=//p" "/var/lib/quorate/$1/former" 2>/dev/null
}
