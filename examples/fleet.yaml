# Many services on few hosts. An anchor (&) names the settings that they share, and << merges them into a service.
# The service's own keys override the merged ones.
version: 1

ssh: { user: root, knownHosts: [/etc/quorate/known_hosts] }

nodes:
  a1: { host: 10.1.0.1, labels: { rack: a } }
  a2: { host: 10.1.0.2, labels: { rack: a } }
  a3: { host: 10.1.0.3, labels: { rack: a } }
  b1: { host: 10.2.0.1, labels: { rack: b } }
  b2: { host: 10.2.0.2, labels: { rack: b } }
  b3: { host: 10.2.0.3, labels: { rack: b } }
  c1: { host: 10.3.0.1, labels: { rack: c } }
  c2: { host: 10.3.0.2, labels: { rack: c } }
  c3: { host: 10.3.0.3, labels: { rack: c }, ssh: { port: 2222 } }

services:
  users:
    plugin: etcd
    members: [a1, b1, c1]
    policy: &careful
      stabilize: 30s
      backup: { dir: /var/backups/quorate, keep: 20 }
  orders:
    plugin: etcd
    members: [a2, b2, c2]
    policy: *careful
  sessions:
    plugin: etcd
    members: [a3, b3, c3]
    policy: { <<: *careful, deadline: 20m }
  # Two services on one node need a unit, a directory, an environment file and ports of their own.
  locks:
    plugin: etcd
    members: [a1, a2, b1, b2, c1]
    options:
      unit: etcd-locks.service
      dataDir: /var/lib/etcd/locks
      envFile: /etc/default/etcd-locks
      clientPort: 2479
      peerPort: 2480
    policy: *careful
