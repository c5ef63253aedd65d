desired: [n1]
version: "3.6"
options:
  archives:
    3.6.17: 1111111111111111111111111111111111111111111111111111111111111111  /srv/etcd/etcd-3.6.17.x86_64.rpm
    3.7.4: 2222222222222222222222222222222222222222222222222222222222222222  /srv/etcd/etcd-3.7.4.x86_64.rpm
nodes: {
  n1: {
    settings: {},
    details: { noProgram: true },
    unit: { load: not-found, active: inactive, enabled: "", restarts: 0, result: success },
  },
}
