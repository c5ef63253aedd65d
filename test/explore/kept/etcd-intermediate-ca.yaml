found: The preflight refused a certificate chain that etcd accepts.
scenario: etcd tls=intermediate-ca event=replace-member@follower
ci: true
