hosts:
  cp1:
    asks:
      manifest: 0
      processes: ""
      pod-manifest: |
        - --name=cp1
        - --data-dir=/var/lib/etcd
        - --initial-advertise-peer-urls=https://10.0.0.11:2380
        - mountPath: /var/lib/etcd
          path: /var/lib/etcd-from-backup
  cp2:
    asks: { processes: "77 host etcd.service\n" }
