/**
 * The tests that are programs of their own, and that only `deno task test --long` runs. Each is small enough to be repeated after an
 * interruption.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { SEED, seeds } from "./seeds.ts";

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
const RECOVERED = "etcd-3.7 zookeeper zookeeper-static ceph-mon";
const FORTY = "1-10 11-20 21-30 31-40";

/** All cases of a static ensemble, in four parts: each change restarts every server, so together they take hours. */
const staticKills = (service: string): Tasks =>
  Object.fromEntries(
    Object.entries({
      repairs: "bootstrap,restart,repairCrashed,repairWiped,repairConfig",
      "add-remove": "add,remove,prune",
      "replace-healthy": "replaceHealthy",
      "replace-dead": "replaceDead",
    }).map((
      [part, cases],
    ) => [`crash/${service}/${part}`, `task crash --service ${service} --only ${cases}`]),
  );

export const onHosts: Tasks = {
  ...each("fleets", fleets.join(" "), (name) => `task fleets ${name}`),
  kubeadm: "task kubeadm",
  // test/lab/crash_test.ts has etcd 3.4.
  ...each(
    "crash",
    "etcd-3.5 etcd-3.6 etcd-3.7 zookeeper zookeeper-log zookeeper-3.9 ceph-mon",
    (name) => `task crash --service ${name}`,
  ),
  ...staticKills("zookeeper-static"),
  ...staticKills("zookeeper-log-static"),
  ...staticKills("zookeeper-3.9-static"),
  ...each(
    "crash",
    "kafka-kraft kafka-kraft-3.9",
    (name) => `task crash --service ${name} --only repairWiped,replaceHealthy,replaceDead`,
  ),
  ...each("loss/3", RECOVERED, (name) => `task loss --service ${name} --hosts 3`),
  ...each("loss/5", RECOVERED, (name) => `task loss --service ${name} --hosts 5`),
  ...each("upgrades", "etcd zookeeper static ceph-mon", (name) => `task upgrades --service ${name}`),
  "upgrades/five-with-tls": "task upgrades --hosts 5 --tls --only way,back",
  ...each("explore/drawn", FORTY, (numbers) => `task explore --seed ${SEED} --numbers ${numbers}`),
  ...each(
    "explore/kafka-kraft",
    FORTY,
    (numbers) => `task explore --seed ${SEED} --only kafka-kraft --numbers ${numbers}`,
  ),
  ...each(
    "explore/machines",
    "reinstall-host recreate-host clone-host renumber-host roll-back-host return-after-replacement",
    (event) => `task explore --event ${event}@follower`,
  ),
  watch: "task chaos:watch",
  frozen: "task frozen",
  soak: "task soak",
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
      "seeds/blind",
      "etcd zookeeper static ceph-mon kafka-kraft",
      (name) => `${RUN} test/sim/blind/schedule.ts ${name} ${many}`,
    ),
    "seeds/certificates": `task sim:certs ${many}`,
    "seeds/configs": `${TEST} test/sim/generated_configs_test.ts -- ${few}`,
    "seeds/planned-starts": `${TEST} test/sim/planned_starts_test.ts -- ${few}`,
  };
}

export const simulated: Tasks = {
  ...simulatedSeeds(1),
  ...each("planner", "etcd zookeeper static ceph-mon", (name) => `task planner --service ${name}`),
  ...each(
    "planner/blind",
    "etcd zookeeper static ceph-mon",
    (name) => `task planner ${navigator.hardwareConcurrency} blind --service ${name}`,
  ),
  "mutants/rules-and-playbooks": "task mutants",
  "mutants/certificates": `${RUN} test/sim/certs_mutants.ts`,
};
