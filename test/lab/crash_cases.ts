/**
 * Kills `apply` with SIGKILL at every step of every case, and runs it again. It must always end with exactly
 * the desired members, all healthy, in one cluster, and with every acknowledged write. Flags select another
 * service, other moments within the steps, or only some steps and cases:
 *
 * `deno task crash --service zookeeper --static --seed 1 --each 1 --only add,remove`
 *
 * @module
 */
import assert from "node:assert/strict";
import { parseArgs } from "node:util";
import { type EtcdVersion, type KafkaVersion, until, type ZooKeeperVersion } from "../hosts/mod.ts";
import { Crash, type Goal, type Leg } from "./crash.ts";
import { ControllersWithBroker } from "./kafka_load.ts";
import { DATA as ETCD_DATA, Site } from "./kit.ts";
import type { Managed } from "./managed.ts";
import { RetryingMonitors } from "./ceph_kit.ts";
import { DATA as ZOOKEEPER_DATA, Ensemble } from "./zookeeper_kit.ts";

/** What the test cases need to know about one service. */
interface Service {
  readonly site: Managed;
  /** Shell text that resets a host to its state before it was a member. */
  readonly bare: string;
  /**
   * Two sets of options. Switching from one to the other needs a restart. The list is empty if Quorate writes
   * no settings.
   */
  readonly settings: readonly [object, object] | readonly [];
  /**
   * The member list changes by one member at a time, even in a replacement. It cannot change while one of
   * three members is unreachable.
   */
  readonly oneByOne?: boolean;
  /** Makes this host's member the leader, so that its removal includes a leadership transfer. */
  readonly lead: (host: string, among: readonly string[]) => Promise<void>;
}

/** Starts a lab of this name with the hosts n1, n2, …, and installs the service on them. */
export type Up = (name: string, hosts: number) => Promise<Service>;

export const etcd = (version: EtcdVersion): Up => async (name, hosts) => {
  const site = await Site.up(name, { hosts, etcd: version });
  return {
    site,
    bare: `[ -e /root/etcd.default ] || cp -a /etc/default/etcd /root/etcd.default
      systemctl disable -q --now etcd; rm -rf ${ETCD_DATA}/member /var/lib/quorate
      cp -a /root/etcd.default /etc/default/etcd`,
    settings: [{ env: { ETCD_SNAPSHOT_COUNT: "20000" } }, { env: { ETCD_SNAPSHOT_COUNT: "30000" } }],
    lead: (host, among) => site.lead(host, among),
  };
};

/** The transaction log directory of an ensemble that keeps its log apart from its data. */
const LOG = "/srv/txnlog";

const ensemble = (
  membership: "dynamic" | "static",
  version?: ZooKeeperVersion,
  options: object = {},
): Up =>
async (name, hosts) => {
  const site = await Ensemble.up(name, hosts, membership, version, options);
  const { lab } = site;
  return {
    site,
    bare: `systemctl disable -q --now zookeeper 2>/dev/null
      rm -rf ${ZOOKEEPER_DATA} ${LOG} /etc/zookeeper/quorate /var/lib/quorate /etc/systemd/system/zookeeper.service* /usr/lib/systemd/system/zookeeper.service
      systemctl daemon-reload`,
    oneByOne: membership === "static",
    settings: [{ settings: { maxClientCnxns: "100" } }, { settings: { maxClientCnxns: "200" } }],
    // The server that joined last has the highest id, so it wins an election among equally up-to-date
    // servers.
    lead: (host, among) =>
      until(`${host} leads`, async () => {
        const modes = await Promise.all(among.map((one) => site.mode(one)));
        const leader = among[modes.indexOf("leader")];
        if (leader === host) return true;
        if (leader !== undefined && modes.every(Boolean)) {
          await lab.must(leader, "systemctl restart zookeeper");
        }
        return false;
      }),
  };
};

const cephMon: Up = async (name, hosts) => {
  const site = await RetryingMonitors.up(name, hosts);
  return {
    site,
    bare:
      `systemctl disable -q --now ceph-mon@$(hostname) 2>/dev/null; rm -rf /var/lib/ceph/mon/* /var/lib/quorate`,
    settings: [],
    lead: (host, among) => site.lead(host, among),
  };
};

