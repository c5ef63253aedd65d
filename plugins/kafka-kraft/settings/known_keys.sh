# Asks the installed Kafka about properties, without a start; see inspection.ts.

# UNIT HOME NAME ARGUMENT…: runs a tool of Kafka as the unit's user, and prints all its output. The last argument is followed by a
# file with the text of standard input.
kafka_run_on_text() (
	tool=$(kafka_find_tool "$2" "$3" 2>/dev/null) || { echo "Kafka is not installed in $2"; exit 1; }
	kafka_tool_user "$1" "$2"
	shift 3
	work=$(mktemp -d /run/quorate.XXXXXX) && trap 'rm -rf -- "$work"' EXIT && trap 'exit 143' HUP INT PIPE TERM || exit
	chmod 711 -- "$work" && mkdir -m 700 -- "$work/log" && cat >"$work/log/properties" && cd -- "$work" || exit
	kafka_run_tool "$work/log" timeout 35 "$tool" "$@" "$work/log/properties" 2>&1
)

# UNIT HOME: prints the name of each property. The class prints their documentation, and ignores its arguments.
kafka_known_keys() {
	kafka_text=$(kafka_run_on_text "$1" "$2" kafka-run-class kafka.server.KafkaConfig </dev/null) ||
		{ quorate_fail "$(printf '%s\n' "$kafka_text" | tail -n 1)"; return; }
	# The documentation is HTML, with a heading <h4>…<a …>node.id</a></h4> for each property.
	printf '%s\n' "$kafka_text" | sed -n 's/^<h4>.*>\([^<>][^<>]*\)<\/a><\/h4>.*/\1/p'
}

# UNIT HOME FILE KEY=VALUE…: prints Kafka's error if it accepts FILE only without these changes. A new node has no such file yet.
kafka_rejects() (
	unit=$1 home=$2 file=$3
	shift 3
	why=$(kafka_parse_error "$@") && ! kafka_parse_error >/dev/null && printf '%s\n' "$why"
)

# KEY=VALUE…: the part of kafka_rejects that parses. 1: there is no error.
# Reads: file, home, unit (from kafka_rejects).
kafka_parse_error() {
	# Without a usable file, the changes are tested on top of the minimal properties of a controller.
	kafka_lines_of "$file" process.roles >/dev/null 2>&1 || set -- process.roles=controller node.id=1 controller.listener.names=CONTROLLER \
		listeners=CONTROLLER://localhost:9093 controller.quorum.bootstrap.servers=localhost:9093 "$@"
	kafka_properties "$file" "$@" | kafka_run_on_text "$unit" "$home" kafka-storage info --config |
		sed -nE 's/^.*(ConfigException|IllegalArgumentException): (requirement failed: )?//p' | head -n 1 | grep .
}
