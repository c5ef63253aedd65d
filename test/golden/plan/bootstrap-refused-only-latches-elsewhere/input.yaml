# S1: the old members have lost their disks, and the config names new ones. Nothing can be started.
hosts: [n1, n2, n3, n4, n5, n6]
desired: [n4, n5, n6]
state: lost
nodes:
  n1: &old
    latch: { clusterId: aa, memberId: b1, dataPath: /d, fsId: "1", voters: [n1, n2, n3] }
  n2: *old
