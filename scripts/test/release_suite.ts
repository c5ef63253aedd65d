/**
 * What `deno task test --release` runs after the default run. docs/proof.md says why these jobs were chosen. They run side by side,
 * so no two of them may use a lab of the same name.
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

export const releaseOnHosts: Tasks = {
  "explore/drawn": `task explore --seed ${SEED} --numbers 1-10`,
  "explore/kafka-kraft": `task explore --seed ${SEED} --only kafka-kraft --numbers 1-3`,
  ...conforms("etcd_3_7", "replace,repairWiped,startedEmpty,restart,rebuild,recover,restore"),
  ...conforms("zookeeper", "remove,repairWiped,startedEmpty,restart,recover,restore"),
  ...conforms("zookeeper_static", "replaceDead,repairWiped,restart"),
  ...conforms("ceph", "replaceDead,restart,recover"),
  ...conforms("kafka", "replaceDead,startedEmpty,restart,quorumLost"),
  ...onProfile("ubuntu"),
  ...onProfile("rhel"),
};

export const releaseLocal: Tasks = { "deno-check": "task check", ...simulatedSeeds(0.05, " 1") };

/** The jobs of `--long` that the suite runs in full. */
export const releaseInFull: readonly string[] = [
  "mutants",
  "test/conformance/simulator_test.ts",
  "test/planner/planner_test.ts",
  "test/lab/older_version_test.ts",
  "test/lab/each_release_test.ts",
  "test/exe/release_test.ts",
  "fleets/kubespray",
  "fleets/zookeeper-release",
  "fleets/ceph-manual",
  "fleets/kafka-confluent",
];

/** The default run has no time for these jobs. The release suite runs them, and so does a run that names them. */
export const releaseOnly: readonly string[] = [
  "exe/compile",
  "exe/schedule",
  "explore/kept",
  "lab/allowed_work",
  "lab/bootstrap_binary",
  "lab/ceph",
  "lab/clients/ceph",
  "lab/clients/kafka",
  "lab/clients/patroni",
  "lab/clients/zookeeper",
  "lab/container",
  "lab/disks",
  "lab/drill",
  "lab/empty_disk",
  "lab/etcd_auth",
  "lab/etcd_field",
  "lab/etcd_flags_and_alerts",
  "lab/false_damage",
  "lab/firewall",
  "lab/hidden_faults",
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
].map((name) => `test/${name}_test.ts`);
