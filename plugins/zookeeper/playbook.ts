/**
 * ZooKeeper's playbook: for each case a pure function from facts to steps.
 *
 * @module
 */
import {
  again,
  anyVoter,
  configures,
  discardData,
  enableFormed,
  fence,
  given,
  holdsItsData,
  type HostNode,
  markedStarted,
  mustBeEmpty,
  mustBeServed,
  node,
  nothing,
  playbook,
  putAway,
  restarts,
  run,
  sceneOf,
  setAside,
  setRestAside,
  sh,
  standardCases,
  startExisting,
  startNew,
  startOwn,
  step,
  stopStep,
  type Surroundings,
  takeIntentAway,
  waitFormed,
  waitQuorum,
  waitSettled,
  writeIntent,
} from "quorate";
import { readyFromDisk, readyFromSnapshot } from "./recovery/steps.ts";
import { clientAddress, isStatic, serverSpec, type ZooKeeperOptions } from "./options.ts";
import {
  configuring,
  join,
  keepIds,
  kept,
  latchAll,
  latchOn,
  nameIt,
  nameStatic,
  observe,
  promote,
  removeMember,
  replaceWildcards,
  type Scene,
  snapshot,
  stage,
  startCommand,
  through,
  unit,
} from "./shared_steps.ts";
import { configureAgain, setKeys, tellAgain } from "./settings/lost_settings.ts";
import {
  finish,
  followLeader,
  mustBeSpare,
  relist,
  reload,
  restartWithPause,
  roll,
  startAgain,
} from "./static/rolling_restart.ts";
import { listText, SERVERS } from "./static/server_list.ts";
import { keysOf } from "./settings/first_start.ts";
import { withElection } from "./static/leader_fence.ts";
import { removeStatic, replaceStatic } from "./static/cases.ts";
import { FORMER } from "./upgrade/interrupted.ts";
import { settle, startFormer, upgradeSteps } from "./upgrade/steps.ts";

/** The options of one service, and the hosts that they are for. */
interface Bound {
  readonly zookeeper: ZooKeeperOptions;
  readonly nodes: readonly HostNode[];
}

const scene = (f: Surroundings<Bound>): Scene => sceneOf(f, f.options.zookeeper);

/** A leader stays down until the others have elected another. A server of a static ensemble first asks whether they can spare it. */
const restart = (n: HostNode, s: Scene) =>
  isStatic(s.options) ? reload(`restart:${n.name}`, n, s) : step(
    `restart:${n.name}`,
    run(sh`zk_restart ${s.service} ${s.options.unit} ${clientAddress(n, s.options)}`),
    {
      title: `restart ZooKeeper on ${n.name}`,
      on: node(n),
      effect: restarts(n, { elects: true }),
      timeoutMs: 90_000,
      idempotent: true,
    },
  );

