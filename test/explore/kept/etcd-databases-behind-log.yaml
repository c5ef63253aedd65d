found: No member could start, and the advice led to an older backup instead of the intact databases.
scenario: etcd snapshots=frequent event=backup event=databases-behind-log
