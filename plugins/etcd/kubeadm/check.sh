# The node check of etcd in a static pod, and the proof that a data directory was not made by the cluster; see reading.ts.
# shellcheck shell=sh disable=SC2034,SC2154 # The node check and check/check.sh share variables with these functions.

# ADDRESS PORT URL ENVFILE BINARY PEERPORT PEERURL: as etcd_look.
etcd_pod_look() {
	if [ -n "$pid" ]; then ask told 0 etcd_told_process "$pid"; else ask told 0 etcd_pod_settings; fi
	etcd_config=''
	etcd_effective <told.out
	ask disk 0 etcd_disk_id "$dir"
	answered='' etcd_led='' listed=''
	if [ -n "$pid" ]; then etcd_answers "$@"; else ask taken 0 quorate_listening "$2" "$6"; fi
	[ -n "$etcd_led" ] || etcd_without_leader
	[ ! -e gateway.out ] || while read -r line; do listed=$line; done <gateway.out
	case $listed in *peerURLs*peerURLs*) return ;; esac
	read -r _ member _ <disk.out || return
	ask alone 0 etcd_pod_was_always_alone "$dir" "$member"
	[ "$asked" = 0 ] && latched=$(etcd_pod_replaced "$dir") || return
	tell disk "$latched blank
"
	# Restored data has a snapshot from its beginning, and other data after 10,000 writes.
	set -- "$dir"/member/snap/*.snap
	if [ ! -e "$1" ] && grep -q '^voters=.*,' latch.out; then tell impostor "$member new"; else tell impostor "$member"; fi
}

# Prints the flags of the manifest as etcd_told does.
etcd_pod_settings() {
	tr -d "\"'" <manifest.out | sed -n 's/^ *-  *\(--[^ ]*\).*/\1/p' | tr '\n' '\000' | etcd_told
}

# DIR MEMBER: the database lists this member alone, and no member was ever removed from it.
etcd_pod_was_always_alone() (
	members=$(etcd_disk_members "$1") && removed=$(etcd_disk_members "$1" members_removed) && [ -z "$removed" ] || exit 1
	case $members in *peerURLs*peerURLs*) exit 1 ;; *"\"id\":$(printf %u "0x$2"),"*) ;; *) exit 1 ;; esac
)

# DIR: for data that was always alone, prints the ids in the latch if that was written for other data: for a cluster with more
# voters, or before this data began empty.
etcd_pod_replaced() (
	pod_settings
	latch=$pod_marks/latch
	grep -qsxF -- "dataPath=$(readlink -m -- "$1")" "$latch" || exit 1
	grep -q '^voters=.*,' "$latch" || {
		first=$1/member/wal/0000000000000000-0000000000000000.wal
		set -- "$1"/member/snap/0000000000000001-*.snap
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
