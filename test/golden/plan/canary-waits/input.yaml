desired: [n1, n2, n3]
recorded: [n1, n2, n3]
version: 3.6.17
policy: { upgrade: { pause: after-first } }
options: {
  archives: {
    3.6.17: 1111111111111111111111111111111111111111111111111111111111111111  /srv/etcd/etcd-v3.6.17-linux-amd64.tar.gz,
  },
}
members: { n1: { version: 3.5.33 }, n2: { version: 3.5.33 }, n3: { version: 3.6.17 } }
nodes: { n1: { installed: 3.5.33 }, n2: { installed: 3.5.33 }, n3: { installed: 3.6.17 } }
