# Prepares a quorum of one voter from a copy of a controller's data (S19). recovery.ts explains the method.
# shellcheck disable=SC2016 # The quoted text is for bash.

# DIR EPOCH: marks the log in DIR as part of the recovery that began with this epoch. `kafka_ids` adds it to the cluster id.
kafka_mark_recovery() {
	kafka_as_user sh -ec 'mkdir -p -- "$1" && echo "$2" >"$1/quorate-recovery"' - "$1/__cluster_metadata-0" "$2"
}

# EPOCH OFFSET MEMBER LISTENER HOST PORT: prints a control batch with one VotersRecord v0, in which MEMBER is the only voter.
kafka_voters_batch() {
	kafka_bash 60 '
		varint() {
			local n=$(($1 * 2))
			if ((n < 128)); then printf %02x $n; else printf %02x%02x $((n & 127 | 128)) $((n >> 7)); fi
		}
		crc32c() {
			local crc=0xffffffff i
			for ((i = 0; i < ${#1}; i += 2)); do
				((crc ^= 16#${1:i:2}))
				for _ in {1..8}; do ((crc = crc >> 1 ^ (crc & 1) * 0x82f63b78)); done
			done
			printf %08x $((crc ^ 0xffffffff))
		}
		encode "$votersRecord" "${@:3}" && value=$encoded
		# The key is the type 6, KRAFT_VOTERS.
		record=0000000800000006$(varint $((${#value} / 2)))${value}00
		printf -v now %016x $(($(date +%s) * 1000))
		# The attribute 0x20 makes it a control batch. It has no producer.
		checked=002000000000$now${now}ffffffffffffffffffffffffffff00000001$(varint $((${#record} / 2)))$record
		printf -v batch %016x%08x%08x02%s%s "$2" $((${#checked} / 2 + 9)) "$1" "$(crc32c "$checked")" "$checked"
		bytes "$batch"
		printf %b "$bytes"
	' "$@"
}

# LOG: removes a torn last batch from the log in this directory, and prints `EPOCH END_OFFSET`. As at Kafka's own start, a snapshot
# that is ahead replaces the segments.
kafka_trim_log() (
	# newest is the highest `EPOCH END_OFFSET` of the log and the snapshots. end is `EPOCH END_OFFSET BYTES` of the last segment.
	newest=$(kafka_log_ends "${1%/*}" | sort -n -k 1,1 -k 2,2 | tail -n 1) segment=''
	for file in "$1"/*.log; do [ ! -s "$file" ] || segment=$file; done
	[ -z "$segment" ] || end=$(kafka_last_batch "$segment" 0)
	[ -n "$newest" ] && { [ -z "$segment" ] || [ -n "$end" ]; } || { quorate_fail "the end of the log cannot be read"; exit; }
	# Removes the leading zeros that the numbers have in the name of a snapshot.
	newest=$(echo "$newest" | awk '{ printf "%.0f %.0f", $1, $2 }')
	if [ -n "$segment" ] && [ "${end% *}" = "$newest" ]; then
		# A batch of the metadata log has at most 8 MB, so a longer rest is a damaged log.
		[ $(($(stat -c %s -- "$segment") - ${end##* })) -le 8388608 ] || { quorate_fail "${segment##*/} is damaged"; exit; }
		kafka_as_user truncate -s "${end##* }" -- "$segment"
	elif [ ! -s "$1/$(printf %020d-%010d "${newest#* }" "${newest% *}").checkpoint" ]; then
		# The index leads to batches behind one that cannot be read.
		quorate_fail "${segment##*/} is damaged"
	else
		kafka_as_user rm -f -- "$1"/*.log "$1"/*index "$1"/*.snapshot "$1/leader-epoch-checkpoint"
	fi && echo "$newest"
)

# UNIT HOME LOG [FLAG]: prints the newest snapshot and the segments with Kafka's own tool, and then its exit code.
# Reads: kafka_dump_seconds (from kafka_registered_brokers).
kafka_dump_log() (
	quorate_enter "$3" && kafka_tool_user "$1" "$2" && work=$(mktemp -d /var/tmp/quorate-dump.XXXXXX) || exit
	trap 'rm -rf -- "$work"' EXIT
	trap 'exit 1' HUP INT TERM
	# The owner of the tools may not be able to read the data of a unit that runs as root.
	quorate_user_can -r "$PWD" || {
		for file in *.checkpoint *.log; do [ ! -e "$file" ] || quorate_copy "$file" "$work/$file" || exit; done
		cd -- "$work" || exit
	}
	# Builds a list with commas: the newest snapshot, which sorts last, and then all segments.
	for file in *.checkpoint; do files=$file; done
	[ -e "$files" ] || files=''
	for file in *.log; do files=$files${files:+,}$file; done
	kafka_run_tool "$work" timeout "${kafka_dump_seconds:-0}" "$2/bin/kafka-dump-log.sh" --files "$files" ${4+"$4"} 2>&1
	echo "exit code $?"
)

# UNIT HOME DIR ADVICE: fails unless the quorum is dynamic and no voter is a broker. For lost hosts, only the log shows that.
kafka_needs_dedicated_voters() (
	# awk tracks which node ids are registered brokers, and compares them with the last record of voters.
	why=$(kafka_dump_log "$1" "$2" "$3/__cluster_metadata-0" --cluster-metadata-decoder | awk '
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
	[ -z "$why" ] || quorate_fail "$why. Nothing was changed; $4"
)

# UNIT HOME LOG: verifies all checksums. Kafka would truncate the log at a corrupt batch, and lose the new voters.
kafka_verify_log() {
	kafka_dump_log "$@" | awk '
		/^Dumping / { file = $2 ": " }
		why == "" && /isvalid: false|invalid bytes|Exception|^exit code [1-9]/ { why = file $0 }
		/isvalid: true/ { valid++ }
		END { if (why != "" || !valid) { print "kafka-dump-log.sh cannot verify the log: " why; exit 1 } }' >&2
}

# UNIT DIR HOME LISTENER HOST PORT EPOCH: builds the data of the new quorum beside DIR, which is only read. EPOCH is that of the
# latest known recovery.
# Reads: epoch (from kafka_make_only_voter); quorate_next (from quorate_next).
kafka_prepare_recovery() (
	# The command of a run that was killed may still be at work.
	exec 9>"/run/quorate-recovery-$1.lock" && flock 9 || exit
	dir=$(quorate_real_path "$2") && quorate_stopped "$1" java "$dir" && ids=$(kafka_disk_id "$dir") || exit
	member=${ids#* }
	kafka_find_user "$1" && quorate_next "$dir" && cd / && rm -rf -- "$quorate_next" || exit
	trap 'rm -rf -- "$quorate_next"' EXIT
	quorate_private_dir "$quorate_next" && quorate_give /proc/self/fd/6/. &&
		kafka_as_user find "$dir" -mindepth 1 -maxdepth 1 \( -name meta.properties -o -name bootstrap.checkpoint -o -name __cluster_metadata-0 \) \
			-exec cp -RL -t "$quorate_next" -- {} + || exit
	kafka_make_only_voter "$1" "$quorate_next" "$3" "$4" "$5" "$6" "$7" &&
		kafka_mark_recovery "$quorate_next" "$epoch" && sync -f -- "$quorate_next" || exit
	trap - EXIT
)

# The same arguments, with a copy as DIR: appends the record that makes $member the only voter. Sets end, that of the old log, and epoch.
# Reads: member (from kafka_load or kafka_prepare_recovery).
kafka_make_only_voter() {
	log=$2/__cluster_metadata-0
	end=$(kafka_trim_log "$log") || return
	# The given-up voters may go on electing leaders, and must not count up to the new epoch. The clock tells two recoveries of one log apart.
	epoch=$(quorate_clock) least=$((${end% *} > $7 ? ${end% *} : $7))
	[ "$epoch" -gt $((least + 1000000)) ] || epoch=$((least + 1000000 + epoch % 1000000))
	segment=$log/$(printf %020d "${end#* }").log
	kafka_voters_batch "$epoch" "${end#* }" "$member" "$4" "$5" "$6" | kafka_as_user tee -- "$segment" >/dev/null
	[ -n "$(kafka_last_batch "$segment" 0)" ] || { quorate_fail "cannot write $segment"; return; }
	kafka_as_user rm -f -- "$log/quorum-state" && kafka_verify_log "$1" "$3" "$log"
}

# DIR: `kafka_disk_id` for `quorate_succeed`, which writes the cluster id of the prepared data into the latch and compares the two.
kafka_recovery_id() (
	case $1 in *.quorate-next) [ -d "$1/__cluster_metadata-0" ] || exit 1 ;; esac
	ids=$(kafka_ids "$1") || exit
	case $1 in
	*.quorate-next) ;;
	*) grep -qsxF "clusterId=${ids%% *}" /var/lib/quorate/*/latch || ids=$(kafka_disk_id "$1") || exit ;;
	esac
	printf '%s\n' "$ids"
)
