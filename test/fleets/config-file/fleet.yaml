way: etcd's own config file in YAML, with lists, as its sample file and Pigsty's playbooks have it.
etcd: "3.5"
unit: etcd.service
dataDir: /data/etcd
traps: [emptyCluster]
