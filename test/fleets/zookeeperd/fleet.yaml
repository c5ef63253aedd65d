way: Debian's zookeeperd, which has only an init script. Its client port is bound to one address, and Snappy compresses its snapshots.
zookeeper: "3.8"
package: zookeeperd
unit: zookeeper.service
dataDir: /var/lib/zookeeper
prepare: ln -s /etc/zookeeper/conf/myid /var/lib/zookeeper/myid
# systemd keeps the unit active.
crash: pkill -KILL -x java; while pgrep -x java; do sleep 0.2; done; systemctl is-active zookeeper
disasters: true
traps: []
