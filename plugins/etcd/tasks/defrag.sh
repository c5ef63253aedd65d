# Compacts and defragments etcd's database, and clears the alarm NOSPACE. CLIENT is the etcdctl command for one member (client.ts).

# CLIENT ARGUMENT…
etcd_client() (
	client=$1
	shift
	eval "$client \"\$@\""
)

# CLIENT REVISION: returns when this member has removed the history before REVISION. Each repetition commits the database, also
# if it is rejected, and etcd counts pages as unused only two commits after it has freed them (3.5 to 3.7).
etcd_compact() {
	for _ in 1 2 3; do
		etcd_said=$(etcd_client "$1" compact --physical --command-timeout=600s "$2" 2>&1) ||
			case $etcd_said in *'has been compacted'*) ;; *) quorate_fail "$etcd_said" || return ;; esac
	done
}

# CLIENT [SECONDS]: the kubelet restarts a member that has not answered for SECONDS.
etcd_defrag() {
	etcd_began=$(date +%s)
	etcd_client "$1" defrag --command-timeout=600s && return
	[ $# -lt 2 ] || [ $(($(date +%s) - etcd_began)) -lt "$2" ] ||
		quorate_fail "the kubelet restarts etcd if a defragmentation takes over $2 s: raise livenessProbe.failureThreshold in its manifest"
	return 1
}

# DATA_DIR CLIENT [SECONDS]: the same, and syncs the directory in which etcd has renamed its database. Before 3.5.37, 3.6.18 and
# 3.7.5, etcd does not, so a crash can bring back the old file. The rename may also have happened if the client has failed.
etcd_defrag_durably() (
	data_dir=$1
	shift
	etcd_defrag "$@"
	result=$?
	quorate_sync "$data_dir/member/snap" && exit "$result"
)

# CLIENT: etcdctl clears all alarms at once, so no other one may be raised.
etcd_disarm() {
	etcd_said=$(etcd_client "$1" alarm list) || return
	case $etcd_said in *CORRUPT*) quorate_fail "the alarm CORRUPT is raised too: $etcd_said" || return ;; esac
	etcd_client "$1" alarm disarm
}
