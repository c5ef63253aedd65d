# etcd with TLS for peers and clients, on a separate network. The certificates and the credentials of etcdctl are
# already on the nodes; Quorate never sees them.
version: 1

ssh:
  user: ops
  become: sudo
  jump: bastion.example.org
  identityFiles: [~/.ssh/id_ed25519]
  connectTimeout: 5s

nodes:
  n1: { host: n1.example.org, address: 10.9.0.11, labels: { rack: a } }
  n2: { host: n2.example.org, address: 10.9.0.12, labels: { rack: b } }
  n3: { host: n3.example.org, address: 10.9.0.13, labels: { rack: c } }

services:
  metadata:
    plugin: etcd
    members: [n1, n2, n3]
    options:
      ctlEnv: /etc/etcd/ctl.env # ETCDCTL_CACERT, ETCDCTL_CERT, ETCDCTL_KEY, ETCDCTL_USER …
      tls:
        ca: /etc/etcd/pki/ca.crt
        cert: /etc/etcd/pki/server.crt
        key: /etc/etcd/pki/server.key
        peerCa: /etc/etcd/pki/peer-ca.crt
        peerCert: /etc/etcd/pki/peer.crt
        peerKey: /etc/etcd/pki/peer.key
      env:
        ETCD_QUOTA_BACKEND_BYTES: "8589934592"
        ETCD_AUTO_COMPACTION_RETENTION: 1h
    policy:
      backup: { dir: /var/backups/quorate, keep: 30 }
