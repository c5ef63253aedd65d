hosts:
  n1:
    member: { id: a1, peerUrls: ["http://10.0.0.11:2380"], clientUrls: ["http://10.0.0.11:2379"] }
    asks:
      started: |
        ETCD_NAME=n1
        ETCD_DATA_DIR=/var/lib/etcd/default
        ETCD_LISTEN_PEER_URLS=http://10.0.0.11:2380
        ETCD_LISTEN_CLIENT_URLS=http://10.0.0.11:2379
        ETCD_ADVERTISE_CLIENT_URLS=http://10.0.0.11:2379
        ETCD_INITIAL_ADVERTISE_PEER_URLS=http://10.0.0.11:2380
        ETCD_INITIAL_CLUSTER_STATE=existing
        --
        /usr/bin/etcd
      processes: "77 host -\n"
