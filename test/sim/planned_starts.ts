/**
 * Edits a generated config of a running cluster, and counts how often each member's process is started: by the plan, and by the
 * runs of `apply` that follow it.
 */
import { applyService } from "../../src/engine/apply.ts";
import { checkReadOnly } from "../../src/engine/decision/read_only_check.ts";
import { subjectOf as changed } from "../../src/model/runs/change.ts";
import type { HostNode } from "../../src/model/facts/node.ts";
import type { ServicePlan } from "../../src/model/runs/plan.ts";
import { planService } from "../../src/plan/plan.ts";
import { wipe } from "../../src/sim/faults/random_faults.ts";
import type { Host } from "../../src/sim/host.ts";
import { Run, SimulatedManager } from "../../src/sim/manager.ts";
import type { Model } from "../../src/sim/model.ts";
import { Random } from "../../src/sim/random.ts";
import type { SimulatedService } from "../../src/sim/scenario.ts";
import { World } from "../../src/sim/world.ts";
import { type Generated, generatedConfig, subjectOf, yamlOf } from "./generated_configs.ts";

const DAY_MS = 86_400_000;
const FILES = { ca: "/pki/ca.crt", cert: "/pki/own.crt", key: "/pki/own.key" };
const sourcesOf = (...versions: string[]) =>
  Object.fromEntries(versions.map((v) => [v, `${"0".repeat(64)}  /srv/${v}.deb`]));

/**
 * The edits for each plugin: options that an operator adds, and versions with the archives that they need.
 */
const EDITS: Readonly<
  Record<string, { options: readonly object[]; versions: readonly string[]; archives: object }>
> = {
  etcd: {
    options: [
      { tls: { ...FILES, plainClients: true } },
      { tls: { ...FILES, plainClients: false } },
      { tls: { ...FILES, only: "peers" } },
      { peerPort: 12380 },
      { env: { ETCD_SNAPSHOT_COUNT: "5000" } },
    ],
    versions: ["3.6", "3.7"],
    archives: sourcesOf("3.4.23", "3.4.45", "3.5.30", "3.5.33", "3.6.17", "3.7.4"),
  },
  zookeeper: {
    options: [{ settings: { sslQuorum: "true", portUnification: "false" } }, {
      settings: { tickTime: "3000" },
    }],
    versions: ["3.9.6"],
    archives: sourcesOf("3.8.0", "3.9.3", "3.9.6"),
  },
  "ceph-mon": {
    options: [{}],
    versions: ["18.2", "20.2"],
    archives: sourcesOf("16.2.15", "18.2.7", "20.2.4"),
  },
};

/** A generated config without TLS, tasks and limits, and a copy of it after some edits. */
function configsOf(seed: number, random: Random): readonly [Generated, Generated] {
  const config = generatedConfig(seed);
  const { plugin, members, options: all = {} } = config.services.store;
  const { tls: _t, autoTls: _a, settings: _s, installCommands: _i, container: _c, ...options } = all;
  const edits = EDITS[plugin];
  const free = Object.keys(config.nodes).filter((name) => !members.includes(name));
  const policy = { stabilize: "1s", removalWindow: "0s" };
  const before = { plugin, members, policy, options: { ...options, archives: edits?.archives } };
  const after = {
    ...before,
    options: { ...before.options, ...random.percent(75) && random.pick(edits?.options ?? []) },
    ...random.percent(30) && { version: random.pick(edits?.versions ?? []) },
    ...random.percent(50) && {
      members: [
        ...members.slice(members.length > 1 ? random.int(0, 1) : 0),
        ...free.slice(0, random.int(0, 2)),
      ],
    },
  };
  return [{ ...config, services: { store: before } }, { ...config, services: { store: after } }];
}

/**
 * Makes the member URLs follow each host's settings, as on a real host. By default the simulator's etcd has
 * fixed URLs.
 */
function withChangingUrls(model: Model): Model {
  let hosts: ReadonlyMap<string, Host> = new Map();
  const peerUrl = (node: HostNode): string =>
    hosts.get(node.name)?.env.get("ETCD_LISTEN_PEER_URLS")?.replace("0.0.0.0", node.address) ??
      model.peerUrl(node);
  return {
    ...model,
    peerUrl,
    members(world, version) {
      hosts = world.hosts;
      const cluster = model.members(world, version);
      const view = cluster.view.bind(cluster);
      cluster.view = (host) => {
        const { members, ...rest } = view(host);
        const published = members?.map((member) => {
          const url = [...hosts.values()].find((h) => h.peer?.id === member.id)?.told?.get(
            "ETCD_ADVERTISE_CLIENT_URLS",
          );
          return url === undefined || member.name === "" ? member : { ...member, clientUrls: [url] };
        });
        return { ...rest, members: published };
      };
      return cluster;
    },
  };
}

