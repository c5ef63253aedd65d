way: podman under a unit, with the paths and the user of the official image, and zoo.cfg in a mounted folder.
zookeeper: "3.8"
container: podman
unit: zookeeper.service
dataDir: /srv/zookeeper/data
prepare: install -d -o 1000 -g 1000 /srv/zookeeper/data /srv/zookeeper/log
fixedMembers: true
