hosts:
  n1:
    member: { id: a1, peerUrls: ["https://10.0.0.11:2380"], clientUrls: ["http://10.0.0.11:2379"] }
    asks:
      started: |
        ETCD_NAME=n1
        ETCD_DATA_DIR=/var/lib/etcd/default
        ETCD_LISTEN_PEER_URLS=https://10.0.0.11:2380
        ETCD_LISTEN_CLIENT_URLS=http://10.0.0.11:2379
        ETCD_ADVERTISE_CLIENT_URLS=http://10.0.0.11:2379
        ETCD_INITIAL_ADVERTISE_PEER_URLS=https://10.0.0.11:2380
        ETCD_INITIAL_CLUSTER_STATE=existing
        ETCD_CERT_FILE=/pki/server.crt
        ETCD_KEY_FILE=/pki/server.key
        ETCD_TRUSTED_CA_FILE=/pki/ca.crt
        ETCD_CLIENT_CERT_AUTH=true
        ETCD_PEER_CERT_FILE=/pki/peer.crt
        ETCD_PEER_KEY_FILE=/pki/peer.key
        ETCD_PEER_TRUSTED_CA_FILE=/pki/peer-ca.crt
        ETCD_PEER_CLIENT_CERT_AUTH=true
        --
        /usr/bin/etcd
