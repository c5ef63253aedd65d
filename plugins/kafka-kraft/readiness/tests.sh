# Tests what a controller needs to join; see needs.ts. They write only to a temporary folder in memory.

# Reads: unit (from the caller).
kafka_needs_java() {
	[ -n "$(kafka_java_home "$unit")" ] || quorate_needs_programs "or set JAVA_HOME in $unit" java
}

# HOME: tests that the Kafka in HOME runs with the installed Java, and can format an observer. Passes if Java or Kafka
# is missing, because other tests report that.
# Reads: unit (from the caller).
kafka_needs_release() (
	tool=$(kafka_find_tool "$1" kafka-storage 2>/dev/null) && kafka_needs_java 2>/dev/null || exit 0
	kafka_tool_user "$unit" "$1" && work=$(mktemp -d /run/quorate-tool-XXXXXX) && cd -- "$work" || exit
	trap 'rm -rf -- "$work"' EXIT
	trap 'exit 1' HUP INT PIPE TERM
	said=$(kafka_run_tool "$work" timeout 15 "$tool" format --help 2>&1)
	# Matches EXIT_CODE/OUTPUT. The help has this flag from Kafka 3.9 on. 124 means that the tool has timed out.
	case $?/$said in
	*--no-initial-controllers*) ;;
	124/*) exit 124 ;;
	0/*) quorate_refuse "the Kafka in $1 is older than 3.9, and cannot join a dynamic quorum" "install the release of the other controllers" ;;
	*)
		quorate_refuse "$tool does not run: $(printf '%s\n' "$said" | grep . | tail -n 1 | sed 's/^[[:space:]]*//' | cut -c 1-300)" \
			"install a Java that this Kafka supports, and all files of Kafka"
		;;
	esac
)

# Tests that everything the unit refers to exists, and that the unit can start a joining controller. A node without a
# unit gets one from Quorate.
# Reads: unit (from the caller).
kafka_needs_unit() {
	called=Kafka file=''
	quorate_unit_show && quorate_unit_fits && kafka_needs_no_plain_format "$unit"
}
