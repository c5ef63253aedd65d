/** Files that are older than ShellCheck in this project, and have findings. Remove a file once it passes; add none. */
export const EXEMPT: readonly string[] = [
  "plugins/ceph-mon/preflight/isolated_monitor.sh",
  "plugins/ceph-mon/preflight/preflight.sh",
  "plugins/etcd/check/comparison.sh",
  "plugins/etcd/check/disk_identity.sh",
  "plugins/etcd/check/gateway.sh",
  "plugins/zookeeper/check/check.sh",
  "plugins/zookeeper/check/sasl_login.sh",
  "plugins/zookeeper/preflight/preflight.sh",
  "plugins/zookeeper/recovery/recovery.sh",
  "plugins/zookeeper/restart.sh",
  "test/fleets/zookeeper-environment/root/opt/kafka/bin/zookeeper-server-start.sh",
  "test/fleets/zookeeper-release/root/opt/zookeeper/bin/zkEnv.sh",
];
