way: Apache's release unpacked in /opt, and a unit that calls its zkServer.sh, as most guides have it.
zookeeper: "3.8"
unit: zookeeper.service
dataDir: /var/lib/zookeeper/data
options: [auth=/etc/zookeeper/super]
prepare: |
  release=/opt/apache-zookeeper-3.8.0-bin
  mkdir -p $release/bin $release/lib $release/conf $release/logs
  ln -s $release /opt/zookeeper
  cp /usr/share/zookeeper/bin/zkServer.sh $release/bin/
  cp /usr/share/java/slf4j-simple.jar $release/lib/
  cp /usr/share/java/zookeeper.jar $release/lib/zookeeper-3.8.0.jar
  cp /usr/share/java/zookeeper-jute.jar $release/lib/zookeeper-jute-3.8.0.jar
  chown -R zookeeper: $release
  umask 077
  echo 'digest super:from-the-guide' >/etc/zookeeper/super
