# Finds the servers of a host that are stopped, for `quorate init --from`.

# ID: replaces a call of a start script by the command line that the script would run (bin/zkServer.sh and bin/zkEnv.sh, or
# Kafka's zookeeper-server-start.sh).
# Reads: conf, file, home (from zk_start_config); quorate_proc (from zk_probe_stopped).
# Reads: zk_main (from plugins/zookeeper/adopt/probe.sh).
zk_as_java() (
	# This folder imitates /proc/PID for the stopped unit, so that it can be read like a running server.
	folder=$quorate_proc/$1
	cd -- "$folder/cwd" || exit
	# A class path that a shell computes is missing, so that the main class follows its flag.
	if quorate_process_has_word "$1" "$zk_main" && [ "$(quorate_class_path "$1")" != "$zk_main" ]; then exit 0; fi
	start_text=$(cat -- "$folder/text") && command -v -- "$(start_words | head -n 1)" >/dev/null || exit
	zk_start_config
	# The class path: the folder with ZooKeeper's jar in the layout of Apache, Kafka or Confluent, or else Debian's jar.
	classes=''
	for one in "$home/lib" "$home/libs" "$home/share/java/kafka"; do
		for jar in "$one"/zookeeper-[0-9]*.jar; do [ ! -e "$jar" ] || classes="$one/*"; done
	done
	[ -n "$classes" ] || [ ! -e /usr/share/java/zookeeper.jar ] || classes=/usr/share/java/zookeeper.jar
	# The Java of JAVA_HOME, or else the one in PATH.
	java=$(quorate_process_variable "$1" JAVA_HOME)/bin/java
	[ "$java" != /bin/java ] && [ -x "$java" ] || java=$(command -v java)
	# The -D and -X flags in variables such as SERVER_JVMFLAGS or KAFKA_OPTS, and in the files that the start script sources.
	flags=$({ quorate_process_variable "$1" '[A-Z_]*\(JVMFLAGS\|OPTS\)' && cat -- "$conf/java.env" "$conf/zookeeper-env.sh"; } 2>/dev/null |
		grep -v '^[[:space:]]*#' | grep -oE -- "-[DX][^[:space:]\"']+")
	set -f
	# shellcheck disable=SC2086
	quorate_replace_words "$1" "$java" $flags ${classes:+-cp "$classes"} "$zk_main" "$file"
	ln -sfn -- "$(readlink -m -- "$java")" "$folder/exe"
)

# Reads: quorate_launch_command, quorate_launch_names (from src/playbook/contract/launch.ts).
zk_probe_stopped() {
	quorate_find_stopped "$quorate_launch_names" "$quorate_launch_command"
	while read -r id where unit _; do
		[ "$where" = host ] && zk_as_java "$id" && zk_probe_one "$id" "$unit" :
	done <stopped.out
	quorate_proc=''
}
