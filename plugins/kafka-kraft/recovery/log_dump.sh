# Reads a metadata log with Kafka's own tool, kafka-dump-log.sh. LOG is the directory __cluster_metadata-0.

# UNIT HOME LOG [FLAG]: prints the newest snapshot and all segments of the log, and then the line `exit code N`.
# Reads: kafka_dump_seconds (from kafka_registered_brokers).
kafka_dump_log() (
	unit=$1 home=$2 log=$3
	shift 3
	quorate_enter "$log" || exit
	kafka_tool_user "$unit" "$home" || exit
	work=$(mktemp -d /var/tmp/quorate-dump.XXXXXX) || exit
	trap 'rm -rf -- "$work"' EXIT
	trap 'exit 1' HUP INT PIPE TERM

	# The user of the tools may not be able to read the data of a unit that runs as root. It then gets a copy.
	if ! quorate_user_can -r "$PWD"; then
		for file in *.checkpoint *.log; do
			if [ -e "$file" ]; then
				quorate_copy "$file" "$work/$file" || exit
			fi
		done
		cd -- "$work" || exit
	fi

	# Build a list with commas: the newest snapshot, which sorts last, and then all segments.
	for snapshot in *.checkpoint; do files=$snapshot; done
	if [ ! -e "$files" ]; then files=''; fi
	for segment in *.log; do files=${files:+$files,}$segment; done
	kafka_run_tool "$work" timeout "${kafka_dump_seconds:-0}" "$home/bin/kafka-dump-log.sh" --files "$files" ${1+"$1"} 2>&1
	echo "exit code $?"
)

# UNIT HOME DIR ADVICE: fails unless the quorum is dynamic, and no voter is also a broker. For lost hosts, only the log shows that.
kafka_needs_dedicated_voters() (
	unit=$1 home=$2 dir=$3 advice=$4
	# awk records which node ids are registered as brokers, and compares them with the ids in the last record of voters.
	problem=$(kafka_dump_log "$unit" "$home" "$dir/__cluster_metadata-0" --cluster-metadata-decoder | awk '
		function after(key, text) { return substr(text, index(text, key) + length(key)) + 0 }
		/"type":"(UN)?REGISTER_BROKER_RECORD"/ { broker[after("\"brokerId\":", $0)] = /"type":"REGISTER/ }
		/ KRaftVoters [{]/ { count = split($0, voters, /"voterId"/) }
		/^exit code 0$/ { read = 1 }
		END {
			for (i = 2; i <= count; i++) if (broker[after(":", voters[i])]) combined = after(":", voters[i])
			if (!read) print "kafka-dump-log.sh cannot read the log"
			else if (combined != "") print "voter " combined " is also a broker, so it could not be fenced if it returns"
			else if (count < 2) print "the log names no voters, so the quorum is static"
		}') || exit
	if [ -n "$problem" ]; then
		quorate_fail "$problem. Nothing was changed; $advice"
	fi
)

# UNIT HOME LOG: fails unless the log has batches, and all their checksums are valid. Kafka would truncate the log at a corrupt
# batch, and so lose the record of the new voters behind it.
kafka_verify_log() {
	kafka_dump_log "$@" | awk '
		/^Dumping / { file = $2 ": " }
		why == "" && /isvalid: false|invalid bytes|Exception|^exit code [1-9]/ { why = file $0 }
		/isvalid: true/ { valid++ }
		END { if (why != "" || !valid) { print "kafka-dump-log.sh cannot verify the log: " why; exit 1 } }' >&2
}
