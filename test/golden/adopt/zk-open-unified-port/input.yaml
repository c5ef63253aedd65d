# The scheme ip admits every client, and a unified client port needs the key store of its host.
plugin: zookeeper
hosts:
  n1:
    member: { id: "1", name: server.1, peerUrls: ["10.0.0.11:2888:3888"], clientUrls: ["10.0.0.11:2181"] }
    asks:
      file: "/etc/zookeeper/conf/zoo.cfg\n"
      myid: "1\n"
      started: "--\n/usr/bin/java\n-cp\n/opt/zookeeper/lib/*\norg.apache.zookeeper.server.quorum.QuorumPeerMain\n/etc/zookeeper/conf/zoo.cfg\n"
      config: |
        tickTime=2000
        initLimit=10
        syncLimit=5
        dataDir=/var/lib/zookeeper/data
        clientPort=2181
        serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
        client.portUnification=true
        ssl.keyStore.location=/etc/zookeeper/own.pem
        enforce.auth.enabled=true
        enforce.auth.schemes=digest,ip
        4lw.commands.whitelist=srvr,conf
      lists: |
        server.1=10.0.0.11:2888:3888
        server.2=10.0.0.12:2888:3888
        --
        server.1
        server.2
  n2:
    member: { id: "2", name: server.2, peerUrls: ["10.0.0.12:2888:3888"], clientUrls: ["10.0.0.12:2181"] }
    asks:
      file: "/etc/zookeeper/conf/zoo.cfg\n"
      myid: "2\n"
      started: "--\n/usr/bin/java\n-cp\n/opt/zookeeper/lib/*\norg.apache.zookeeper.server.quorum.QuorumPeerMain\n/etc/zookeeper/conf/zoo.cfg\n"
      config: |
        tickTime=2000
        initLimit=10
        syncLimit=5
        dataDir=/var/lib/zookeeper/data
        clientPort=2181
        serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
        client.portUnification=true
        ssl.keyStore.location=/etc/zookeeper/own.pem
        enforce.auth.enabled=true
        enforce.auth.schemes=digest,ip
        4lw.commands.whitelist=srvr,conf
      lists: |
        server.1=10.0.0.11:2888:3888
        server.2=10.0.0.12:2888:3888
        --
        server.1
        server.2
