/**
 * The playbook of Ceph monitors: for each case a pure function from facts to steps.
 *
 * @module
 */
import {
  again,
  discardData,
  fence,
  given,
  holdsItsData,
  type HostNode,
  makeReady,
  must,
  mustBeEmpty,
  mustBeServed,
  playbook,
  putAway,
  putSnapshot,
  restartStep,
  sceneOf,
  setAside,
  setRestAside,
  sh,
  standardCases,
  startOwn,
  step,
  stopStep,
  type Surroundings,
  waitQuorum,
  waitSettled,
} from "quorate";
import { bootstrap } from "./bootstrap.ts";
import { addressesOf, type CephMonOptions, monitorOn } from "./options.ts";
import {
  enter,
  enterAgain,
  kept,
  latchAll,
  latchOn,
  make,
  mustBeSpare,
  prepare,
  removeMember,
  type Scene,
  snapshot,
  stageToJoin,
  startAtBoot,
  tryOut,
} from "./shared_steps.ts";
import { hasBegun, isNoMember, joinsAlone, startSecond } from "./second_monitor.ts";
import { settle, upgradeSteps } from "./upgrade/steps.ts";

/** The options of one service, and the hosts that they are for. */
interface Bound {
  readonly ceph: CephMonOptions;
  readonly nodes: readonly HostNode[];
}

const scene = (f: Surroundings<Bound>): Scene => sceneOf(f, f.options.ceph);

const ready = (n: HostNode, { options }: Scene) =>
  sh`ceph_ready ${monitorOn(n, options)} ${addressesOf(n, options)}`;

export const cephMonPlaybook = playbook<Bound>()({
  bootstrap: (f) => bootstrap(f, scene(f)),

  restart: (f) => [
    ...f.nodes.map((n) => {
      const k = kept(n, scene(f));
      const first = hasBegun(f.seen.nodes[n.name])
        ? f.seen.members.find((m) => m.node !== n.name)
        : undefined;
      return first === undefined ? startOwn(n, f.seen, k) : startSecond(n, f.options.ceph, first.id, k);
    }),
    waitQuorum(),
  ],

  add: (f) => {
    const s = scene(f);
    return [
      ...snapshot(s),
      ...prepare(f.node, s),
      ...enter(f.node, s),
      waitSettled("wait-all", [f.node], f.seen),
      ...latchAll(s, [f.node]),
    ];
  },

  remove: (f) => {
    const s = scene(f);
    return [
      ...snapshot(s, f.member),
      removeMember(f.member),
      ...given(f.node, (n) => putAway(n, f.member, f.seen, kept(n, s))),
      waitSettled("wait-all", [], f.seen, f.member),
      ...latchAll(s, [], f.member),
    ];
  },

  replace: (f) => {
    const s = scene(f);
    const leaves = [
      removeMember(f.member),
      ...given(f.oldNode, (n) => putAway(n, f.member, f.seen, kept(n, s))),
    ];
    return [
      ...snapshot(s, f.member),
      // A dead one only costs margin; a healthy one is worth its vote until the new one has joined.
      ...(f.dead ? [tryOut(f.node, s), ...prepare(f.node, s), ...leaves, ...enter(f.node, s)] : [
        ...prepare(f.node, s),
        ...enter(f.node, s),
        waitSettled("wait-joined", [f.node], f.seen),
        ...leaves,
      ]),
      waitSettled("wait-all", [f.node], f.seen, f.member),
      ...latchAll(s, [f.node], f.member),
    ];
  },

  retire: (f) => {
    const k = kept(f.node, scene(f));
    const first = joinsAlone(f.node, f.seen);
    return [
      fence(f.node, k),
      ...given(first, (id) => [startSecond(f.node, f.options.ceph, id, k)]),
      // A monitor that looked for the others may have joined them before it was stopped.
      step(
        "must-be-no-member",
        must(
          isNoMember(f.node),
          `either ${f.node.name} has just become a member, or the other monitors have no quorum without it`,
          "nothing to do: the next run checks again",
          { actionable: false },
        ),
      ),
      setAside(f.node, f.staleId ?? "none", k),
    ];
  },

  repairCrashed: (f) => [
    startOwn(f.node, f.seen, kept(f.node, scene(f))),
    waitSettled("wait-all", [f.node], f.seen),
  ],

  /**
   * A wiped monitor that is made anew has forgotten what it acknowledged. Together with one that was behind it would be a
   * majority that lacks writes: seen on 16.2 and later, and Ceph itself does not notice. Once the others have held the
   * quorum without it, all that was ever acknowledged is on a majority that does not need its copy. So the map for its
   * new store comes from a quorum that was formed without it, after its disk was seen empty.
   */
  repairWiped: (f) => {
    const s = scene(f);
    const k = kept(f.node, s);
    const isBlank = f.seen.nodes[f.node.name]?.data.state === "blank";
    return [
      ...given(isBlank && f.node, (n) => [fence(n, k)]),
      mustBeEmpty(f.node, isBlank),
      ...given(isBlank && f.node, (n) => [setRestAside(n, f.member, k)]),
      mustBeServed(f.node),
      stageToJoin(f.node, s),
      make(f.node, s, f.member),
      ...enterAgain(f.node, s),
      waitSettled("wait-all", [f.node], f.seen, f.member),
      ...latchAll(s, [f.node], f.member),
    ];
  },

  rebuild: (f) => {
    const s = scene(f);
    return [
      ...given(f.seen.nodes[f.node.name]?.process === "yes" && f.node, (n) => [mustBeSpare(n, s)]),
      ...discardData(f.node, f.member, f.seen, kept(f.node, s)),
    ];
  },

  // No setting of a monitor is looked after, so there is only the latch to write, and the end of a join or an upgrade that was broken off.
  repairConfig: (f) =>
    given(holdsItsData(f.seen, f.member) && f.node, (n) => [
      latchOn(n, scene(f)),
      ...given(f.seen.nodes[n.name]?.joining === true && n, (at) => [startAtBoot(at, scene(f))]),
      ...settle(n, scene(f)),
    ]),

  restartMember: (
    f,
  ) => [mustBeSpare(f.node, scene(f)), restartStep(f.node, kept(f.node, scene(f)), { elects: true })],
  stopMember: (
    f,
  ) => [mustBeSpare(f.node, scene(f)), stopStep(f.node, kept(f.node, scene(f)), { elects: true })],

  upgrade: (f) => upgradeSteps(f, scene(f)),

  ...standardCases<Bound>((f) => kept(f.node, scene(f))),

  /**
   * The one monitor has the fsid, the keys and the maps of the storage cluster. When its first map was made tells it from the
   * monitors that are given up: any of them that come back are another cluster to Quorate, and to nobody else.
   */
  recover: (f) => {
    const s = scene(f);
    const about =
      `build a single-monitor store from a copy of the store of ${f.node.name}, including all accepted updates`;
    return again(f, f.seen, (n) => kept(n, s), {
      whose: f.memberId,
      unit: [],
      steps: [makeReady(f.node, ready(f.node, s), about)],
    });
  },

  restore: (f) => {
    const s = scene(f);
    const file = `/var/lib/quorate/${s.service}/restore.tgz`;
    return again(f, f.seen, (n) => kept(n, s), {
      whose: f.memberId ?? "none",
      unit: [],
      steps: [
        putSnapshot(f.node, f.snapshot, file),
        makeReady(
          f.node,
          sh`${ready(f.node, s)} ${file} && rm -f -- ${file}`,
          `build a single-monitor store from the snapshot, in a new directory beside the data directory of ${f.node.name}`,
          f.snapshot,
        ),
      ],
    });
  },
});
