desired: [n1, n2, n3]
recorded: [n1, n2, n3]
version: 3.6.17
policy: { upgrade: { pause: before-last } }
options: {
  archives: {
    3.6.17: 1111111111111111111111111111111111111111111111111111111111111111  /srv/etcd/etcd-v3.6.17-linux-amd64.tar.gz,
  },
}
members: { n1: { version: 3.6.17 }, n2: { health: unhealthy }, n3: { version: 3.6.17 } }
nodes:
  n1: { installed: 3.6.17 }
  n2: {
    installed: 3.5.33,
    process: "no",
    data: { state: empty, identity: none, place: { dataPath: /var/lib/data, fsId: "1" } },
  }
  n3: { installed: 3.6.17 }