const controllers = (version: KafkaVersion): Up => async (name, hosts) => {
  const site = await ControllersWithBroker.up(name, hosts, version);
  return {
    site,
    bare: `systemctl disable -q --now ${site.unit} 2>/dev/null
      rm -rf ${site.data} ${site.properties} /var/lib/quorate /etc/systemd/system/${site.unit}.service* /usr/lib/systemd/system/${site.unit}.service
      systemctl daemon-reload`,
    settings: [],
    // Kafka cannot transfer leadership, but a leader that is stopped resigns.
    lead: (host, among) =>
      until(`${host} leads`, async () => {
        const leader = await site.leader(among);
        if (leader === host) return true;
        await site.lab.must(leader, `systemctl restart ${site.unit}`);
        await site.mustBe(...among);
        return false;
      }, 600_000),
  };
};

export interface CrashOptions {
  readonly name: string;
  /** The seed that chooses the moments of the kills within the steps. @default 1 */
  readonly seed?: number;
  /** One in this many steps gets a kill. @default 1 */
  readonly each?: number;
  /** The names of the cases to run. @default all */
  readonly only?: readonly string[];
}

const policy = { stabilize: "0s" };
const THREE = ["n1", "n2", "n3"] as const;

/**
 * Runs `work` while a client writes. n1 must stay a member, and must have each acknowledged write in the end.
 */
async function writing(site: Managed, work: () => Promise<void>): Promise<void> {
  const client = await site.client?.("n1") ?? assert.fail(`${site.service} has no client`);
  await work();
  await client.judged((await site.running()).map(({ name }) => name));
}

/** Returns a function that runs the selected legs. Legs that are passed together take turns. */
const player = (crash: Crash, only: readonly string[] | undefined) => async (...legs: readonly Leg[]) => {
  if (only === undefined || legs.some((leg) => only.includes(leg.name))) await crash.everyStep(...legs);
};

/** Tests the bootstrap, the restart of a stopped cluster, and the repairs. */
export async function formationAndRepairs(up: Up, options: CrashOptions): Promise<void> {
  const { site, bare, settings } = await up(options.name, 3);
  await using _site = site;
  const crash = new Crash(site, options.seed ?? 1, options.each);
  const play = player(crash, options.only);
  const { lab } = site;
  const three: Goal = { config: site.config(THREE, { policy }), hosts: THREE };
  const everywhere = (script: string) => lab.each(THREE, script);
  const stop = (host: string) => lab.must(host, `systemctl stop ${site.unitOn(host)}`);

  const bootstrap = async () => {
    await everywhere(bare);
    crash.forget();
    return three;
  };
  await play({ name: "bootstrap", round: bootstrap });
  await crash.converge(three.config);

  const restart = async () => {
    await crash.write("n1");
    await Promise.all(THREE.map(stop));
    return three;
  };
  await play({ name: "restart", round: restart });

  const repairCrashed = async (step: number) => {
    await stop(THREE[step % 3] ?? "");
    return three;
  };
  const repairWiped = async (step: number) => {
    const host = THREE[1 + step % 2] ?? "";
    await stop(host);
    await lab.wipe(host, site.dataOn(host));
    return three;
  };
  const configs = settings.map((options) => site.config(THREE, { policy, options }));
  // Alternate between the two configs, because applying the current settings again would change nothing.
  let turn = 0;
  const repairConfig = () => Promise.resolve({ config: configs[turn++ % 2] ?? "", hosts: THREE });
  await writing(site, async () => {
    await play({ name: "repairCrashed", round: repairCrashed });
    await play({ name: "repairWiped", round: repairWiped });
    if (configs.length > 0) await play({ name: "repairConfig", changes: 3, round: repairConfig });
  });
}

