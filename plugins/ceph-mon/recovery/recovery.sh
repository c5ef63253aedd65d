# Prepares a store from which one monitor restarts a cluster that has lost its quorum (S19).

# DIR: prints `LAST 0`, where LAST is the store's last commit, or `LAST 1 PROPOSAL` if it has accepted one more write,
# which the others may have acknowledged. 1: there is no store. 2: it cannot be read. 3: it is damaged.
ceph_log_end() (
	ceph_has_store "$1" || exit
	ceph_copy "$1" || exit 2
	! ceph_key mon_sync in_sync || { quorate_fail "it was copying the others' data when it was stopped"; exit 2; }
	last=$(ceph_number paxos last_committed) || {
		code=$?
		[ "$code" = 1 ] || exit "$code"
		ceph_scan || exit
		why="it has never been in a quorum"
		! ceph_key monitor joined || why="it has emptied itself to copy the others' data"
		quorate_fail "$why"
		exit 2
	}
	pending=$(ceph_number paxos pending_v) || [ $? = 1 ] || exit 2
	[ "${pending:-0}" -gt "$last" ] || { printf '%s 0\n' "$last"; exit; }
	# Two leaders may have proposed different writes for this version. The later proposal wins.
	proposal=$(ceph_number paxos pending_pn || ceph_number paxos accepted_pn) && printf '%s 1 %s\n' "$last" "$proposal" || exit 2
)

