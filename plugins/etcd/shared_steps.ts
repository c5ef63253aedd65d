/**
 * Steps that several cases of the etcd playbook share.
 *
 * @module
 */
import {
  all,
  any,
  anyVoter,
  caughtUp,
  type Command,
  configures,
  derived,
  eachInLane,
  effect,
  fence,
  formerClusters,
  given,
  healthy,
  type HostNode,
  inLane,
  latch,
  leader,
  learner,
  leaveLatch,
  type Member,
  member,
  memberId,
  movesLeaderFrom,
  node,
  not,
  recorded,
  removes,
  run,
  running,
  type SceneOf,
  type ServiceLayout,
  setAside,
  sh,
  snapshotSteps,
  stageNode,
  started,
  startExisting,
  startOwn,
  step,
  takesPart,
  text,
  toLatch,
  voter,
  wait,
  waitSettled,
} from "quorate";
import { endpoints, etcdctl, ownEndpoint, withOneScheme } from "./etcdctl.ts";
import { clientUrl, type EtcdOptions, memberName, peerUrl } from "./options.ts";
import { sealed } from "./settings/desired_settings.ts";
import { initialSettings, unitFile } from "./settings/first_start.ts";
import { needsMore, startsItself } from "./settings/join_wrapper.ts";
import { programOf } from "./upgrade/version_to_install.ts";
import { flagged } from "./settings/sources.ts";

export type Scene = SceneOf<EtcdOptions>;

/** etcdctl over all voters that serve, without the member that is about to go. */
const ctl = (s: Scene, not?: Member) => etcdctl(s.options, endpoints(s, not));
/** The same for a change of members, whose answer in JSON has the members after it. */
const changing = (s: Scene, not?: Member) => etcdctl(s.options, endpoints(s, not), "json");
/**
 * With passwords on, a follower before 3.5.28, and of 3.6.0 to 3.6.5, cannot hand a promotion on to the leader, and each try
 * hangs for seconds: then the leader alone is asked.
 */
const toLeader = (s: Scene) =>
  s.options.ctlEnv === undefined ? ctl(s) : etcdctl(s.options, derived("leaderUrl"));
/** etcdctl needs the leader among its endpoints to transfer leadership, and a leader may not count as healthy. */
const withLeader = (s: Scene, m: Member) => {
  const own = ownEndpoint(m, s.nodes.find((n) => n.name === m.node), s.options);
  return etcdctl(
    s.options,
    withOneScheme([
      ...endpoints(s),
      ...(m.health !== "healthy" && takesPart(m) && own !== undefined ? [own] : []),
    ]),
  );
};
/**
 * Within about five seconds of a start etcd refuses changes with these words. They also mean a dead member; since 3.5.30,
 * 3.6.11 and 3.7 only where those that are connected are no quorum of one voter more.
 */
const unhealthyCluster = { forMs: 30_000, everyMs: 300, when: "unhealthy cluster" };

/** S18: one snapshot, after a linearizable read through the same member, taken and fetched from the same node. */
export const snapshot = (s: Scene, leaving?: Member) =>
  snapshotSteps(s, leaving, "snapshot.db", (file, host, from) => {
    const here = etcdctl(s.options, [ownEndpoint(from, host, s.options) ?? clientUrl(host, s.options)]);
    const folder = `/var/lib/quorate/${s.service}`;
    return {
      title: "take a snapshot after a linearizable read",
      command: sh`mkdir -p ${folder} && ${here} get quorate >/dev/null && ${here} snapshot save ${file}`,
    };
  });

/** What the common pieces have to know of etcd. */
export const kept = (s: Scene): ServiceLayout => ({
  service: s.service,
  unit: s.options.unit,
  dataDir: s.options.dataDir,
  process: "etcd",
  diskId: s.options.manifest === undefined ? "etcd_disk_id" : "etcd_pod_disk_id",
});

/** S12: all that can fail on a node fails here, before the cluster hears of it. */
export function stage(n: HostNode, s: Scene) {
  const facts = s.seen.nodes[n.name];
  const o = s.options;
  return [
    ...given(
      facts?.data.state === "pristine" && typeof facts.data.identity !== "string" && facts.data.identity,
      ({ memberId }) => [fence(n, kept(s), memberId), setAside(n, "pristine", kept(s))],
    ),
    ...unit(n, s),
    // Whether its unit lets etcd be told what to join was judged by this run's look (`forbids.ts`), and is once more when it
    // is told.
    stageNode(n, kept(s), sh`etcd_stage ${s.service} ${o.unit} ${o.dataDir} ${o.binary}`),
  ];
}

/** A unit where the node has only the binary. */
export const unit = (n: HostNode, { seen, options: o }: Scene) =>
  given(seen.nodes[n.name]?.unit.load === "not-found" && n, (at) => [
    step(`unit:${n.name}`, run(sh`etcd_unit ${o.unit} ${o.user} ${unitFile(o)}`), {
      title: `write ${o.unit} on ${n.name}`,
      on: node(at),
      effect: configures(n, "unchanged"),
      idempotent: true,
    }),
  ]);

/** Where there may be no quorum yet: a unit of `Type=notify` is not up before the others are. */
export const startTogether = (n: HostNode, s: Scene) =>
  startOwn(n, s.seen, kept(s), afterLogMove(s.options, sh`quorate_start_together ${s.options.unit}`));

/** A recovery may have left a separate log inside the data directory (settings/separate_log.sh). */
export const afterLogMove = (o: EtcdOptions, start: Command): Command =>
  o.walDir === undefined ? start : sh`etcd_move_log ${o.unit} ${o.dataDir} && ${start}`;