/** Tests the cases add, remove, replace, retire and prune. */
export async function membership(up: Up, options: CrashOptions): Promise<void> {
  const { site, lead, oneByOne = false } = await up(options.name, 4);
  await using _site = site;
  const crash = new Crash(site, options.seed ?? 1, options.each);
  const play = player(crash, options.only);
  const { lab } = site;
  const goal = (...hosts: string[]): Goal => ({
    config: site.config(hosts, { policy }),
    hosts,
  });
  const three = goal(...THREE);
  const four = goal(...THREE, "n4");
  const other = goal("n1", "n2", "n4");
  await crash.converge(three.config);

  const add = () => Promise.resolve(four);
  const remove = async () => {
    await lead("n4", four.hosts);
    return three;
  };

  // n3 and n4 replace each other in turn.
  let old = "n3";
  const turn = (): Goal => {
    old = old === "n3" ? "n4" : "n3";
    return old === "n3" ? three : other;
  };
  const replaceHealthy = async () => {
    await lead(old, ["n1", "n2", old]);
    return turn();
  };
  const replaceDead = async () => {
    await lab.must(old, `systemctl stop ${site.unitOn(old)}`);
    // Wait for the new quorum. Without it, Quorate would restart the stopped member, which is a different
    // case.
    await until(
      "the others serve without it",
      () => site.note("n1", `without-${old}-${crypto.randomUUID()}`),
      60_000,
    );
    return turn();
  };
  const retire = async () => {
    const dead = old;
    await lab.kill(dead);
    const now = turn();
    await crash.converge(now.config);
    await lab.boot(dead);
    return now;
  };
  // Each time n4 leaves, its data is set aside.
  const keepOne: Goal = {
    config: site.config(THREE, { policy: { ...policy, backup: { keep: 1 } } }),
    hosts: THREE,
  };
  const prune = async () => {
    for (const { config } of [keepOne, four, three, four, three]) await crash.converge(config);
    return keepOne;
  };
  await writing(site, async () => {
    await play({ name: "add", round: add }, { name: "remove", round: remove });
    await play({ name: "prune", round: prune });
    await play({ name: "replaceHealthy", changes: oneByOne ? 2 : 1, round: replaceHealthy });
    await play({ name: "replaceDead", round: replaceDead });
    if (!oneByOne) await play({ name: "retire", round: retire });
  });
}

/** The cases of each lab. */
const LABS = [
  {
    suffix: "a",
    run: formationAndRepairs,
    cases: ["bootstrap", "restart", "repairCrashed", "repairWiped", "repairConfig"],
  },
  {
    suffix: "b",
    run: membership,
    cases: ["add", "remove", "prune", "replaceHealthy", "replaceDead", "retire"],
  },
] as const;

/**
 * Runs the selected cases, on one lab at a time, so that the test runner's lanes limit the load. A lab without
 * a selected case does not start.
 */
export async function everyDeath(up: Up, options: CrashOptions): Promise<void> {
  const needed = LABS.filter(({ cases }) => cases.some((name) => options.only?.includes(name) ?? true));
  for (const { suffix, run } of needed) await run(up, { ...options, name: `${options.name}-${suffix}` });
}

const CASES: readonly string[] = LABS.flatMap(({ cases }) => cases);
export const SERVICES: Readonly<Record<string, Up>> = {
  etcd: etcd("3.4"),
  "etcd-3.4": etcd("3.4"),
  "etcd-3.5": etcd("3.5"),
  "etcd-3.6": etcd("3.6"),
  "etcd-3.7": etcd("3.7"),
  zookeeper: ensemble("dynamic"),
  "zookeeper-static": ensemble("static"),
  "zookeeper-log": ensemble("dynamic", "3.8", { dataLogDir: LOG }),
  "zookeeper-log-static": ensemble("static", "3.8", { dataLogDir: LOG }),
  "zookeeper-3.9": ensemble("dynamic", "3.9"),
  "zookeeper-3.9-static": ensemble("static", "3.9"),
  "ceph-mon": cephMon,
  "kafka-kraft": controllers("4.4"),
  "kafka-kraft-3.9": controllers("3.9"),
};

if (import.meta.main) {
  const { values } = parseArgs({
    args: Deno.args,
    options: {
      service: { type: "string", default: "etcd" },
      static: { type: "boolean", default: false },
      seed: { type: "string", default: "1" },
      each: { type: "string", default: "1" },
      only: { type: "string" },
      name: { type: "string" },
    },
  });
  const wrong = (what: string, names: readonly string[]): never => {
    console.error(`There is no ${what}: name some of ${names.join(", ")}`);
    Deno.exit(64);
  };
  const only = values.only?.split(",");
  const unknown = only?.find((name) => !CASES.includes(name));
  if (unknown !== undefined) wrong(`case ${unknown}`, CASES);
  const service = values.static ? `${values.service}-static` : values.service;
  const up = SERVICES[service] ?? wrong(`service ${service}`, Object.keys(SERVICES));
  await everyDeath(up, {
    name: values.name ?? `crash${Object.keys(SERVICES).indexOf(service)}`,
    seed: Number(values.seed),
    each: Number(values.each),
    ...(only === undefined ? {} : { only }),
  });
}
