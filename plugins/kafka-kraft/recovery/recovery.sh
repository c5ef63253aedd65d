# Prepares a quorum of one voter from a copy of a controller's data (S19). It appends a record to the copied log that makes this
# controller the only voter. recovery.ts explains the method.
#
# A position in the log is written as `EPOCH OFFSET`.

# UNIT DIR HOME LISTENER HOST PORT LAST_RECOVERY: builds the data of the new quorum beside DIR, which is only read. The controller
# listens at HOST:PORT. LAST_RECOVERY is the epoch of the latest known recovery, or 0.
# Reads: kafka_new_epoch (from kafka_make_only_voter); quorate_next (from quorate_next).
kafka_prepare_recovery() (
	unit=$1 home=$3 listener=$4 host=$5 port=$6 last_recovery=$7
	# The same command of a run that was killed may still be running.
	exec 9>"/run/quorate-recovery-$unit.lock" || exit
	flock 9 || exit
	dir=$(quorate_real_path "$2") || exit
	quorate_stopped "$unit" java "$dir" || exit
	ids=$(kafka_disk_id "$dir") || exit
	member=${ids#* }
	kafka_find_user "$unit" || exit
	quorate_next "$dir" || exit
	cd / || exit

	# A later run would activate the directory $quorate_next, so it is deleted again unless this function reaches its end.
	rm -rf -- "$quorate_next" || exit
	trap 'rm -rf -- "$quorate_next"' EXIT
	quorate_private_dir "$quorate_next" || exit
	quorate_give /proc/self/fd/6/. || exit
	kafka_as_user find "$dir" -mindepth 1 -maxdepth 1 \( -name meta.properties -o -name bootstrap.checkpoint -o -name __cluster_metadata-0 \) \
		-exec cp -RL -t "$quorate_next" -- {} + || exit
	kafka_make_only_voter "$unit" "$home" "$quorate_next" "$member" "$listener" "$host" "$port" "$last_recovery" || exit
	kafka_mark_recovery "$quorate_next" "$kafka_new_epoch" || exit
	sync -f -- "$quorate_next" || exit
	trap - EXIT
)

# UNIT HOME COPY MEMBER LISTENER HOST PORT LAST_RECOVERY: appends the record that makes MEMBER the only voter to the log in COPY.
# Sets kafka_old_end to the position at which the old log ended, and kafka_new_epoch to the epoch of the record.
kafka_make_only_voter() {
	voter_unit=$1 voter_home=$2 voter_log=$3/__cluster_metadata-0 voter_member=$4
	voter_listener=$5 voter_host=$6 voter_port=$7 voter_last_recovery=$8
	kafka_old_end=$(kafka_trim_log "$voter_log") || return
	voter_offset=${kafka_old_end#* }
	kafka_new_epoch=$(kafka_recovery_epoch "${kafka_old_end% *}" "$voter_last_recovery") || return

	# A segment is named after its first offset.
	voter_segment=$voter_log/$(printf %020d "$voter_offset").log
	kafka_voters_batch "$kafka_new_epoch" "$voter_offset" "$voter_member" "$voter_listener" "$voter_host" "$voter_port" |
		kafka_as_user tee -- "$voter_segment" >/dev/null
	if [ -z "$(kafka_last_batch "$voter_segment" 0)" ]; then
		quorate_fail "cannot write $voter_segment"
		return
	fi
	# The file quorum-state has the old leader and epoch.
	kafka_as_user rm -f -- "$voter_log/quorum-state" || return
	kafka_verify_log "$voter_unit" "$voter_home" "$voter_log"
}

# LOG_EPOCH LAST_RECOVERY: prints the epoch of a new recovery. The voters that are given up may keep holding elections, and must not
# count up to it, so it is at least a million above both arguments. The clock makes two recoveries of the same log differ.
kafka_recovery_epoch() (
	log_epoch=$1 last_recovery=$2
	clock=$(quorate_clock)
	lowest=$(((log_epoch > last_recovery ? log_epoch : last_recovery) + 1000000))
	if [ "$clock" -gt "$lowest" ]; then
		echo "$clock"
	else
		echo $((lowest + clock % 1000000))
	fi
)

# LOG: removes a torn last batch from the log in this directory, and prints the position of its end. If a snapshot is ahead of the
# segments, they are deleted, as at Kafka's own start.
kafka_trim_log() (
	log=$1
	# The highest position among the segments and the snapshots.
	newest=$(kafka_log_ends "${log%/*}" | sort -n -k 1,1 -k 2,2 | tail -n 1)
	last_segment=''
	for segment in "$log"/*.log; do
		if [ -s "$segment" ]; then last_segment=$segment; fi
	done
	# `EPOCH OFFSET BYTES` at the end of the last complete batch in that segment.
	last_batch=''
	if [ -n "$last_segment" ]; then
		last_batch=$(kafka_last_batch "$last_segment" 0)
		# Without a readable batch, the end is unknown.
		if [ -z "$last_batch" ]; then newest=''; fi
	fi
	if [ -z "$newest" ]; then
		quorate_fail "the end of the log cannot be read"
		exit
	fi
	# Remove the leading zeros that the numbers have in the name of a snapshot.
	newest=$(echo "$newest" | awk '{ printf "%.0f %.0f", $1, $2 }')

	if [ -n "$last_segment" ] && [ "${last_batch% *}" = "$newest" ]; then
		complete_bytes=${last_batch##* }
		# A batch of the metadata log has at most 8 MiB. So a longer rest is damage, not a torn batch.
		if [ $(($(stat -c %s -- "$last_segment") - complete_bytes)) -gt 8388608 ]; then
			quorate_fail "${last_segment##*/} is damaged"
			exit
		fi
		kafka_as_user truncate -s "$complete_bytes" -- "$last_segment" || exit
	elif [ -s "$log/$(printf %020d-%010d "${newest#* }" "${newest% *}").checkpoint" ]; then
		kafka_as_user rm -f -- "$log"/*.log "$log"/*index "$log"/*.snapshot "$log/leader-epoch-checkpoint" || exit
	else
		# No snapshot has that position. So the index has led to batches behind one that cannot be read.
		quorate_fail "${last_segment##*/} is damaged"
		exit
	fi
	echo "$newest"
)

# DIR EPOCH: marks the log in DIR as a part of the recovery that began with this epoch. Kafka's cluster id stays the same, so
# kafka_ids appends the epoch to it, which tells the new cluster from the old one.
kafka_mark_recovery() (
	log=$1/__cluster_metadata-0 epoch=$2
	# shellcheck disable=SC2016 # The inner shell expands its arguments.
	kafka_as_user sh -ec 'mkdir -p -- "$1" && echo "$2" >"$1/quorate-recovery"' - "$log" "$epoch"
)

# DIR: prints the ids of the data for quorate_succeed, which writes the prepared data's cluster id into the latch, and later compares
# the two. So the new cluster's id is printed in full. Old data gets the shortened id of kafka_disk_id, which is fit for a file name.
kafka_recovery_id() (
	dir=$1
	case $dir in
	*.quorate-next)
		[ -d "$dir/__cluster_metadata-0" ] || exit 1
		ids=$(kafka_ids "$dir") || exit
		;;
	*)
		ids=$(kafka_ids "$dir") || exit
		if ! grep -qsxF "clusterId=${ids%% *}" /var/lib/quorate/*/latch; then
			ids=$(kafka_disk_id "$dir") || exit
		fi
		;;
	esac
	printf '%s\n' "$ids"
)
