way: A dynamic ensemble with bound client ports, gzip snapshots and local sessions. Units and data directories are named after their hosts.
zookeeper: "3.8"
unit: zk@@NAME@.service
dataDir: /var/lib/zookeeper/@NAME@
options: [auth=/etc/zookeeper/super]
prepare: |
  install -d -o zookeeper -g zookeeper /etc/zookeeper/own /var/lib/zookeeper/@NAME@
  echo @NUMBER@ >/var/lib/zookeeper/@NAME@/myid
disasters: true
