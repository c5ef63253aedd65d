# The node check of etcd in a static pod, and the proof that a data directory was not made by the cluster; see reading.ts.
# shellcheck shell=sh disable=SC2034,SC2154 # The node check and check/check.sh share variables with these functions.

# ADDRESS PORT URL ENVFILE BINARY PEERPORT PEERURL: as etcd_look.
# Reads: dir, pid (from the caller); etcd_listed (from etcd_count_listed).
etcd_pod_look() {
	if [ -n "$pid" ]; then ask told 0 etcd_told_process "$pid"; else ask told 0 etcd_pod_settings; fi
	etcd_config=''
	etcd_effective <told.out
	ask disk 0 etcd_disk_id "$dir"
	answered='' etcd_led=''
	if [ -n "$pid" ]; then etcd_answers "$@"; else ask taken 0 quorate_listening "$2" "$6"; fi
	[ -n "$etcd_led" ] || etcd_without_leader
	[ -z "$pid" ] || [ -n "$answered" ] || ask leaderless 0 grep -qx 'etcd_server_has_leader 0' metrics.out
	etcd_count_listed
	[ "$etcd_listed" = several ] || etcd_pod_check_impostor
}

# Reports data that began without the cluster. A container keeps the directory that it started with, also if a disk is mounted over it.
# Reads: asked (from ask); dir, pid (from the caller); etcd_db (from etcd_check_alone).
etcd_pod_check_impostor() {
	used=${pid:+/proc/$pid/root}$dir
	if [ -n "$pid" ]; then
		etcd_check_alone
		# shellcheck disable=SC3013 # dash, bash and BusyBox have -ef.
		[ "$asked" = 0 ] && [ "$etcd_db" -ef "$used/member/snap/db" ] || return
	fi
	ids=$(etcd_disk_id "$used" 2>/dev/null) || return
	# The member id is the second word.
	member=${ids#* } member=${member%% *}
	if [ -n "$pid" ]; then etcd_pod_is_member "$(cat alone.out)" "$member"; else etcd_pod_was_always_alone "$used" "$member" 2>/dev/null; fi || return
	# Restored data has a snapshot from its beginning, and other data after 10,000 writes.
	# From here on, $1 is the first snapshot file, if there is one.
	set -- "$used"/member/snap/*.snap
	if latched=$(etcd_pod_replaced "$dir" "$used"); then
		# shellcheck disable=SC3013
		[ ! "$used" -ef "$dir" ] || tell disk "$latched blank
"
		if [ ! -e "$1" ] && grep -q '^voters=.*,' latch.out; then tell impostor "$member new"; else tell impostor "$member"; fi
	elif [ ! -e "$1" ] && etcd_pod_outlives_fence; then
		# Its cluster id would be a conflict, which forbids every change.
		ask disk 0 etcd_pod_unknown "etcd has started a cluster of its own on this removed node"
		tell impostor "$member new"
	fi
}

# Quorate has removed this node, and kubeadm has written a manifest since.
# Reads: pod_live, pod_marks (from src/supervisors/static_pod/mod.ts).
etcd_pod_outlives_fence() {
	pod_settings
	[ -e "$pod_marks/fenced" ] && [ ! -e "$pod_marks/latch" ] && [ -e "$pod_live" ]
}

# WHY: fails as etcd_disk_id does if it cannot tell whose data is there.
etcd_pod_unknown() {
	echo "$1" >&2
	return 2
}

# Prints the flags of the manifest as etcd_told does.
etcd_pod_settings() {
	tr -d "\"'" <manifest.out | sed -n 's/^ *-  *\(--[^ ]*\).*/\1/p' | tr '\n' '\000' | etcd_told
}

# DIR MEMBER: the database lists this member alone, and no member was ever removed from it.
etcd_pod_was_always_alone() {
	etcd_pod_is_member "$(etcd_was_always_alone "$1/member/snap/db")" "$2"
}

# JSON MEMBER: a node that joins replays the log, and for a moment lists only the cluster's first member.
etcd_pod_is_member() {
	case $1 in *"\"id\":$(printf %u "0x$2"),"*) ;; *) return 1 ;; esac
}

# DIR [USED]: for data that was always alone, prints the ids in the latch if that was written for other data: for a cluster with more
# voters, or before this data began empty. USED is the directory as the process sees it.
# Reads: pod_marks (from src/supervisors/static_pod/mod.ts).
etcd_pod_replaced() (
	pod_settings
	latch=$pod_marks/latch
	grep -qsxF -- "dataPath=$(readlink -m -- "$1")" "$latch" || exit 1
	# A comma means several voters. Otherwise the data must not be restored (no snapshot of term 1), and its first log segment
	# must have been created (%W) after the latch was last written (%Y).
	grep -q '^voters=.*,' "$latch" || {
		first=${2:-$1}/member/wal/0000000000000000-0000000000000000.wal
		set -- "${2:-$1}"/member/snap/0000000000000001-*.snap
		[ ! -e "$1" ] && [ -e "$first" ] && [ "$(stat -c %W -- "$first")" -gt "$(stat -c %Y -- "$latch")" ]
	} || exit 1
	echo "$(sed -n 's/^clusterId=//p' "$latch") $(sed -n 's/^memberId=//p' "$latch")"
)

# DIR: as etcd_disk_id. Data that has replaced the latched member's counts as that member's, and as blank.
etcd_pod_disk_id() (
	ids=$(etcd_disk_id "$1") || exit
	member=${ids#* }
	if etcd_pod_was_always_alone "$1" "${member%% *}" 2>/dev/null && latched=$(etcd_pod_replaced "$1"); then ids="$latched blank"; fi
	printf '%s\n' "$ids"
)
