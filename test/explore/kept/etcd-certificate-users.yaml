found: init did not report that the members' certificates name no etcd user, so every repair failed.
scenario: etcd version=3.7 tls=mutual auth=certificate event=wipe@follower
