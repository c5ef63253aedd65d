found: No member could start, and no advice led back to the intact databases.
scenario: etcd snapshots=frequent event=databases-behind-log
