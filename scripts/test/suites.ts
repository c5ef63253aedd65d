/**
 * Which jobs belong to the default run, the release gate and the search; see docs/testing.md.
 *
 * @module
 */
import { simulatedSeeds, type Tasks } from "./long_tasks.ts";
import { SEED } from "./seeds.ts";

const TEST = "test -A --no-check";
const SERVICES = ["etcd", "zookeeper", "ceph-mon", "kafka-kraft"];

const testFile = (name: string): string => `test/${name}_test.ts`;

/**
 * A task that plays these conformance scenarios, which the default run leaves out: membership changes,
 * repairs, and a lost majority.
 */
const conforms = (file: string, scenarios: string): Tasks => ({
  [`conformance/${file}`]: `${TEST} test/conformance/${file}_test.ts -- --only=${scenarios}`,
});

/** One job for each of these entries of a file; see `chosenJobs` in test/lab/scope.ts. */
const jobsOfFile = (group: string, file: string, names: readonly string[]): Tasks =>
  Object.fromEntries(
    names.map((name) => [`${group}/${name}`, `${TEST} ${testFile(file)} -- --long --job=${name}`]),
  );

/** Short forms of long tasks, so that a search of one hour reaches many of them. */
export const searchOnHosts: Tasks = {
  "explore/drawn": `task explore --seed ${SEED} --numbers 1-3`,
  "explore/kafka-kraft": `task explore --seed ${SEED} --only kafka-kraft --numbers 1-3`,
  "explore/bystander": `task explore --seed ${SEED} --bystander --numbers 1-3`,
  "explore/bystander-kafka": `task explore --seed ${SEED} --bystander --only kafka-kraft --numbers 1`,
  ...conforms("etcd", "replace,repairWiped,startedEmpty,restart,rebuild,recover,restore"),
  ...conforms("zookeeper", "remove,repairWiped,startedEmpty,restart,recover,restore"),
  ...conforms("zookeeper_static", "replaceDead,repairWiped,restart"),
  ...conforms("ceph", "replaceDead,restart,recover"),
  ...conforms("kafka", "replaceDead,startedEmpty,restart,quorumLost"),
};

export const searchLocal: Tasks = simulatedSeeds(0.02, " 1");

export const gateOnHosts: Tasks = {
  ...jobsOfFile("life", "conformance/life", [...SERVICES, "zookeeper-static", "kafka-combined"]),
  ...jobsOfFile("machines", "lab/machines/life", SERVICES),
  ...jobsOfFile("profiles", "lab/profiles", SERVICES.flatMap((name) => [`ubuntu/${name}`, `rhel/${name}`])),
  "upgrades/zookeeper": "task upgrades --service zookeeper",
  "upgrades/ceph-mon": "task upgrades --service ceph-mon",
  "kubeadm": "task kubeadm sealed",
};
export const gateLocal: Tasks = { "deno-check": "task check" };

/** The jobs of `--long` that the gate runs in full: the upgrade from the last release, and the packages. */
export const gateInFull: readonly string[] = ["test/lab/older_version_test.ts", "test/exe/release_test.ts"];

/** The gate adds these files to the default run. It also adds each `releaseTest`. */
export const gateFiles: readonly string[] = [
  "exe/compile",
  "local/cli/completion_shells",
  // Tests of features that change a node.
  "conformance/metad",
  "exe/bare_host",
  "exe/unattended",
  "lab/container",
  "lab/crash",
  "lab/drill",
  "lab/leases",
  "lab/recover_command",
  "lab/restore",
  "lab/task",
  // Tests of the test hosts themselves, on which every other test on hosts depends.
  "lab/hosts",
  "lab/hosts_cleanup",
  "lab/hosts_etcd",
  // One lifecycle test of each service with its real client.
  "lab/clients/ceph",
  "lab/clients/kafka",
  "lab/clients/patroni",
  "lab/clients/zookeeper",
  // Real-world faults in which a wrong reaction does harm.
  "lab/advice",
  "lab/empty_disk",
  "lab/etcd_field",
  "lab/false_damage",
  "lab/hidden_faults",
].map(testFile);

/** Neither the default run nor the gate has time for these files. The search runs them, and so does a run that names them. */
export const searchFiles: readonly string[] = [
  "exe/schedule",
  "explore/kept",
  "lab/allowed_work",
  "lab/bootstrap_binary",
  "lab/disks",
  "lab/etcd_auth",
  "lab/etcd_flags_and_alerts",
  "lab/firewall",
  "lab/installer",
  "lab/join_needs",
  "lab/move_all_members",
  "lab/power_cut",
  "lab/protections",
  "lab/recover_manual",
  "lab/replaced_binary",
  "lab/runbook",
  "lab/second_fault",
  "lab/service_user",
  "lab/spares",
  "lab/ssh_access",
  "lab/unprepared_hosts",
  "lab/watch_pulse",
  "lab/zookeeper",
  "lab/zookeeper_field_data",
  "lab/zookeeper_history",
  "lab/zookeeper_loader",
].map(testFile);
