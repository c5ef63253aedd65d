way: Ceph's monitors as its manual deploys them, with a drop-in that an operator wrote.
ceph: "16.2"
unit: ceph-mon@@NAME@.service
dataDir: /var/lib/ceph/mon/ceph-@NAME@
traps: []
