plugin: ceph-mon
hosts: [n1, n2, n3, n4]
desired: [n1, n2, n3]
options: { createCluster: true }
nodes:
  n1: { details: { trace: "" } }
  n2: { details: { trace: "" } }
  n3: { details: { trace: "" } }
  n4: { details: { trace: /var/lib/ceph/osd/ceph-0 } }
