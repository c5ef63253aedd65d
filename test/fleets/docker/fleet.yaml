way: Docker, started by a script that the unit runs, with a restart policy. All settings are flags.
etcd: "3.5"
container: docker
unit: etcd.service
dataDir: /var/lib/etcd
prepare: install -m 755 /dev/null /usr/local/bin/etcd-docker
crash: docker kill etcd; systemctl stop etcd
