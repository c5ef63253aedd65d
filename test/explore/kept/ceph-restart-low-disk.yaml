found: A rolling restart stopped a monitor that could not start again on its nearly full disk.
scenario: ceph-mon condition=disk-nearly-full@follower event=restart
