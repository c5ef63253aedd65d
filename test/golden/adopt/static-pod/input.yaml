hosts:
  cp1:
    member: { id: a1, peerUrls: ["https://10.0.0.11:2380"], clientUrls: ["https://10.0.0.11:2379"] }
    asks:
      manifest: 0
      processes: "4711 container -\n"
      pod-manifest: |
        apiVersion: v1
        kind: Pod
        metadata:
          name: etcd
          namespace: kube-system
        spec:
          containers:
          - command:
            - etcd
            - --advertise-client-urls=https://10.0.0.11:2379
            - --cert-file=/etc/kubernetes/pki/etcd/server.crt
            - --client-cert-auth=true
            - --data-dir=/var/lib/etcd
            - --initial-advertise-peer-urls=https://10.0.0.11:2380
            - --initial-cluster=cp1=https://10.0.0.11:2380
            - --key-file=/etc/kubernetes/pki/etcd/server.key
            - --listen-client-urls=https://127.0.0.1:2379,https://10.0.0.11:2379
            - --listen-peer-urls=https://10.0.0.11:2380
            - --name=cp1
            - --peer-cert-file=/etc/kubernetes/pki/etcd/peer.crt
            - --peer-key-file=/etc/kubernetes/pki/etcd/peer.key
            - --peer-trusted-ca-file=/etc/kubernetes/pki/etcd/ca.crt
            - --trusted-ca-file=/etc/kubernetes/pki/etcd/ca.crt
            image: registry.k8s.io/etcd:3.5.21-0
            livenessProbe:
              failureThreshold: 8
            name: etcd
            startupProbe:
              failureThreshold: 24
            volumeMounts:
            - mountPath: /var/lib/etcd
              name: etcd-data
            - mountPath: /etc/kubernetes/pki/etcd
              name: etcd-certs
          hostNetwork: true
          volumes:
          - hostPath:
              path: /etc/kubernetes/pki/etcd
            name: etcd-certs
          - hostPath:
              path: /var/lib/etcd
            name: etcd-data
  # After a `kubeadm reset` that could not remove its member.
  cp2:
    member: { id: a2, peerUrls: ["https://10.0.0.12:2380"], clientUrls: ["https://10.0.0.12:2379"] }
    asks: { manifest: 1, processes: "" }
