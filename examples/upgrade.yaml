# Upgrades etcd to 3.6.17, one member at a time, by way of 3.5.33. The archives are on the management node, and
# come from https://github.com/etcd-io/etcd/releases.
version: 1

nodes:
  n1: { host: 10.0.0.11 }
  n2: { host: 10.0.0.12 }
  n3: { host: 10.0.0.13 }

services:
  metadata:
    plugin: etcd
    members: [n1, n2, n3]
    version: 3.6.17
    options:
      archives: # each is the output of sha256sum
        3.5.33: 1111111111111111111111111111111111111111111111111111111111111111  /srv/etcd/etcd-v3.5.33-linux-amd64.tar.gz
        3.6.17: 2222222222222222222222222222222222222222222222222222222222222222  /srv/etcd/etcd-v3.6.17-linux-amd64.tar.gz
