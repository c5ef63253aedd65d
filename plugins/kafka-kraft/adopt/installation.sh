# Reads how Kafka is installed and started. Units, scripts and command lines may hold passwords, so only known words leave the node.

# HOME NAME: prints the path of a tool. Confluent's tools have no `.sh`.
kafka_find_tool() {
	for kafka_file in "$1/bin/${2%.sh}.sh" "$1/bin/${2%.sh}"; do [ ! -x "$kafka_file" ] || { printf '%s\n' "$kafka_file"; return; }; done
	quorate_refuse "$1/bin/${2%.sh}.sh is missing" "install Kafka there, or set \`home\` under \`options:\`"
}

# UNIT: prints its JAVA_HOME, if the unit or one of its files sets one.
kafka_java_home() {
	kafka_start_text "$1" | grep -oE "JAVA_HOME=[\"']?/[^ \"';]*" | sed 's|^[^/]*||' |
		while read -r one; do [ ! -x "$one/bin/java" ] || printf '%s\n' "$one"; done | tail -n 1
}

# CONFIG: the part of the node check that reads the process, and the unit unless the start guard makes that needless.
# Reads: pid, unit (from the caller).
kafka_check_start() {
	kafka_line=''
	if [ -n "$pid" ] && [ -s pids.out ] && ! quorate_is_shell "$pid"; then
		ask arguments 0 kafka_arguments "$pid"
		# `read` drops the NULs between the arguments.
		read -r kafka_line <arguments.out
		# The process may name the same file by another path.
		case $kafka_line in *"kafka.Kafka$1"*) ;; *) [ ! "$(kafka_config_of "$pid")" -ef "$1" ] || tell same-config yes ;; esac
		case $kafka_line in *kafka-clients-*) ;; *) ask jar 0 kafka_opened_jar "$pid" ;; esac
	fi
	# The unit is not read if Kafka runs, the node has a latch, and the check has nothing to report about the start guard.
	[ -n "$kafka_line" ] && [ -s latch.out ] && [ ! -e guard.out ] || ask command 0 kafka_start_words "$unit" "$1"
}

# PID: prints its jar kafka-clients, and Kafka's own arguments.
# Reads: kafka_keys (from kafka_set_keys).
kafka_arguments() {
	kafka_set_keys
	# From the main class on, sed prints every argument. It removes the value of each KEY=VALUE whose key the check does not need.
	# shellcheck disable=SC2016 # The quoted text is for sed.
	quorate_filter_words "$1" sed -znE 's/.*(kafka-clients-[^:/]*\.jar).*/\1/p
		/^kafka\.Kafka$/,${ /^(--override=)?('"$kafka_keys"')=/!s/^((--override=)?[^=]*)=.*/\1/; p }'
}

# PID: prints a path to the properties file of a Kafka server, or nothing.
# Reads: quorate_proc (from quorate_find_stopped).
kafka_config_of() {
	# The file is the argument after the main class. A relative path gets the prefix /proc/PID/cwd, and an absolute one
	# /proc/PID/root.
	quorate_filter_words "$1" sed -zn "/^kafka\.Kafka\$/{n;s|^[^/]|${quorate_proc:-/proc}/$1/cwd/&|;t found;s|^|${quorate_proc:-/proc}/$1/root|;:found;p;q}" |
		tr -d '\000'
}

# PID: prints the name of its jar kafka-clients. Confluent's class path has only wildcards.
kafka_opened_jar() {
	readlink -- "/proc/$1/fd"/? "/proc/$1/fd"/?? "/proc/$1/fd"/??? | grep -o -m 1 'kafka-clients-[0-9][^/]*\.jar'
}

# UNIT: prints the sources of its start. kafka-run-class only has defaults.
kafka_start_text() {
	start_sources "$1" kafka-run-class
}

# UNIT FILE: prints what adopt/start.ts reads of that text: `format` and its flags, overrides, FILE if it is named, and `other-file`.
# Reads: kafka_equal_keys (from plugins/kafka-kraft/settings/table.ts); kafka_keys (from kafka_set_keys).
kafka_start_words() (
	text=$(kafka_start_text "$1") || exit
	[ -n "$text" ] || exit 0
	kafka_set_keys
	# In the pipeline below, sed spells out the short flags of `format`, and grep picks the relevant words. The loop passes on
	# flags and `# SOURCE` headings, and reduces each properties file to FILE or `other-file`.
	case $text in *"$2"*) printf '%s\n' "$2" ;; esac
	printf '%s\n' "$text" |
		sed -E '/storage[^ ]* +format /I{s/ -s\b/ --standalone/;s/ -I\b/ --initial-controllers/;s/ -N\b/ --no-initial-controllers/}' |
		grep -oiE "^# .*|storage[[:alnum:]_.\"'}]* +format\b|--standalone|--(no-)?initial-controllers|--override[= ]+[\"']?($kafka_keys|$kafka_equal_keys)=[^ \"']*|[[:alnum:]_./@+-]*\.properties" |
		while read -r word; do
			case $word in
			'# '* | --*) printf '%s\n' "$word" ;;
			*log4j*) ;;
			*.properties)
				if [ -f "$word" ] && [ ! "$word" -ef "$2" ]; then
					echo other-file
				elif [ -f "$word" ] || [ "${2%/"${word#*/}"}" != "$2" ]; then
					printf '%s\n' "$2"
				fi
				;;
			*) echo format ;;
			esac
		done
)

