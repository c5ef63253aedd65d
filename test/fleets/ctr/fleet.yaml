way: containerd's ctr under a unit. All settings are variables in its command.
etcd: "3.5"
container: ctr
unit: etcd.service
dataDir: /var/lib/etcd
crash: pkill -KILL -x etcd; while systemctl is-active -q etcd; do sleep 0.2; done