# ID ADDRESSES [ARCHIVE [beside-osds]]: prepares the store of a single-monitor cluster beside the monitor's own. The
# source is that store, or an archive of `ceph_backup`.
# Reads: quorate_next (from quorate_next).
ceph_ready() (
	umask 077
	id=$1 at=$2 dir=/var/lib/ceph/mon/ceph-$1 replay_unit=quorate-replay-ceph-mon-$1
	[ -d "$dir" ] || quorate_make_dir "$dir" 750 ceph:ceph || exit
	quorate_stopped "ceph-mon@$id.service" ceph-mon "$dir" && quorate_next "$dir" || exit
	# A later run activates any directory with the final name, so only a complete store gets that name.
	next=${quorate_next%next}half from=$dir
	ceph_stop_copy "$replay_unit" || exit
	trap 'ceph_stop_copy "$replay_unit"; rm -rf -- "$next" "$next".*' EXIT && trap 'exit 143' HUP INT TERM
	rm -rf -- "$quorate_next" "$next" "$next".* || exit
	if [ $# -gt 2 ]; then
		from=$next.from/store
		quorate_private_dir "$next.from" && why=$({ tar -C /proc/self/fd/6/ -xzf "$3" store && quorate_reclaim /proc/self/fd/6/store; } 2>&1) ||
			{ quorate_fail "$3 cannot be unpacked: $why"; exit 1; }
	fi
	shift 2
	ceph_can_begin "$from" "$@" || exit
	# RocksDB does not flush the tables that it finds, and neither tar nor cp has flushed them.
	quorate_private_dir "$next" && ceph_clone "$from" /proc/self/fd/6 && ceph_give_store && ceph_give_key "$next" && ceph_force_full_sync &&
		ceph_agree && ceph_alone && sync -f -- "$next" && mv -T -- "$next" "$quorate_next" && quorate_sync "${next%/*}"
)

# STORE [ARCHIVE [beside-osds]]: tests that a new cluster can begin with this store. Sets before, fsid and ceph_ciphers.
# Reads: ceph_free, ceph_need (from ceph_has_room); quorate_next (from quorate_next).
ceph_can_begin() {
	from=$1
	command -v awk >/dev/null || { quorate_fail "awk is not installed, so the store's OSD maps cannot be checked"; return 1; }
	before=$(ceph_log_end "$from") || return
	# The monitors that join would copy it up to the corrupt block, and no further.
	why=$(ceph_patience=1800 && ceph_is_whole "$from" 2>&1) || {
		quorate_fail "$why. Begin with another disk (--from NODE), or with a snapshot"
		return 1
	}
	[ $# = 1 ] || [ "${3-}" = beside-osds ] || ceph_without_osds "$from" || return
	ceph_ciphers=$(ceph_ciphers_of "$from") || return
	fsid=$(ceph_fsid "$from") && [ -n "$fsid" ] || { quorate_fail "$from/store.db has no fsid"; return 1; }
	# The helper copies all of it.
	ceph_has_room "$from" "${quorate_next%/*}" 1 || {
		quorate_fail "to begin again needs $ceph_need MB in ${quorate_next%/*}, and $ceph_free MB are free: free some space there, and try again"
		return 1
	}
	# The recovery would commit the accepted map over those that an operator has added from an OSD.
	ceph_stored_osds "$from" | awk '$1 == "epoch" { epoch = $2 } $1 == "accepted" && $2 != "" && $2 < epoch { exit 1 }' ||
		quorate_fail "the store has an unfinished change of an older OSD map. Follow \"Recovery using OSDs\" in Ceph's documentation"
}

# The parts of ceph_ready, which share its variables.

# Marks the Paxos log of the new store as trimmed, so that joining monitors copy the whole store.
# While Paxos has never trimmed its log, a joining monitor replays that log instead of copying the store (Monitor::handle_probe_reply).
# It would lack the maps that an operator has added from an OSD, and crash.
# Reads: before (from ceph_can_begin); from, next (from ceph_ready).
ceph_force_full_sync() {
	first=$(ceph_copy "$from" && ceph_number paxos first_committed) || [ $? = 1 ] || return
	[ "${first:-0}" -le 1 ] && [ "${before%% *}" -gt 2 ] || return 0
	said=$(ceph_as_user ceph-kvstore-tool rocksdb "$next/store.db" set paxos first_committed ver 2 2>&1) ||
		quorate_fail "the log of the copied store cannot be trimmed: $(printf '%s\n' "$said" | tail -n 1)"
}

# Commits the last write that the new store has accepted.
# A single monitor drops a write that it has accepted but not seen committed, although the lost monitors may have
# acknowledged it. Two monitors commit that write. So the store first forms a quorum with a helper, in a private network.
# Reads: before, fsid (from ceph_can_begin); id, next, replay_unit (from ceph_ready).
ceph_agree() {
	printf %s "$fsid" | ceph_first_map "$next.map" "$id" '[v2:127.0.0.1:13300]' quorate-helper '[v2:127.0.0.1:13301]' &&
		(ceph_program "$id" "$next" --inject-monmap "$next.map") >/dev/null 2>&1 && ceph_as_user mkdir -- "$next/helper" &&
		(ceph_program quorate-helper "$next/helper" --mkfs --monmap "$next.map" --keyring "$next/keyring" --log-file "$next.log") >/dev/null 2>&1 ||
		{ quorate_fail "the copy of the store takes no other map: $(ceph_last_line "$next.log")"; return; }
	quorate_recovers=yes ceph_helper_size='' ceph_helper_grew=''
	ceph_start_copy "$replay_unit" "$next" "$id" 13300 86400 13301 || return
	quorate_runner_wait ceph_helper_has_finished
	case $? in 124 | 125) return 1 ;; esac
	ceph_copy_has_quorum || { quorate_fail "a copy of the store does not serve: $(quorate_runner_last_lines 1)"; return; }
	# What was accepted is committed before anything else is.
	ceph_stop_copy "$replay_unit" && ceph_as_user rm -rf -- "$next/helper" "$next/asok" || return
	# $before is `LAST 0` or `LAST 1 PROPOSAL`. So the last commit must now be at least the sum of its first two numbers.
	accepted=${before#* }
	after=$(ceph_log_end "$next") && [ "${after%% *}" -ge "$((${before%% *} + ${accepted% *}))" ] ||
		quorate_fail "the last write was not committed: $before became $after"
}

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

# Gives the new store its final monmap, with this monitor alone at its real addresses.
# A monitor accepts any newer monmap with the same fsid. The lost monitors may have changed theirs, or may come from a
# recovery themselves. So the new epoch comes from the clock, which makes it higher than any that they or a client have.
# Reads: at, id, next (from ceph_ready); fsid (from ceph_can_begin).
ceph_alone() {
	said=$(ceph_as_user ceph-kvstore-tool rocksdb "$next/store.db" get monmap last_committed out "$next.epoch" 2>&1) &&
		epoch=$(quorate_read "$next.epoch" | od -An -N 8 -t u8) && seconds=$(quorate_clock) &&
		said=$(ceph_as_user ceph-kvstore-tool rocksdb "$next/store.db" set monmap last_committed ver "$((seconds > epoch ? seconds : epoch + 1000))" 2>&1) ||
		{ quorate_fail "the epoch of its map cannot be raised: $(printf '%s\n' "$said" | tail -n 1)"; return; }
	printf %s "$fsid" | ceph_first_map "$next.map" "$id" "$at" &&
		(ceph_program "$id" "$next" --inject-monmap "$next.map") >/dev/null 2>&1 && quorate_sync "$next/store.db" "$next" ||
		quorate_fail "the store takes no map of one: $(ceph_last_line "$next.log")"
}

# DIR: prints Ceph's id of the cluster, the fsid, from a copy of the store.
# Reads: ceph_work (from ceph_work).
ceph_fsid() (
	ceph_copy "$1" && ceph_key monitor cluster_uuid && cat "$ceph_work/value"
)
