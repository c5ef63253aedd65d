way: As ZooKeeper's guide asks for it in production, with the log on a disk of its own, and TLS and SASL between servers.
zookeeper: "3.8"
unit: coord.service
dataDir: /srv/coord/data
user: coordsvc
tls: true
prepare: |
  useradd --system --user-group coordsvc
  install -d /srv/txnlog /etc/coord/secret
  mount -t tmpfs -o size=200m,mode=755,uid=coordsvc,gid=coordsvc txnlog /srv/txnlog
  cat /etc/etcd/tls/peer.key /etc/etcd/tls/peer.crt >/etc/coord/secret/own.pem
  cp /etc/etcd/tls/ca.crt /etc/coord/secret/ca.pem
  chmod 644 /etc/coord/secret/*
traps: [emptyVote, volatileData]
