# Three etcd members on three hosts. Everything that is not here has a default; see `quorate schema`.
version: 1

ssh: { user: root }

nodes:
  n1: { host: 10.0.0.11 }
  n2: { host: 10.0.0.12 }
  n3: { host: 10.0.0.13 }
  # n4 is not a member. Put it in the place of a member below, and `quorate apply` replaces that member.
  n4: { host: 10.0.0.14 }

services:
  metadata:
    plugin: etcd
    members: [n1, n2, n3]
