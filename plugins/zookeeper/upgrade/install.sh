# Installs another version of ZooKeeper on a node, and restores the previous one; see steps.ts.
#
# The mark `former` exists from before the installation until the server has been healthy. version=: the previous version.
# process=: the process that still runs it. program=: the version that did not start, once the rollback has begun.

# SERVICE UNIT CLASSPATH VERSION CONFIG HOW FROM HOWFROM [JAVA]: installs VERSION by HOW, without a restart. A running server keeps its
# jars. HOWFROM installs the present version FROM again.
zk_install() (
	service=$1 unit=$2 jars=$3 version=$4 config=$5 how=$6 from=$7 how_from=$8
	quorate_installed "$unit" || exit
	pid=$(sv_value "$unit" MainPID) && zk_alone "$unit" "$jars" || exit
	process=$(zk_process "$pid")
	# Check that the server uses these jars, unless an interrupted run has checked the same process. That run may have installed
	# VERSION already, so that the class path leads to a new folder.
	grep -qsxF "process=$process" "/var/lib/quorate/$service/former" || zk_takes "$unit" "$pid" "$jars" || exit
	quorate_mark "$service" former "version=$from" "process=$process" || exit
	quorate_begin_upgrade "$service" ZooKeeper "$unit" "$config" zk_require_installed "$jars" "$version" "$how" "$from" "$how_from" \
		${9:+zk_java_is_new_enough "$9" "$jars"}
)

# JAVA CLASSPATH: fails if the installed jars need a newer Java. Other errors prove nothing: the unit may have more flags and jars.
# Reads: quorate_become (from quorate_user_for or quorate_unit_user).
# shellcheck disable=SC2086
zk_java_is_new_enough() (
	zk_java_user "$1" "$2"
	cd / || exit
	case $(timeout 30 $quorate_become "$1" -Xmx32m --dry-run -cp "$2" org.apache.zookeeper.server.quorum.QuorumPeerMain 2>&1) in
	*UnsupportedClassVersion*)
		quorate_fail "$1 is too old for this ZooKeeper: install a newer Java (17 for ZooKeeper 3.10), and use it in the unit and in options.java"
		;;
	esac
)

# CLASSPATH: prints the installed version, or fails with the likely reason why there is none.
zk_require_installed() {
	zk_installed "$1" ||
		quorate_fail "ZooKeeper was installed, but there is no jar of it in $1: let options.classPath name it without a version, as /opt/zookeeper/lib/* does"
}

# UNIT CLASSPATH: fails if another server on this node uses the same jar. Its next start would upgrade it unwatched.
zk_alone() {
	zk_shared=$(zk_jar "$2") || return 0
	zk_other=$(zk_others "$zk_shared" "$(sv_value "$1" ControlGroup)" 2>/dev/null)
	[ -z "$zk_other" ] ||
		quorate_fail "another server uses $zk_shared as well (pid $zk_other): give each its own jars and options.classPath, or remove \`version:\` and upgrade ZooKeeper with \`quorate maintain NODE -- COMMAND\`"
}

# UNIT PID CLASSPATH: fails if the server takes its jars from another folder. A restart would then not change its version.
zk_takes() (
	jar=$(zk_jar "$3") || exit 0
	places=$(quorate_class_path "$2")
	IFS=: own=''
	set -f
	for place in $places; do
		case $place in /*) ;; *) place=/proc/$2/cwd/$place ;; esac
		[ ! "${place%/*}" -ef "${jar%/*}" ] || exit 0
		case ${place##*/} in zookeeper.jar | zookeeper-[0-9]*.jar | '*') own=$place ;; esac
	done
	[ -z "$own" ] || quorate_fail "$1 runs $own, and options.classPath has $jar: let it name the jars that $1 runs"
)

# JAR CGROUP: prints a server that uses the jar and is not of this control group.
zk_others() {
	for process in /proc/[0-9]*; do
		read -r name <"$process/comm" && [ "$name" = java ] || continue
		quorate_process_mentions "${process##*/}" org.apache.zookeeper.server. || continue
		case $(cat "$process/cgroup") in *":${2:-none}"*) continue ;; esac
		for file in "$process"/fd/*; do
			[ ! "$file" -ef "$1" ] || { echo "${process#/proc/}"; return; }
		done
	done
}

# SERVICE UNIT CONFIG HOW PROGRAM: installs the former version by HOW and restarts the server with it. If it starts, PROGRAM is
# remembered as one that did not.
zk_put_back() (
	former=$(zk_upgrade_of "$1" version)
	[ -n "$former" ] || { quorate_fail "no other version was installed here"; exit; }
	# If this is broken off, the next run begins it again.
	quorate_mark "$1" former "version=$former" "program=$5" && zk_install_again "$2" "$3" "$4" "$former" || exit
	# Wait for the start: only if the former version starts, PROGRAM was at fault.
	unset quorate_waited
	zk_restart "$1" "$2" && zk_over "$1" "$former"
)

# SERVICE UNIT ADDRESS:PORT CLASSPATH VERSION CONFIG HOW: the server, which takes clients there, was healthy with VERSION, and its
# upgrade is over. If a broken-off run left another version installed, HOW installs VERSION again, without a restart.
zk_settle() (
	unit=$2 jars=$4 version=$5
	quorate_installed "$unit" || exit
	[ "$(zk_installed "$jars")" = "$version" ] || {
		# A crash since then has started the other version, whose data VERSION may not be able to read.
		pid=$(sv_value "$unit" MainPID) && runs=$(zk_runs "$3")
		[ "$runs" = "$version" ] || { quorate_fail "the server runs ZooKeeper ${runs:-of an unknown version}, not $version any more: the next run looks again"; exit; }
		quorate_ensure_version ZooKeeper "$unit" "$6" zk_require_installed "$jars" "$version" "$7" || exit
		quorate_has_same_process ZooKeeper "$unit" "$pid" "$version" || exit
	}
	zk_over "$1" "$version"
)

# ADDRESS:PORT: the version that the server there runs.
# Reads: zk_host, zk_port (from zk_place).
zk_runs() (
	zk_place "$1"
	zk_word "$zk_host" "$zk_port" srvr 2>/dev/null | sed -n 's/^Zookeeper version: \([0-9.]*\).*/\1/p'
)

# UNIT CONFIG HOW VERSION: reinstalls VERSION for a rollback.
zk_install_again() {
	quorate_install_version ZooKeeper "$1" "$2" "$4" "$3"
}

# SERVICE VERSION: ends the upgrade of a server that is healthy with VERSION, and deletes its files. After a successful upgrade,
# it clears the mark `failed`. After a rollback, it records there which version did not start.
zk_over() {
	if [ "$(zk_upgrade_of "$1" version)" != "$2" ]; then
		quorate_unmark "$1" failed
	else
		zk_program=$(zk_upgrade_of "$1" program)
		[ -z "$zk_program" ] || quorate_mark "$1" failed "program=$zk_program"
	fi && quorate_clear_upgrade "$1" ZooKeeper
}

# SERVICE KEY: prints the value of KEY in the mark `former`.
zk_upgrade_of() {
	sed -n "s/^$2=//p" "/var/lib/quorate/$1/former" 2>/dev/null
}
