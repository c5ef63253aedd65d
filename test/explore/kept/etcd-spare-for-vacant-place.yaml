found: A node failed the preflight of every run, and each run began the wait for a spare again.
scenario: etcd discovery=srv event=restore spare=yes