# HOME: tests that a controller can be formatted and started here. It starts no JVM.
# Reads: dir, unit (from the caller); kafka_user (from kafka_find_user).
kafka_needs_tools() {
	kafka_find_tool "$1" kafka-storage >/dev/null && kafka_needs_no_plain_format "$unit" || return
	kafka_needs_java || return
	kafka_pid=$(quorate_pids java "$unit" "$dir" | head -n 1)
	[ -z "$kafka_pid" ] || { kafka_find_user "$unit" && [ "$(stat -c %u "/proc/$kafka_pid")" = "$kafka_user" ]; } ||
		quorate_refuse "Kafka runs as another user than $unit, so it could not use a directory that Quorate formats" "set User= in $unit"
}

# UNIT: prints an ExecStartPre= that is a `format` without a flag for the quorum. Unless controller.quorum.voters is set, that fails, even
# on a formatted disk.
kafka_plain_format() {
	sv_value "$1" ExecStartPre | grep -E 'path=[^;]*kafka-storage.* format .*ignore_errors=no' |
		grep -vE -- ' (--standalone|--(no-)?initial-controllers|-[sIN])\b'
}

# UNIT: prints the script, or the unit with a shell command, that runs such a `format` on a formatted disk too.
kafka_scripted_format() (
	text=$(kafka_start_text "$1")
	# A script is fine if it has a flag for the quorum, or tests whether meta.properties exists.
	! printf '%s\n' "$text" | grep -qE -- '--standalone|--(no-)?initial-controllers|-[efs] [^ ]*meta\.properties' || exit 0
	# sed remembers the last `# SOURCE` heading, and skips commands that may fail or have a short flag for the quorum. It prints
	# that heading at the first `format` with --ignore-formatted.
	printf '%s\n' "$text" | sed -nE '/^# /h; /ignore_errors=yes|\|\| *(true|:)| format.* -[sIN]\b/d
		/storage[^ ]* +format.* (--ignore-formatted|-g)\b/I{g;s/^# //p;q}'
)

# UNIT: refuses if the unit runs a `format` that needs controller.quorum.voters.
# A joining node has no controller.quorum.voters, unless $kafka_static says that the quorum is static.
# Reads: kafka_static (from the caller).
kafka_needs_no_plain_format() {
	[ -z "${kafka_static-}" ] || return 0
	if kafka_plain_format "$1" >/dev/null; then
		quorate_refuse "$1 runs a \`format\` that fails on a node that joins a dynamic quorum" "delete that ExecStartPre=, and run \`systemctl daemon-reload\`"
	else
		kafka_source=$(kafka_scripted_format "$1")
		[ -z "$kafka_source" ] || quorate_refuse "$kafka_source runs a \`format\` that fails on a node that joins a dynamic quorum" "delete that command"
	fi
}

# FILE: the restart preflight of a member whose FILE has no controller.quorum.voters, which an operator deletes after a conversion.
# Reads: unit (from the caller).
kafka_can_return() {
	! kafka_plain_format "$unit" | grep -qF -- "$1" ||
		quorate_stays "$unit runs a \`format\` that fails without controller.quorum.voters" "delete that ExecStartPre=, and run \`systemctl daemon-reload\`"
}

# HOST:PORT NODE_ID FIX: refuses if that controller runs with auto-join.
kafka_needs_no_auto_join() {
	# shellcheck disable=SC2016
	kafka_value=$(kafka_bash 7 '
		connect "$1"
		call "$describeAutoJoin" "$2"
		succeeded $configError || fail "controller $2 does not show its settings (error $number); an authorizer must allow DescribeConfigs on the cluster"
		[[ $answer != *$autoJoinEnabled* ]] || echo true
	' "$1" "$2") || return
	[ -z "$kafka_value" ] || quorate_refuse "controller $2 still runs with auto-join, so it would undo its removal" "$3"
}
