way: etcd runs outside any service unit, as after a start from a login shell.
etcd: "3.5"
unit: login.service
dataDir: /var/lib/etcd
readOnly: no systemd unit runs etcd on n1, n2, n3
traps: [emptyCluster, notAtBoot]
