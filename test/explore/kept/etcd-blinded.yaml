found: Quorate could not query the members of a healthy cluster, and `audit` advised `recover`.
scenario: etcd blind=port-refused blind=tool-garbled@leader
