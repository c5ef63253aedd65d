way: A release archive that was unpacked in /opt, with no etcdctl on the PATH.
etcd: "3.5"
unit: etcd.service
dataDir: /var/lib/etcd
prepare: mkdir /opt/etcd && mv /usr/bin/etcd* /opt/etcd/ && ln -s etcd /opt/witness
