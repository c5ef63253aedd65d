# Discovers the KRaft controllers on a host for `quorate init --from`, and changes nothing; see adopt.ts.

# Prints `PID WHERE UNIT` for each running controller, and lists every Kafka server in the file .servers.
# Brokers are left out, so that a ZooKeeper beside one stays the only service of its host.
kafka_controllers() {
	# shellcheck disable=SC2046 # The ids are words.
	quorate_processes "$(quorate_server_name java $(quorate_pids_with_word kafka.Kafka))" | while read -r id where unit; do
		file=$(kafka_config_of "$id") && [ -n "$file" ] || continue
		echo "$id" >>.servers
		! { kafka_settings "$file" || echo unreadable; } | grep -q 'process\.roles.*controller\|^unreadable' || printf '%s %s %s\n' "$id" "$where" "$unit"
	done
}

# PID PATH: prints PATH in a form that stays valid after an upgrade. It may be relative to the directory of the process.
# Reads: quorate_proc (from quorate_find_stopped).
kafka_lasting() {
	case $2 in /*) kafka_path=$2 ;; *) kafka_path=$(readlink -- "${quorate_proc:-/proc}/$1/cwd")/$2 ;; esac
	# `..` may follow a link.
	[ "$(realpath -ms -- "$kafka_path")" -ef "$kafka_path" ] || kafka_path=$(realpath -e -- "$kafka_path") || return
	quorate_unversioned "$kafka_path"
}

# PID: prints the installation in its class path.
kafka_home_of() {
	# Splits the arguments and variables into paths, and cuts a path such as /opt/kafka/libs/* down to its installation. The first
	# installation that has Kafka's tools is printed.
	{ quorate_process_words "$1" && quorate_process_variables "$1"; } | tr ':=' '[\n*]' |
		sed -nE 's#(^|/)(libs|share/java/kafka)/(kafka-clients-[^/]*|\*)$#\1.#p' | while read -r one; do
		one=$(kafka_lasting "$1" "$one") && kafka_find_tool "$one" kafka-storage >/dev/null && printf '%s\n' "$one" && break
	done
}

# ID: replaces a call of a start script by the command line that the script would run. Fails unless that is a controller's.
# Reads: quorate_proc (from quorate_find_stopped).
kafka_as_java() (
	folder=$quorate_proc/$1
	program=$(quorate_process_words "$1" | head -n 1)
	case ${program##*/} in kafka-*)
		program=$(cd -- "$folder/cwd" && command -v -- "$program") || exit
		[ ! -L "$program" ] || program=$(readlink -m -- "$program")
		jars=${program%/bin/*}/libs
		[ -d "$jars" ] || jars=${program%/bin/*}/share/java/kafka
		# shellcheck disable=SC2046 # The words of a stopped unit have no spaces.
		(set -f && quorate_replace_words "$1" java -cp "$jars/*" kafka.Kafka $(quorate_process_words "$1" | sed -n '/\.properties$/,$p'))
		;;
	esac
	config=$(kafka_config_of "$1")
	if kafka_settings "$config" | grep -q 'process\.roles.*controller'; then exit 0; fi
	# A missing or mistyped role may be the reason why a controller is stopped.
	grep -q '^[[:space:]]*controller\.listener\.names' -- "$config" &&
		! grep -qE '^[[:space:]]*(process\.roles.*broker|zookeeper\.connect\b)' -- "$config"
)

# ID UNIT: asks about one controller.
# Reads: quorate_proc (from quorate_find_stopped).
kafka_probe_one() {
	file=$(kafka_config_of "$1") && file=${file#"${quorate_proc:-/proc}/$1/root"} && file=${file#"${quorate_proc:-/proc}/$1/cwd/"}
	ask "config.$1" 0 kafka_lasting "$1" "$file"
	read -r file <"config.$1.out" || return
	ask "settings.$1" 0 kafka_settings "$file"
	ask "arguments.$1" 0 kafka_arguments "$1"
	ask "command.$1" 0 kafka_start_words "$2" "$file"
	ask "home.$1" 0 kafka_home_of "$1"
	# Without one of these flags, the stop script ends every Kafka process on the host.
	! sv_value "$2" ExecStop | grep kafka-server-stop | grep -qvE -- '--(node-id|process-role)=' || tell "stops-all.$1" yes
}

# First, the running controllers.
ask processes 0 kafka_controllers
[ ! -s processes.out ] || ask servers 0 wc -l .servers
while read -r id where unit; do
	[ "$where" = host ] && kafka_probe_one "$id" "$unit" || continue
	ask "jar.$id" 0 kafka_opened_jar "$id"
	ask "user.$id" 0 stat -c %U -- "/proc/$id"
done <processes.out
# Then the stopped units. Only those that would start a controller stay in the answer `stopped`.
quorate_find_stopped "$quorate_launch_names" "$quorate_launch_command"
: >.controllers
while read -r id where unit rank; do
	[ "$where" = host ] && kafka_as_java "$id" || continue
	echo "$id $where $unit $rank" >>.controllers
	kafka_probe_one "$id" "$unit" && read -r home <"home.$id.out" || continue
	for file in "$home"/libs/kafka-clients-[0-9]* "$home"/share/java/kafka/kafka-clients-[0-9]*; do
		[ ! -e "$file" ] || tell "jar.$id" "${file##*/}"
	done
	user=$(sv_value "$unit" User)
	tell "user.$id" "${user:-root}"
done <stopped.out
mv -- .controllers stopped.out
quorate_proc=''
