/**
 * The order of the operations in each case, for every service. docs/cases.md shows the resulting steps for etcd.
 *
 * @module
 */
import type { Due } from "../../model/change.ts";
import type { HostNode } from "../../model/node.ts";
import type { Member } from "../../model/observation.ts";
import { given, refuse, type Step, step } from "../dsl/step.ts";
import {
  decommission,
  discardData,
  eachInLane,
  fence,
  holdsItsData,
  inLane,
  nodesToLatch,
  prune,
  setAside,
  setRestAside,
  waitSettled,
  writeIntent,
} from "./fence_latch_steps.ts";
import type {
  AllOperations,
  ChangeOf,
  JoinCase,
  OperationName,
  ServiceTraits,
  StepIds,
} from "./operations.ts";
import { mustBeEmpty, type PlanContext, waitFormed, waitQuorum } from "./steps.ts";

/** The standard cases. `has` returns whether the plugin supplied an operation itself. */
export function casesOf<C extends PlanContext<unknown>, Ids extends StepIds>(
  op: AllOperations<C, Ids>,
  { layout, parallel, removesDeadAfterSync, sharesProcess }: ServiceTraits<C>,
  has: (name: OperationName) => boolean,
) {
  const cases = {
    bootstrap: (f: ChangeOf<"bootstrap">, c: C) => {
      // An interrupted bootstrap is resumed. No node is started as `new` twice (S1).
      const fresh = f.nodes.filter((n) => c.seen.nodes[n.name]?.started === "none");
      return [
        ...eachInLane(fresh, (n) => op.stage(n, c, f)),
        ...each(fresh, (n) => [writeIntent(n, c.desired, f.token, layout(c, n))]),
        ...each(fresh, (n) => op.configureNew(n, c, f)),
        ...fresh.flatMap((n) => op.startNew(n, c, f)),
        ...f.nodes.filter((n) => !fresh.includes(n)).flatMap((n) => op.resume(n, c, f)),
        waitFormed(f.nodes),
        ...op.initialize(c, f),
        ...each(f.nodes, (n) => op.enable(n, c)),
        ...each(f.nodes, (n) => op.latch(n, c)),
        ...f.nodes.flatMap((n) => op.clearIntent(n, c)),
      ];
    },

    restart: (f: ChangeOf<"restart">, c: C) => [...f.nodes.flatMap((n) => op.resume(n, c, f)), waitQuorum()],

    add: (f: ChangeOf<"add">, c: C) => [
      ...prepare(f, c),
      ...learn(f, c),
      ...op.promote(f.node, c, f),
      ...settle([f.node], c),
    ],

    remove: (f: ChangeOf<"remove">, c: C) => [
      ...op.snapshot(c, f.member),
      ...leave(f.member, f.node, c),
      ...settle([], c, f.member),
    ],

    replace: (f: ChangeOf<"replace">, c: C) => [...f.dead ? replaceDead(f, c) : replaceHealthy(f, c)],

    retire: (f: ChangeOf<"retire">, c: C) => [
      fence(f.node, layout(c, f.node)),
      ...f.impostor ? [] : [setAside(f.node, f.staleId ?? "none", layout(c, f.node))],
    ],

    repairCrashed: (f: ChangeOf<"repairCrashed">, c: C) => [
      ...op.resume(f.node, c, f),
      waitSettled("wait-all", [f.node], c.seen),
    ],

    repairWiped: (f: ChangeOf<"repairWiped">, c: C) => [
      ...has("rejoin") ? rejoin(f, c) : joinAgain(f, c),
      ...settle([f.node], c, f.member),
    ],

    rebuild: (f: ChangeOf<"rebuild">, c: C) => [
      ...op.transfer(f.member, c),
      ...discardData(f.node, f.member, c.seen, layout(c, f.node)),
    ],

    repairConfig: (f: ChangeOf<"repairConfig">, c: C) => [
      ...given(has("reconfigure") && !f.latchOnly, () => [
        ...op.transfer(f.member, c),
        ...op.reconfigure(f.node, c, f),
        waitSettled("wait-all", [f.node], c.seen),
      ]),
      ...given(holdsItsData(c.seen, f.member), () => op.latch(f.node, c)),
    ],

    prune: (f: ChangeOf<"prune">, c: C) => [prune(f.node, f.paths, layout(c, f.node))],

    /** It precedes every task and request that interrupts a member. */
    task: (f: Due, c: C) => op.transfer(f.member, c),
    restartMember: (f: Due, c: C) => op.restart(f.node, c),
    stopMember: (f: Due, c: C) => op.stop(f.node, c),

    quorumLost: (f: ChangeOf<"quorumLost">) => [step("refuse", refuse(f.refusal))],
    /** A plugin that can recover overrides these two cases with `recoverySteps`. */
    recover: () => unsupported("start a new cluster from the data of one member"),
    restore: () => unsupported("restore a snapshot"),
  };

  const lane: typeof inLane = (name, steps) => parallel ? inLane(name, steps) : steps;
  const each: typeof eachInLane = (nodes, steps) => nodes.flatMap((n) => lane(n.name, steps(n)));

  /** Everything that can fail without affecting the cluster comes first (S12, S18). */
  const prepare = (f: ChangeOf<JoinCase>, c: C, leaving?: Member) => [
    ...op.preflight(f.node, c, f),
    ...lane("backup", op.snapshot(c, leaving)),
    ...lane(f.node.name, op.stage(f.node, c, f)),
  ];

  /** The node gets the data before it gets a vote (S8). */
  const learn = (f: ChangeOf<JoinCase>, c: C) => [
    ...op.register(f.node, c, f),
    ...op.configure(f.node, c, f),
    ...op.start(f.node, c, f),
    ...op.catchUp(f.node, c, f),
  ];

  /** The member is removed from the list first, and is then kept from coming back (S11, S17). */
  const leave = (m: Member, at: HostNode | undefined, c: C) => [
    ...op.transfer(m, c),
    ...op.remove(m, c),
    ...given(
      at && !sharesProcess?.(at, c) && at,
      (n) => lane("old", decommission(n, m, c.seen, layout(c, n))),
    ),
  ];

  /** The latches name the voters. Those are decided by now, so the latches need not wait until all are healthy. */
  const settle = (joined: readonly HostNode[], c: C, left?: Member) => [
    ...lane("wait", [waitSettled("wait-all", joined, c.seen, left)]),
    ...each(nodesToLatch(c.nodes, c.seen, joined, left), (n) => op.latch(n, c)),
  ];

  const isBlank = (n: HostNode, c: C): boolean => c.seen.nodes[n.name]?.data.state === "blank";

  /** `repairWiped` if the member keeps its id. A blank member has remains of its data, which are set aside. */
  const rejoin = (f: ChangeOf<"repairWiped">, c: C) => [
    ...given(isBlank(f.node, c), () => [fence(f.node, layout(c, f.node))]),
    mustBeEmpty(f.node, isBlank(f.node, c)),
    ...given(isBlank(f.node, c), () => [setRestAside(f.node, f.member, layout(c, f.node))]),
    ...op.rejoin(f.node, c, f),
  ];

  /** `repairWiped` if the member is removed, and its node joins with a new id. The removal comes first, because a later run could not tell two entries of one node apart. */
  const joinAgain = (f: ChangeOf<"repairWiped">, c: C) => [
    ...op.preflight(f.node, c, f),
    ...lane("backup", op.snapshot(c, f.member)),
    ...lane(f.node.name, [fence(f.node, layout(c, f.node))]),
    mustBeEmpty(f.node, isBlank(f.node, c)),
    ...op.remove(f.member, c),
    ...given(isBlank(f.node, c), () => [setAside(f.node, f.member.id, layout(c, f.node))]),
    ...op.stage(f.node, c, f),
    ...learn(f, c),
    ...op.promote(f.node, c, f),
  ];

  /** A dead member only costs margin, so it leaves before the new one gets a vote. */
  const replaceDead = (f: ChangeOf<"replace">, c: C) => [
    ...prepare(f, c, f.member),
    ...removesDeadAfterSync ? [] : leave(f.member, f.oldNode, c),
    ...lane(f.node.name, learn(f, c)),
    ...removesDeadAfterSync ? leave(f.member, f.oldNode, c) : [],
    ...op.promote(f.node, c, f),
    ...settle([f.node], c, f.member),
  ];

  /** A healthy member keeps its vote until the new one has joined. */
  const replaceHealthy = (f: ChangeOf<"replace">, c: C) => {
    // The only voter has no successor yet, so no transfer can be planned. The next change removes that member.
    const leaving = has("transfer") && c.seen.quorum.voters === 1 ? undefined : f.member;
    return [
      ...prepare(f, c, f.member),
      ...learn(f, c),
      ...op.promote(f.node, c, f),
      waitSettled("wait-joined", [f.node], c.seen),
      ...given(leaving, (m) => leave(m, f.oldNode, c)),
      ...settle([f.node], c, leaving),
    ];
  };

  return cases;
}

const unsupported = (what: string): readonly Step<"refuse">[] => [
  step("refuse", refuse("S19", `the plugin cannot ${what}`, "bring more members back")),
];
