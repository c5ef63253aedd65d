/**
 * Runs ShellCheck, with the settings of `.shellcheckrc`, on every shell file that is not exempt.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { must } from "../lab/process.ts";

/** Files that are older than this check, and have findings. Remove a file once it passes; add none. */
const EXEMPT: readonly string[] = [
  "bench/hand.sh",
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

Deno.chdir(fileURLToPath(new URL("../", import.meta.url)));
const found = await must([
  "find",
  ".",
  "(",
  "-name",
  ".?*",
  "-o",
  "-name",
  "node_modules",
  ")",
  "-prune",
  "-o",
  "-name",
  "*.sh",
  "-printf",
  "%P\\n",
]);
const files = found.trim().split("\n");
const gone = EXEMPT.filter((path) => !files.includes(path));
if (gone.length > 0) throw new Error(`These exempt files do not exist; update the list: ${gone.join(" ")}`);
const args = files.filter((path) => !EXEMPT.includes(path));
const { code } = await new Deno.Command("shellcheck", { args }).spawn().status;
Deno.exit(code);
