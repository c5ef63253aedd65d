found: A wiped member found its cluster by DNS and voted without its data, so acknowledged writes were lost.
scenario: etcd discovery=srv event=isolate@follower event=power-off@leader event=wipe@other
