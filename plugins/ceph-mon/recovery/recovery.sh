# Builds the store with which one monitor restarts a cluster that has lost its quorum (S19). It works on a clone, and only reads
# the monitor's own store. src/node/shell/prepared_data.sh later puts the result in place.
#
# ceph_copy (check/store_copy.sh) makes a temporary copy of a store for reading. `ceph_key PREFIX KEY` then writes one of its values
# to $ceph_work/value, and `ceph_number PREFIX KEY` prints one. Both return 1 if there is no such key.

# DIR: prints where the store's Paxos log ends. That is `LAST 0`, where LAST is the last commit. It is `LAST 1 PROPOSAL` if the store
# has accepted one more write, which the other monitors may have acknowledged.
# Exit status 1: there is no store. 2: the store cannot be read. 3: the store is damaged.
ceph_log_end() (
	dir=$1
	ceph_has_store "$dir" || exit
	ceph_copy "$dir" || exit 2
	if ceph_key mon_sync in_sync; then
		quorate_fail "it was copying the others' data when it was stopped"
		exit 2
	fi

	last=$(ceph_number paxos last_committed)
	status=$?
	if [ "$status" = 1 ]; then
		# A corrupt block also looks like a missing key, so the whole store is read first.
		ceph_scan || exit
		if ceph_key monitor joined; then
			quorate_fail "it has emptied itself to copy the others' data"
		else
			quorate_fail "it has never been in a quorum"
		fi
		exit 2
	fi
	[ "$status" = 0 ] || exit "$status"

	pending=$(ceph_number paxos pending_v) || [ $? = 1 ] || exit 2
	if ! [ "${pending:-0}" -gt "$last" ]; then
		printf '%s 0\n' "$last"
		exit
	fi
	# Two leaders may have proposed different writes for this version. The later proposal wins.
	proposal=$(ceph_number paxos pending_pn || ceph_number paxos accepted_pn) || exit 2
	printf '%s 1 %s\n' "$last" "$proposal" || exit 2
)

