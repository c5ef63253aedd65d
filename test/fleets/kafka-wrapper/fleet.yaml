way: >-
  A start script that formats, as in many container images. n1 founds the quorum, and the others add themselves with auto-join. The
  paths are relative, Java is not on the PATH, and the properties were saved on Windows.
kafka: apache
unit: controller.service
config: /opt/kafka/config/controller.properties
dataDir: /srv/metadata
prepare: |
  ln -s "$(dirname "$(dirname "$(readlink -f /usr/bin/java)")")" /opt/jdk && rm /usr/bin/java
written: sed -i 's/$/\r/' /opt/kafka/config/controller.properties
autoJoin: true
traps: [emptyCluster, secondCluster]
notes:
  - n1, n2, n3. /srv/bin/format.sh runs `format --standalone` before the start, which makes an empty disk a second cluster
  - n3. /opt/kafka/config/controller.properties enables auto-join
