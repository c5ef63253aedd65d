plugin: ceph-mon
desired: [n1, n2, n3]
options: { createCluster: true }
nodes:
  n1: { details: { trace: "" } }
  n2: { details: { trace: "" } }
  n3: { details: { trace: "" } }
