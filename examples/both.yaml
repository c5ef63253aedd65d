# etcd and ZooKeeper on the same three nodes. Quorate manages each service separately, but checks every host under
# nodes: for both. If the two services have different hosts, put two configs into a folder (docs/unattended.md).
version: 1

ssh: { user: root }

nodes:
  n1: { host: 10.0.0.11 }
  n2: { host: 10.0.0.12 }
  n3: { host: 10.0.0.13 }

services:
  metadata:
    plugin: etcd
    members: [n1, n2, n3]
  coordination:
    plugin: zookeeper
    members: [n1, n2, n3]
    options:
      jvm: -Xmx1g -XX:+ExitOnOutOfMemoryError -Dorg.slf4j.simpleLogger.defaultLogLevel=warn
      settings: { autopurge.purgeInterval: "24" }
