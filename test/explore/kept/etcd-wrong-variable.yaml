found: A wrong variable stayed on the node after it was deleted from the config, and the member never started again.
scenario: etcd layout=container tls=mutual event=fatal-setting