export const zookeeperPlaybook = playbook<Bound>()({
  bootstrap: (f) => {
    const s = scene(f);
    const o = s.options;
    // Ids follow from the names, so that they stay the same however often the bootstrap is resumed, in whatever order the
    // config then has the members. The one-time token becomes the ensemble's name.
    const members = [...f.desired].sort((a, b) => (a.name < b.name ? -1 : 1));
    const idOf = (n: HostNode) => members.findIndex(({ name }) => name === n.name) + 1;
    const servers = members.map((n) => `server.${idOf(n)}=${serverSpec(n, "participant", o)}`).join(" ");
    const name = isStatic(o)
      ? sh`zk_intended=${servers} && ${nameStatic(f.token, s)}`
      : sh`zk_name ${f.token} ${members.length}`;
    const fresh = f.nodes.filter((n) => f.seen.nodes[n.name]?.started === "none");
    return [
      ...stage(fresh, s),
      ...fresh.map((n) => writeIntent(n, f.desired, f.token, kept(s))),
      ...fresh.map((n) =>
        step(
          `configure-new:${n.name}`,
          // A unit that is enabled would start as `new` with the next boot, before it is marked as started.
          run(sh`quorate_disable ${o.unit} && ${configuring(n, s, idOf(n), f.token, servers)}`),
          {
            title: `configure ${n.name}`,
            on: node(n),
            effect: configures(n, "new"),
            unless: markedStarted(n),
          },
        )
      ),
      ...fresh.map((n) => startNew(n, kept(s), sh`zk_start_new ${s.service} ${o.unit} ${o.dataDir}`)),
      ...f.nodes.filter((n) => !fresh.includes(n)).map((n) => startOwn(n, f.seen, kept(s), startCommand(s))),
      waitFormed(f.nodes),
      step("name-ensemble", run(through(s, name)), {
        title: "write the ensemble's name into the znode /quorate",
        on: anyVoter(),
        effect: nothing,
        idempotent: true,
        retry: { forMs: 20_000, everyMs: 500 },
      }),
      ...f.nodes.map((n) => enableFormed(n, kept(s))),
      ...f.nodes.map((n) => latchOn(n, s)),
      ...f.nodes.map((n) => takeIntentAway(n, kept(s))),
    ];
  },

  restart: (f) => [
    ...f.nodes.map((n) => startAgain(n, scene(f))),
    waitQuorum(),
  ],

  add: (f) => {
    const s = scene(f);
    return [
      ...finish(s),
      ...snapshot(s),
      ...replaceWildcards(s),
      ...join(f.node, s),
      ...roll(s, undefined, f.node),
      waitSettled("wait-all", [f.node], f.seen),
      ...latchAll(s, [f.node]),
    ];
  },

  remove: (f) => {
    const s = scene(f);
    if (isStatic(s.options)) return removeStatic(f.member, f.node, s);
    return [
      ...snapshot(s, f.member),
      ...replaceWildcards(s),
      removeMember(f.member, s),
      ...putAway(f.node, f.member, f.seen, kept(s)),
      waitSettled("wait-all", [], f.seen),
      ...latchAll(s, [], f.member),
    ];
  },

  replace: (f) => {
    const s = scene(f);
    if (isStatic(s.options)) return replaceStatic(f, s);
    const leaves = [removeMember(f.member, s), ...putAway(f.oldNode, f.member, f.seen, kept(s))];
    return [
      ...snapshot(s, f.member),
      ...replaceWildcards(s),
      ...observe(f.node, s),
      // A dead member only costs margin, so it goes as soon as the new one has shown that it serves, and before that is counted;
      // a healthy one is worth its vote until the new one has joined.
      ...(f.dead
        ? [...leaves, promote(f.node, s)]
        : [promote(f.node, s), waitSettled("wait-joined", [f.node], f.seen), ...leaves]),
      waitSettled("wait-all", [f.node], f.seen, f.member),
      ...latchAll(s, [f.node], f.member),
    ];
  },

  retire: (f) => {
    const s = scene(f);
    return [fence(f.node, kept(s)), setAside(f.node, f.staleId ?? "none", kept(s))];
  },

  repairCrashed: (f) => {
    const s = scene(f);
    return [...tellAgain(f.node, s), ...startFormer(f.node, s)];
  },

  /**
   * A wiped server starts empty under its own id, and the others bring it up to date. That is safe once a majority of the
   * ensemble has served without it since: then everything that was ever acknowledged is on a majority that does not need
   * this server's copy, and it takes part in no later one before it is in sync. Started earlier, it could elect itself
   * together with one that is behind, and what only it and a third one had is lost. So the quorum is looked at after its
   * disk was seen empty and no process of it was left; and `db.autocreate=false` holds the server itself to the same.
   *
   * A server that has lost its log and still has snapshots (`blank`) has forgotten writes that it acknowledged, and one that
   * has lost its snapshots cannot read its log. Either is as good as wiped: what is left is set aside first.
   */
  repairWiped: (f) => {
    const s = scene(f);
    const isBlank = f.seen.nodes[f.node.name]?.data.state === "blank";
    return [
      ...given(isBlank && f.node, (n) => [fence(n, kept(s))]),
      mustBeEmpty(f.node, isBlank),
      ...given(isBlank && f.node, (n) => [setRestAside(n, f.member, kept(s))]),
      ...stage([f.node], s, isBlank),
      configureAgain(f.node, s),
      mustBeServed(f.node),
      startExisting(f.node, kept(s)),
      waitSettled("wait-all", [f.node], f.seen, f.member),
      ...latchAll(s, [f.node], f.member),
    ];
  },

  /** To stop a leader causes an election. Its data is set aside only once the others have won that. */
  rebuild: (f) => {
    const steps = discardData(f.node, f.member, f.seen, kept(scene(f)));
    const elected = given(
      f.seen.nodes[f.node.name]?.process !== "no" && f.node,
      () => [waitQuorum("wait until the other servers hold the quorum")],
    );
    return [...withElection(f.member, scene(f), steps.slice(0, -1)), ...elected, ...steps.slice(-1)];
  },

  repairConfig: (f) => {
    const s = scene(f);
    const o = s.options;
    const latches = given(holdsItsData(f.seen, f.member) && f.node, (n) => [latchOn(n, s)]);
    if (f.latchOnly) {
      const runs = f.settings[FORMER];
      // Alone: the latch may have to wait for the list of servers, and the list waits for this.
      if (runs !== undefined) return settle(f.node, runs, s);
      return [
        ...nameIt(f.node, s),
        ...keepIds(s),
        ...latches,
      ];
    }
    if (isStatic(o)) {
      const list = f.settings[SERVERS];
      // No latch before all have the recorded list (`hasTheList`).
      if (list !== undefined && list !== listText(f.seen.members)) return followLeader(f.node, s);
      // Other servers without the recorded list get it too, also those that will be removed: all must agree who leads last.
      const change = list === undefined
        ? [
          relist(`configure:${f.node.name}`, f.node, s, f.settings),
          (f.mayStop ? restartWithPause : reload)(`restart:${f.node.name}`, f.node, s),
        ]
        : finish(s, f.node);
      // During a pause a voter may be lost with an older list, and a latch would claim that it has the recorded one.
      return [...change, waitSettled("wait-all", [f.node], f.seen), ...(f.mayStop ? [] : latches)];
    }
    return [
      step(
        `configure:${f.node.name}`,
        run(setKeys(f.node, s, f.settings)),
        {
          title: `set ${Object.keys(keysOf(f.settings)).join(", ") || "nothing"} on ${f.node.name}`,
          on: node(f.node),
          effect: configures(f.node, "unchanged"),
          idempotent: true,
        },
      ),
      restart(f.node, s),
      waitSettled("wait-all", [f.node], f.seen),
      ...latches,
    ];
  },

  restartMember: (f) => [restart(f.node, scene(f))],
  stopMember: (f) => [mustBeSpare(f.node, scene(f)), stopStep(f.node, kept(scene(f)), { elects: true })],

  upgrade: (f) => upgradeSteps(f, scene(f)),
  /** An upgrade is given up before its last server. */
  downgrade: (f) => upgradeSteps(f, scene(f)),

  ...standardCases<Bound>((f) => kept(scene(f))),

  recover: (f) => {
    const s = scene(f);
    return again(f, f.seen, kept(s), {
      whose: f.memberId,
      unit: unit(f.node, s),
      steps: [readyFromDisk(f.node, f.token, s)],
      start: startCommand(s),
    });
  },
  restore: (f) => {
    const s = scene(f);
    return again(f, f.seen, kept(s), {
      whose: f.memberId ?? "none",
      unit: unit(f.node, s),
      steps: readyFromSnapshot(f.node, f.token, f.snapshot, s),
      start: startCommand(s),
    });
  },
});
