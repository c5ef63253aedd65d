# systemd keeps starting the monitor on its empty disk, so the unit is fenced first.
plugin: ceph-mon
desired: [n1, n2, n3]
recorded: [n1, n2, n3]
members: { n2: { health: unhealthy } }
nodes:
  n2:
    process: "no"
    unit: { load: loaded, active: activating, enabled: enabled, restarts: 2, result: exit-code }
    data: { state: empty, identity: none, place: { dataPath: /var/lib/data, fsId: "1" } }
