# Keeps the controllers that join a copy of a cluster away from the original.
#
# A joining controller replays the leader's log, and looks up the leader's address in the voters that it has read so far. Until it
# reaches the record of the recovery, those are the original's, so it would register there (seen with Kafka 4.4.0). If the leader
# has a snapshot from after the recovery, the controller starts from that snapshot, and never reads the old voters.

# NODE: refuses if this host could not write that snapshot.
kafka_needs_private_network() {
	if quorate_can_confine; then return 0; fi
	quorate_refuse "$1 cannot run Kafka in a private network, so the copy's controllers would contact the original" \
		"make the copy on a host with nsenter, network namespaces, and systemd 240 or later"
}

# ENDPOINT: adds such a snapshot to the data that kafka_prepare_recovery has built. Kafka writes it on a copy of that data, in a
# private network. ENDPOINT is the HOST:PORT of this controller, which a leader records among the voters.
# Reads: dir (from the caller); kafka_listener (from kafka_bash); quorate_next (from quorate_next).
# Reads: quorate_test_dir (from quorate_test_folder); snapshot_file (from kafka_finds_first_snapshot).
kafka_add_first_snapshot() {
	snapshot_endpoint=$1
	kafka_site
	quorate_next "$dir" || return
	snapshot_ids=$(kafka_ids "$quorate_next") || return
	kafka_copy_for_load kafka_prepared_files "${snapshot_ids#* }" \
		"advertised.listeners=$kafka_listener://$snapshot_endpoint" metadata.log.max.snapshot.interval.ms=1000 || return
	snapshot_log=$quorate_test_dir/data/log/__cluster_metadata-0
	snapshot_epoch=$(kafka_as_user cat -- "$snapshot_log/quorate-recovery") || return
	kafka_run_copy kafka_finds_first_snapshot || return
	# The snapshot is ahead of the prepared log, so Kafka continues from the snapshot at its start.
	kafka_as_user mv -- "$snapshot_file" "$quorate_next/__cluster_metadata-0/" || return
	sync -f -- "$quorate_next"
}

# Prints the files of the prepared data, for quorate_test_copy.
# Reads: quorate_next (from quorate_next).
kafka_prepared_files() (
	dir=$quorate_next
	kafka_data_files
)

# Succeeds if the copy has a snapshot from after the recovery, and sets snapshot_file to it.
# Reads: snapshot_epoch, snapshot_log (from kafka_add_first_snapshot).
kafka_finds_first_snapshot() {
	# A snapshot is named OFFSET-EPOCH.checkpoint, so the newest one sorts last.
	for snapshot_file in "$snapshot_log"/*.checkpoint; do :; done
	snapshot_name_end=${snapshot_file##*-}
	[ -f "$snapshot_file" ] && [ "${snapshot_name_end%.checkpoint}" -ge "$snapshot_epoch" ]
}