# ID ADDRESSES [ARCHIVE [beside-osds]]: builds the store of a cluster in which the monitor ID is alone, at these addresses. The source
# is the monitor's own store, or else an ARCHIVE of ceph_backup.
# Reads: ceph_source_end, ceph_source_fsid (from ceph_can_begin); quorate_next (from quorate_next).
ceph_ready() (
	id=$1 addresses=$2
	shift 2
	dir=/var/lib/ceph/mon/ceph-$id replay_unit=quorate-replay-ceph-mon-$id
	umask 077
	if [ ! -d "$dir" ]; then
		quorate_make_dir "$dir" 750 ceph:ceph || exit
	fi
	quorate_stopped "ceph-mon@$id.service" ceph-mon "$dir" || exit
	quorate_next "$dir" || exit

	# A later run activates whatever has the name $quorate_next, so the store gets that name only when it is complete.
	# The temporary files are named "$clone".*.
	clone=${quorate_next%next}half
	ceph_stop_copy "$replay_unit" || exit
	trap 'ceph_stop_copy "$replay_unit"; rm -rf -- "$clone" "$clone".*' EXIT
	trap 'exit 143' HUP INT PIPE TERM
	rm -rf -- "$quorate_next" "$clone" "$clone".* || exit

	source=$dir
	if [ $# -gt 0 ]; then
		source=$clone.from/store
		ceph_unpack_store "$1" "$clone.from" || exit
	fi
	ceph_can_begin "$source" "$@" || exit

	# This opens the new directory as descriptor 6.
	quorate_private_dir "$clone" &&
		ceph_clone "$source" /proc/self/fd/6 &&
		ceph_give_store &&
		ceph_give_key "$clone" &&
		ceph_force_full_sync "$source" "$clone" "$ceph_source_end" &&
		ceph_agree "$clone" "$id" "$ceph_source_fsid" "$ceph_source_end" "$replay_unit" &&
		ceph_alone "$clone" "$id" "$ceph_source_fsid" "$addresses" || exit
	# RocksDB does not flush the tables that it finds, and neither tar nor cp has flushed them.
	sync -f -- "$clone" && mv -T -- "$clone" "$quorate_next" && quorate_sync "${clone%/*}"
)

# ARCHIVE DIR: unpacks the directory `store` of a snapshot into the new directory DIR.
ceph_unpack_store() (
	archive=$1 target=$2
	if quorate_private_dir "$target" &&
		error=$({ tar -C /proc/self/fd/6/ -xzf "$archive" store && quorate_reclaim /proc/self/fd/6/store; } 2>&1); then
		exit 0
	fi
	quorate_fail "$archive cannot be unpacked: ${error-}"
)

# STORE [ARCHIVE [beside-osds]]: fails unless a new cluster can begin with this store. ARCHIVE only says that it comes from a snapshot.
# Sets ceph_source_end (the output of ceph_log_end), ceph_source_fsid (Ceph's id of the cluster), and ceph_ciphers for ceph_first_map.
# Reads: ceph_free, ceph_need (from ceph_has_room); quorate_next (from quorate_next).
ceph_can_begin() {
	ceph_source=$1 ceph_source_permission=${3-}
	if ! command -v awk >/dev/null; then
		quorate_fail "awk is not installed, so the store's OSD maps cannot be checked"
		return
	fi
	ceph_source_end=$(ceph_log_end "$ceph_source") || return
	# The monitors that join would copy a damaged store only up to its corrupt block. The scan may take half an hour.
	if ! ceph_source_damage=$(ceph_patience=1800 && ceph_is_whole "$ceph_source" 2>&1); then
		quorate_fail "$ceph_source_damage. Begin with another disk (--from NODE), or with a snapshot"
		return
	fi
	# A snapshot lacks the later maps of the cluster's OSDs.
	if [ $# -gt 1 ] && [ "$ceph_source_permission" != beside-osds ]; then
		ceph_without_osds "$ceph_source" || return
	fi
	ceph_ciphers=$(ceph_ciphers_of "$ceph_source") || return
	if ! ceph_source_fsid=$(ceph_fsid "$ceph_source") || [ -z "$ceph_source_fsid" ]; then
		quorate_fail "$ceph_source/store.db has no fsid"
		return
	fi
	# The helper of ceph_agree makes one full copy.
	if ! ceph_has_room "$ceph_source" "${quorate_next%/*}" 1; then
		quorate_fail "to begin again needs $ceph_need MB in ${quorate_next%/*}, and $ceph_free MB are free: free some space there, and try again"
		return
	fi
	# An operator may have added newer OSD maps from an OSD. The recovery would commit an older, accepted map over those.
	if ! ceph_stored_osds "$ceph_source" | awk '$1 == "epoch" { epoch = $2 } $1 == "accepted" && $2 != "" && $2 < epoch { exit 1 }'; then
		quorate_fail "the store has an unfinished change of an older OSD map. Follow \"Recovery using OSDs\" in Ceph's documentation"
	fi
}

# SOURCE CLONE LOG_END: marks the Paxos log of the clone as trimmed, so that joining monitors copy the whole store.
# While Paxos has never trimmed its log, a joining monitor only replays that log (Monitor::handle_probe_reply). It would then lack
# the maps that an operator has added from an OSD, and crash.
ceph_force_full_sync() (
	source=$1 clone=$2 last_commit=${3%% *}
	first_commit=$(ceph_copy "$source" && ceph_number paxos first_committed)
	[ $? -le 1 ] || exit 1
	if [ "${first_commit:-0}" -le 1 ] && [ "$last_commit" -gt 2 ]; then
		output=$(ceph_as_user ceph-kvstore-tool rocksdb "$clone/store.db" set paxos first_committed ver 2 2>&1) ||
			quorate_fail "the log of the copied store cannot be trimmed: $(printf '%s\n' "$output" | tail -n 1)"
	fi
)

# CLONE ID FSID LOG_END UNIT: commits the last write that the clone has accepted.
# A single monitor drops a write that it has accepted but not seen committed, although the lost monitors may have acknowledged
# it. Two monitors commit that write. So the clone first forms a quorum with a helper monitor, in the confined unit UNIT.
ceph_agree() (
	clone=$1 id=$2 fsid=$3 end_before=$4 replay_unit=$5
	if ! ceph_add_helper "$clone" "$id" "$fsid"; then
		quorate_fail "the copy of the store takes no other map: $(ceph_last_line "$clone.log")"
		exit
	fi

	# The runner reads quorate_recovers. ceph_helper_has_finished keeps its state in the other two variables.
	quorate_recovers=yes ceph_helper_size='' ceph_helper_grew=''
	ceph_start_copy "$replay_unit" "$clone" "$id" 13300 86400 13301 || exit
	quorate_runner_wait ceph_helper_has_finished
	case $? in 124 | 125) exit 1 ;; esac
	if ! ceph_copy_has_quorum; then
		quorate_fail "a copy of the store does not serve: $(quorate_runner_last_lines 1)"
		exit
	fi
	# A new quorum commits an accepted write before anything else, so the monitors can stop now.
	ceph_stop_copy "$replay_unit" || exit
	ceph_as_user rm -rf -- "$clone/helper" "$clone/asok" || exit

	# LOG_END is `LAST 0` or `LAST 1 PROPOSAL`. So the last commit must now be at least the sum of its first two numbers.
	last_before=${end_before%% *}
	accepted=${end_before#* }
	accepted=${accepted% *}
	if end_after=$(ceph_log_end "$clone") && [ "${end_after%% *}" -ge "$((last_before + accepted))" ]; then exit 0; fi
	quorate_fail "the last write was not committed: $end_before became $end_after"
)

# CLONE ID FSID: gives the clone a monitor map with itself and a helper, and creates the helper's empty store in CLONE/helper.
ceph_add_helper() (
	clone=$1 id=$2 fsid=$3
	printf %s "$fsid" | ceph_first_map "$clone.map" "$id" '[v2:127.0.0.1:13300]' quorate-helper '[v2:127.0.0.1:13301]' || exit
	# ceph_program replaces its shell, so each call has a subshell.
	(ceph_program "$id" "$clone" --inject-monmap "$clone.map") >/dev/null 2>&1 || exit
	ceph_as_user mkdir -- "$clone/helper" || exit
	(ceph_program quorate-helper "$clone/helper" --mkfs --monmap "$clone.map" --keyring "$clone/keyring" --log-file "$clone.log") >/dev/null 2>&1
)

# Succeeds if the copy and its helper have formed a quorum. It counts the entries of the list "quorum" in the monitor's status.
ceph_copy_has_quorum() {
	[ "$(ceph_copy_status | sed -n '/"quorum": \[/,/\]/p' | grep -c '^ *[0-9]')" = 2 ]
}

# Succeeds if there is nothing more to wait for: the helper is in the quorum, or its store has not changed for five minutes.
# A large store takes long to copy, so the total time is not limited here.
ceph_helper_has_finished() {
	if ceph_copy_has_quorum; then return 0; fi
	ceph_size_now=$(du -s /proc/self/fd/6/helper)
	if [ -z "$ceph_helper_grew" ] || [ "$ceph_size_now" != "$ceph_helper_size" ]; then
		ceph_helper_size=$ceph_size_now
		ceph_helper_grew=$(quorate_uptime_seconds)
	fi
	[ "$(quorate_uptime_seconds)" -gt $((ceph_helper_grew + 300)) ]
}

# CLONE ID FSID ADDRESSES: gives the clone its final monitor map, in which the monitor ID is alone at its real addresses.
ceph_alone() (
	clone=$1 id=$2 fsid=$3 addresses=$4
	ceph_raise_map_epoch "$clone" || exit
	if printf %s "$fsid" | ceph_first_map "$clone.map" "$id" "$addresses" &&
		(ceph_program "$id" "$clone" --inject-monmap "$clone.map") >/dev/null 2>&1 &&
		quorate_sync "$clone/store.db" "$clone"; then
		exit 0
	fi
	quorate_fail "the store takes no map of one: $(ceph_last_line "$clone.log")"
)

# CLONE: raises the epoch of the clone's monitor map. A monitor accepts any newer map with the same fsid, and the lost monitors
# may have changed theirs. So the new epoch comes from the clock, which makes it higher than any that they or a client have.
ceph_raise_map_epoch() (
	clone=$1
	if output=$(ceph_as_user ceph-kvstore-tool rocksdb "$clone/store.db" get monmap last_committed out "$clone.epoch" 2>&1) &&
		epoch=$(quorate_read "$clone.epoch" | od -An -N 8 -t u8) &&
		seconds=$(quorate_clock); then
		new_epoch=$((seconds > epoch ? seconds : epoch + 1000))
		if output=$(ceph_as_user ceph-kvstore-tool rocksdb "$clone/store.db" set monmap last_committed ver "$new_epoch" 2>&1); then exit 0; fi
	fi
	quorate_fail "the epoch of its map cannot be raised: $(printf '%s\n' "$output" | tail -n 1)"
)

# DIR: prints Ceph's id of the cluster, the fsid, from a copy of the store.
# Reads: ceph_work (from ceph_work).
ceph_fsid() (
	ceph_copy "$1" && ceph_key monitor cluster_uuid && cat "$ceph_work/value"
)
