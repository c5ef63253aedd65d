found: After a spare had replaced a member with a full disk, its retirement was refused for good.
scenario: etcd condition=disk-full@follower spare=yes
