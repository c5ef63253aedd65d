way: The logs are inside the data directory, and each server has its own election port.
zookeeper: "3.8"
unit: zookeeper.service
dataDir: /var/lib/zookeeper/data
prepare: install -d -o zookeeper -g zookeeper /var/lib/zookeeper/data /var/lib/zookeeper/data/log
readOnly: are nested.*the ports differ
