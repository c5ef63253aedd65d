/**
 * Which jobs belong to the default run, the release gate and the search; see docs/proof.md. The jobs of the gate run side by side, so
 * no two of them may use a lab of the same name.
 *
 * @module
 */
import { simulatedSeeds, type Tasks } from "./long_tasks.ts";
import { SEED } from "./seeds.ts";

const TEST = "test -A --no-check";

/** The scenarios that the default run has not played for this service: changes of the members, repairs, and a lost majority. */
const conforms = (file: string, scenarios: string): Tasks => ({
  [`conformance/${file}`]: `${TEST} test/conformance/${file}_test.ts -- --only=${scenarios}`,
});

/** Each service on hosts that are like those of another distribution. */
const onProfile = (profile: string): Tasks =>
  Object.fromEntries(["etcd", "zookeeper", "ceph-mon", "kafka-kraft"].map((service) => [
    `profiles/${profile}/${service}`,
    `${TEST} test/lab/profiles_test.ts -- --long --job=${profile}/${service}`,
  ]));

/** Short forms of long tasks, so that a search of one hour reaches many of them. */
export const searchOnHosts: Tasks = {
  "explore/drawn": `task explore --seed ${SEED} --numbers 1-3`,
  "explore/kafka-kraft": `task explore --seed ${SEED} --only kafka-kraft --numbers 1-3`,
  ...conforms("etcd_3_7", "replace,repairWiped,startedEmpty,restart,rebuild,recover,restore"),
  ...conforms("zookeeper", "remove,repairWiped,startedEmpty,restart,recover,restore"),
  ...conforms("zookeeper_static", "replaceDead,repairWiped,restart"),
  ...conforms("ceph", "replaceDead,restart,recover"),
  ...conforms("kafka", "replaceDead,startedEmpty,restart,quorumLost"),
};

export const searchLocal: Tasks = simulatedSeeds(0.02, " 1");

export const gateOnHosts: Tasks = { ...onProfile("ubuntu"), ...onProfile("rhel") };
export const gateLocal: Tasks = { "deno-check": "task check" };

/** The jobs of `--long` that the gate runs in full: the upgrade from the last release, and the packages. */
export const gateInFull: readonly string[] = ["test/lab/older_version_test.ts", "test/exe/release_test.ts"];

const testFile = (name: string): string => `test/${name}_test.ts`;

/** The gate adds these files to the default run. It also adds each `releaseTest`. */
export const gateFiles: readonly string[] = [
  "exe/compile",
  // One life of each service with its real client.
  "lab/clients/ceph",
  "lab/clients/kafka",
  "lab/clients/patroni",
  "lab/clients/zookeeper",
  // Faults from the field in which an earlier release did harm.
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
  "lab/ceph",
  "lab/container",
  "lab/disks",
  "lab/drill",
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
  "lab/task",
  "lab/unprepared_hosts",
  "lab/watch_pulse",
  "lab/zookeeper",
  "lab/zookeeper_field_data",
].map(testFile);
