found: With passwords, and a client port for each member, a learner asked the voters for a token at its own port, and was never seen to be in sync.
scenario: etcd version=3.7 layout=template-unit auth=password event=wipe@follower