/**
 * The sorted nodes on which the plan's steps start a process, once for each start. A step whose title says
 * that its start is not needed is left out.
 */
export const startsIn = ({ changes }: ServicePlan): readonly string[] =>
  changes.flatMap(({ steps }) =>
    steps.filter(({ skip, effect, title }) =>
      !skip && ["starts", "restarts"].includes(effect) && !title.includes("unless it has started with")
    ).map(({ on }) => on)
  ).toSorted();

/** Returns a list that from now on gets the host's name each time a process is started. */
export function recordStarts(world: World): string[] {
  const started: string[] = [];
  const start = world.start.bind(world);
  world.start = (host) => {
    const isNew = !host.process;
    const isStarted = start(host);
    if (isNew && isStarted) started.push(host.name);
    return isStarted;
  };
  return started;
}

export interface Compared {
  readonly plan: ServicePlan;
  readonly started: readonly string[];
  readonly story: string;
}

export async function planAndApply(seed: number): Promise<Compared> {
  const random = new Random(seed);
  const configs = configsOf(seed, random);
  const [before, after] = [subjectOf(configs[0]), subjectOf(configs[1])];
  const { nodes, desired } = before.target;
  const version = random.pick(before.model.versions) ?? "";
  const world = new World(
    random.fork(),
    nodes,
    withChangingUrls(before.model),
    version,
    before.service.dataDir,
  );
  const manager = new SimulatedManager("manager");
  const story = [yamlOf(configs[1]), `members ${configs[0].services.store.members} of ${version}`];
  let runs = 0;
  const runOf = ({ service, target }: SimulatedService) => ({
    service,
    target: { ...target, policy: { ...target.policy, deadlineMs: DAY_MS } },
    outside: new Run(world, manager, random.fork(), `${++runs}`, target, () => true).outside(),
  });
  const finish = async <T>(work: Promise<T>): Promise<T> => {
    let isOver = false;
    const done = work.finally(() => isOver = true);
    await world.time.pass(() => isOver, world.time.now + 2 * DAY_MS);
    return await done;
  };
  const pass = (ms: number) => world.time.pass(() => false, world.time.now + ms);
  const apply = (
    subject: SimulatedService,
    signal = new AbortController().signal,
    onChange = (_: string) => {},
  ) =>
    finish(applyService(runOf(subject), (happening) => {
      if (happening.event === "changeStarted") onChange(`${happening.case} ${happening.subject}`);
      if (happening.event === "stepFailed") story.push(`failed: ${happening.step.id}`);
    }, signal));

  world.cluster.form(desired);
  for (const node of before.service.plugin === "etcd" ? desired : []) {
    const host = world.host(node.name);
    const url = before.model.peerUrl(node);
    if (!host.env.has("ETCD_INITIAL_CLUSTER") || configs[0].services.store.options?.manifest) continue;
    const clients = before.model.clientUrl(node);
    host.env.set("ETCD_LISTEN_PEER_URLS", url).set("ETCD_LISTEN_CLIENT_URLS", clients)
      .set("ETCD_ADVERTISE_CLIENT_URLS", clients);
    host.told = new Map(host.env);
  }
  await pass(60_000);
  await apply(before);
  await pass(20_000);
  if (random.percent(25)) {
    const stop = new AbortController();
    let left = random.int(1, 8);
    story.push(`a first run is stopped at its change ${left}`);
    await apply(
      after,
      stop.signal,
      () => --left === 0 && world.time.after(random.int(0, 900), () => stop.abort()),
    );
    await pass(60_000);
  }
  const host = world.host(random.pick(desired)?.name ?? "");
  if (random.percent(15) && host.process) {
    story.push(`${host.name} is stopped`);
    world.end(host, "success");
  } else if (random.percent(15) && wipe(world, host)) story.push(`${host.name} is wiped`);
  await pass(20_000);

  const run = runOf(after);
  const plan = planService(run.service, run.target, await finish(checkReadOnly(run)));
  const started = recordStarts(world);
  const ran: string[] = [];
  const { outcome } = await apply(after, undefined, (change) => ran.push(change));
  story.push(
    `planned: ${plan.changes.map(({ change }) => `${change.case} ${changed(change)}`).join(", ")}`,
    ...plan.refusals.map(({ evidence }) => `refused: ${evidence}`),
    `${outcome}: ${ran.join(", ")}`,
  );
  return { plan, started: started.toSorted(), story: story.join("\n") };
}
