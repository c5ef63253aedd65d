# Finds services that another manager owns, and changes nothing; see other_managers.ts.

# PROC-DIRECTORY: prints NAMESPACE/NAME of the process's pod, or `-`. Fails unless the API server has created that pod: its id is then a
# UUID, while that of a static pod, such as kubeadm's etcd, has no separators.
managers_pod() {
	uid=$(sed -nE '/kubepods/{s/.*pod([0-9a-f]{8}([-_][0-9a-f]+){4}).*/\1/p;q}' "$1/cgroup" | tr _ -)
	[ -n "$uid" ] || return
	for logs in /var/log/pods/*_"$uid"; do
		[ -d "$logs" ] || continue
		logs=${logs##*/}
		printf '%s\n' "${logs%_*}" | tr _ /
		return
	done
	echo -
}

# Prints lines of MANAGER PLUGIN PID EVIDENCE. The PID is `-` if only files show the manager.
managers_find() {
	for manager in k3s rke2; do
		data=/var/lib/rancher/$manager/server/db/etcd
		[ ! -d "$data/member" ] || echo "$manager etcd - $data"
	done
	for file in /var/lib/ceph/*/mon.*/unit.run; do
		[ ! -e "$file" ] || printf '%s\n' "cephadm ceph-mon - ${file%/*}"
	done
	for process in /proc/[0-9]*; do
		read -r name <"$process/comm" || continue
		case $name in etcd | java) ;; *) continue ;; esac
		case "$name $(quorate_process_words "${process##*/}" | tr '\n' ' ')" in
		etcd*/rancher/rke2/*) echo "rke2 etcd ${process##*/} /var/lib/rancher/rke2/server/db/etcd" && continue ;;
		etcd*) plugin=etcd ;;
		*.QuorumPeerMain\ *) plugin=zookeeper ;;
		*\ kafka.Kafka\ *) plugin=kafka-kraft ;;
		*) continue ;;
		esac
		pod=$(managers_pod "$process") && printf '%s\n' "kubernetes $plugin ${process##*/} $pod"
	done 2>/dev/null
	return 0
}
ask managers 0 managers_find
