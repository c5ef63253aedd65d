plugin: ceph-mon
hosts:
  n1:
    member: { id: n1, name: n1, peerUrls: ["v2:10.0.0.11:3300", "v1:10.0.0.11:6789"] }
    asks:
      strangers: "notes.txt\nstore.db.old\n"
      status: '[{"name": "n1", "state": "peon", "election_epoch": 8, "quorum": [0, 1, 2], "monmap": {"epoch": 1, "fsid": "9b346361-520e-44df-a74a-b98a27d6d72e", "created": "2026-12-23T16:11:10.262073Z", "min_mon_release": 16, "mons": [{"rank": 0, "name": "n1", "public_addrs": {"addrvec": [{"type": "v2", "addr": "10.0.0.11:3300", "nonce": 0}, {"type": "v1", "addr": "10.0.0.11:6789", "nonce": 0}]}}, {"rank": 1, "name": "n2", "public_addrs": {"addrvec": [{"type": "v2", "addr": "10.0.0.12:3300", "nonce": 0}, {"type": "v1", "addr": "10.0.0.12:6789", "nonce": 0}]}}, {"rank": 2, "name": "n3", "public_addrs": {"addrvec": [{"type": "v2", "addr": "10.0.0.13:3300", "nonce": 0}, {"type": "v1", "addr": "10.0.0.13:6789", "nonce": 0}]}}]}}, {"version": "16.2.15"}]'
