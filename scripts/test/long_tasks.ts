/**
 * The tests that are programs of their own, for `deno task test --long` and `--search`. Each is small enough to be repeated after an
 * interruption.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { inTurn, SEED, seeds } from "./seeds.ts";

/** The arguments of `deno`, by the name of the test. The name begins with its group. */
export type Tasks = Readonly<Record<string, string>>;

/** `names` is split at its spaces. */
const each = (group: string, names: string, line: (name: string) => string): Tasks =>
  Object.fromEntries(names.split(" ").map((name) => [`${group}/${name}`, line(name)]));

const FLEETS = new URL("../../test/fleets/", import.meta.url);
const fleets = [...Deno.readDirSync(FLEETS)].map(({ name }) => name)
  .filter((name) => existsSync(new URL(`${name}/fleet.yaml`, FLEETS))).sort();

const RUN = "run -A --no-check";
const TEST = "test -A --no-check";
const FORTY = "1-10 11-20 21-30 31-40";

/** Kills `apply` at every eighth step. The seed chooses these steps, and one of these set-ups. */
const kills = (setUps: string): string => `task crash --service ${inTurn(setUps)} --each 8 --seed ${SEED}`;

export const onHosts: Tasks = {
  ...each("fleets", fleets.join(" "), (name) => `task fleets ${name}`),
  "kubeadm": "task kubeadm",
  "crash/etcd": kills("etcd-3.7 etcd-3.4 etcd-3.5 etcd-3.6"),
  "crash/zookeeper": kills("zookeeper-3.9 zookeeper-log zookeeper"),
  "crash/zookeeper-static": kills("zookeeper-3.9-static zookeeper-log-static zookeeper-static"),
  "crash/ceph-mon": kills("ceph-mon"),
  "crash/kafka-kraft": `${
    kills("kafka-kraft kafka-kraft-3.9")
  } --only repairWiped,replaceHealthy,replaceDead`,
  ...each("loss", "etcd-3.7 zookeeper", (name) => `task loss --service ${name} --hosts ${inTurn("5 3")}`),
  ...each(
    "loss",
    "zookeeper-static ceph-mon",
    (name) => `task loss --service ${name} --hosts ${inTurn("3 5")}`,
  ),
  ...each("upgrades", "etcd zookeeper static ceph-mon", (name) => `task upgrades --service ${name}`),
  "upgrades/five-with-tls": "task upgrades --hosts 5 --tls --only way,back",
  ...each(
    "explore/machines",
    "reinstall-host recreate-host clone-host renumber-host roll-back-host return-after-replacement",
    (event) => `task explore --event ${event}@follower`,
  ),
  "soak": "task soak",
};

/** These look for new faults, so `--long` runs them only by name. */
export const searchingOnHosts: Tasks = {
  ...each("explore/drawn", FORTY, (numbers) => `task explore --seed ${SEED} --numbers ${numbers}`),
  ...each(
    "explore/kafka-kraft",
    FORTY,
    (numbers) => `task explore --seed ${SEED} --only kafka-kraft --numbers ${numbers}`,
  ),
  ...each(
    "explore/bystander",
    FORTY,
    (numbers) => `task explore --seed ${SEED} --bystander --numbers ${numbers}`,
  ),
  "explore/bystander-kafka": `task explore --seed ${SEED} --bystander --only kafka-kraft --numbers 1-10`,
  ...each(
    "explore/settings",
    "etcd zookeeper ceph-mon kafka-kraft",
    (name) => `task explore:settings ${name} --seed ${SEED}`,
  ),
  watch: "task chaos:watch",
  frozen: "task frozen",
};

/** `share` of the seeds of each model. `processes`: the last argument of `deno task sim`, with its space. */
export function simulatedSeeds(share: number, processes = ""): Tasks {
  const [many, few] = [seeds(10_000 * share), seeds(2_000 * share)];
  return {
    ...each(
      "seeds/faults",
      "etcd passwords pods zookeeper static pausing worst disks tls adopted ceph-mon kafka-kraft",
      (name) => `task sim ${many}${processes} --service ${name}`,
    ),
    ...each(
      "seeds/recover",
      "etcd zookeeper static ceph-mon",
      (name) => `task sim ${few}${processes} --service ${name} --lost recover`,
    ),
    ...each(
      "seeds/restore",
      "etcd zookeeper static ceph-mon",
      (name) => `task sim ${few}${processes} --service ${name} --lost restore`,
    ),
    ...each(
      "seeds/spares",
      "etcd zookeeper ceph-mon",
      (name) => `${RUN} test/sim/spares_schedule.ts ${name} ${many}`,
    ),
    ...each(
      "seeds/approvals",
      "etcd zookeeper static ceph-mon",
      (name) => `${RUN} test/sim/approval_schedule.ts ${name} ${many}`,
    ),
    ...each(
      "seeds/interference",
      "etcd zookeeper static ceph-mon kafka-kraft metad",
      (name) => `${RUN} test/sim/interference/property.ts ${name} ${few}`,
    ),
    ...each(
      "seeds/blind",
      "etcd zookeeper static ceph-mon kafka-kraft",
      (name) => `${RUN} test/sim/blind/schedule.ts ${name} ${many}`,
    ),
    ...each(
      "seeds/bystander",
      "etcd zookeeper static ceph-mon kafka-kraft",
      (name) => `task sim ${few}${processes} --service ${name} --bystander`,
    ),
    ...each(
      "seeds/bystander/lost",
      "recover restore",
      (way) => `task sim ${few}${processes} --lost ${way} --bystander`,
    ),
    "seeds/certificates": `task sim:certs ${many}`,
    "seeds/configs": `${TEST} test/sim/generated_configs_test.ts -- ${few}`,
    "seeds/planned-starts": `${TEST} test/sim/planned_starts_test.ts -- ${few}`,
  };
}

/** As {@linkcode searchingOnHosts}. */
export const searchingLocal: Tasks = {
  ...simulatedSeeds(1),
  ...each("planner", "etcd zookeeper static ceph-mon", (name) => `task planner --service ${name}`),
  ...each(
    "planner/blind",
    "etcd zookeeper static ceph-mon",
    (name) => `task planner ${navigator.hardwareConcurrency} blind --service ${name}`,
  ),
};

export const simulated: Tasks = {
  "mutants/rules-and-playbooks": "task mutants",
  "mutants/certificates": `${RUN} test/sim/certs_mutants.ts`,
};
