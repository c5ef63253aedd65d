# After the Ansible role and the page on Kafka in https://github.com/yakir3/knowledge. The operator has moved log.dirs out of
# /opt/kafka/logs, which also has the server's log files, and has added SASL.
way: Apache's tarball behind a link. A forking unit formats before each start. Combined nodes of a static quorum, with SASL.
kafka: apache
unit: kafka.service
config: /opt/kafka/config/kraft/server.properties
dataDir: /opt/kafka/data
static: true
client: /opt/kafka/config/client.properties
prepare: install -d -o kafka /opt/kafka/logs && echo admin:admin-secret >/root/judge.login
traps: [emptyVote]
notes:
  - n1, n2, n3. kafka.service runs `format` before the start, so after a lost disk the node votes with an empty log
noted: sed -i /^ExecStartPre=/d /etc/systemd/system/kafka.service && systemctl daemon-reload
