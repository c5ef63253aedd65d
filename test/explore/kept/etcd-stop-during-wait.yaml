found: While a run waited for the start of a member that was cut off, another member stopped, and the lost quorum was neither repaired nor reported.
scenario: etcd event=isolate@follower event=stop@other overlap=wait mode=watch