/** Makes a node ready to join, while the cluster has not heard of it yet (S12). It has its unit since it has proven that it can. */
export const ready = (n: HostNode, s: Scene) => [
  ...leaveLatch(n, s.seen, kept(s)),
  ...stage(n, s).filter(({ id }) => id !== `unit:${n.name}`),
];

/** Registers a node that was made ready as a learner, and starts it (S8, S13). */
export function enter(n: HostNode, s: Scene) {
  const o = s.options;
  return [
    step(
      `register-learner:${n.name}`,
      run(sh`${changing(s)} member add ${memberName(n.name, o)} --learner --peer-urls=${peerUrl(n, o)}`),
      {
        title: `register ${n.name} as a learner`,
        on: anyVoter(),
        effect: effect("registersLearner", n),
        unless: recorded(n),
        retry: unhealthyCluster,
        undo: {
          command: sh`${ctl(s)} member remove ${memberId({ node: n.name })}`,
          if: all(recorded(n), learner(n), not(running(n))),
          effect: { does: "nothing" },
        },
      },
    ),
    step(
      `configure:${n.name}`,
      // Who joins a cluster that exists has nothing to do with a bootstrap any more. It may run already, by one that was
      // not finished and had not let it start at boot yet.
      run(
        sh`quorate_unmark ${s.service} intent started && etcd_set_keys ${o.unit} ${o.envFile} ${
          initialSettings(n, o, "existing", derived("initialCluster"), programOf(n, s))
        } && quorate_enable ${o.unit}`,
      ),
      {
        title: `configure ${n.name} with the live member list`,
        on: node(n),
        effect: configures(n, "existing"),
        unless: started(n),
      },
    ),
    startExisting(n, kept(s)),
  ];
}

/**
 * Waits until a learner is in sync (S8), and tells it then to never start on an empty disk: it is about to have a vote, and its
 * first start, which needs the list of all members, is over.
 */
export const catchUp = (n: HostNode, s: Scene) => [
  step(`wait-in-sync:${n.name}`, wait(any(caughtUp(n), all(voter(n), healthy(n)))), {
    title: `wait until ${n.name} is in sync`,
    timeoutMs: s.joinTimeoutMs,
  }),
  ...startsItself(n, s.seen.nodes[n.name], s.options, s.joinTimeoutMs),
  step(`seal:${n.name}`, run(seal(n, s)), {
    title: `set initial-cluster-state=existing on ${n.name}`,
    on: node(n),
    effect: configures(n, "unchanged"),
    idempotent: true,
  }),
];

/** Whoever calls this waits until all are healthy. */
export const promote = (n: HostNode, s: Scene) => [
  step(`promote:${n.name}`, run(sh`${toLeader(s)} member promote ${memberId({ node: n.name })}`), {
    title: `promote ${n.name} to a voter`,
    on: anyVoter(),
    effect: effect("promotes", n),
    unless: voter(n),
    retry: { forMs: 30_000, everyMs: 300 },
  }),
];

/** S11: a leader hands over before it is touched; no write stalls then. */
export const handOver = (m: Member, s: Scene) =>
  given(s.seen.quorum.healthy > 1 && m, () => [
    step(`hand-over:${m.node ?? m.id}`, run(sh`${withLeader(s, m)} move-leader ${derived("heir")}`), {
      title: `transfer leadership from ${m.node ?? m.id}`,
      // The other members may not be able to connect to the leader, and that may be why it has to go.
      on: m.node !== undefined && s.seen.nodes[m.node]?.reached === true
        ? { on: "node", node: m.node }
        : anyVoter({ not: m.id }),
      effect: movesLeaderFrom(m),
      onlyIf: leader(member(m.id)),
      verify: not(leader(member(m.id))),
    }),
  ]);

/** The only voter has no successor and no other endpoint until its replacement has joined. So the next change removes it. */
export const leavesLater = ({ seen }: Scene): boolean => seen.quorum.voters === 1;

export const removeMember = (m: Member, s: Scene) =>
  step(`remove:${m.node ?? m.id}`, run(sh`${changing(s, m)} member remove ${m.id}`), {
    title: `remove member ${m.id}${m.node === undefined ? "" : ` (${m.node})`}`,
    on: anyVoter({ not: m.id }),
    effect: removes(m),
    onlyIf: recorded(member(m.id)),
    verify: not(recorded(member(m.id))),
    retry: unhealthyCluster,
  });

/**
 * Waits until all are healthy, and latches all voters and the newly joined anew meanwhile: who votes is decided by then, and
 * whether they are well is no part of it.
 */
export const settle = (s: Scene, also: readonly HostNode[], not?: Member) => [
  ...inLane("wait", [waitSettled("wait-all", also, s.seen, not)]),
  ...eachInLane(toLatch(s.nodes, s.seen, also, not), (n) => [latchOn(n, s)]),
];

export const latchOn = (n: HostNode, s: Scene) => latch(n, kept(s), [...formerClusters(s.seen.nodes)]);

/** Lets etcd on a node never start on an empty disk. No flag says the same: then this need not be looked for on the node again. */
export function seal(n: HostNode, { seen, options: o }: Scene) {
  const keys = sealed(o, n);
  const told = seen.nodes[n.name]?.settings;
  return told !== undefined && !needsMore(told) &&
      Object.keys(keys).every((key) => flagged(told, key) === undefined)
    ? sh`quorate_set_keys ${o.envFile} ${settingWords(keys)}`
    : sh`etcd_set_keys ${o.unit} ${o.envFile} ${text`ETCD_DATA_DIR=${o.dataDir}`} ${settingWords(keys)}`;
}

/** Keys of the environment file, `KEY=value` each. */
export const settingWords = (settings: Readonly<Record<string, string>>) =>
  Object.entries(settings).map(([key, value]) => text`${key}=${value}`);
