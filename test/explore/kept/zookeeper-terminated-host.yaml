found: A static ensemble could not replace a host that was gone for good.
scenario: zookeeper event=lose-host@follower spare=yes
