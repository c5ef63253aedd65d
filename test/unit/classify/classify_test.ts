/** From an observation to one verdict. */
import assert from "node:assert/strict";
import { sh } from "../../../mod.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { classify } from "../../../src/classify/classify.ts";
import type { Change } from "../../../src/model/runs/change.ts";
import type { Input } from "../../../src/classify/input.ts";
import type { Member, Policy } from "../../../src/model/facts/observation.ts";
import {
  cluster,
  clusterId,
  down,
  empty,
  holds,
  input,
  latch,
  masked,
  type Over,
  place,
  sick,
  target,
  unreachable,
} from "../core_samples.ts";
import { crashed, hosts, judge, over, text, three } from "./judge.ts";

const inSync: Partial<Member> = { role: "learner", caughtUp: "yes" };
const unstarted: Partial<Member> = { role: "learner", name: "", health: "unhealthy" };
const both = (first: Over, second: Over): Over => ({
  members: { ...first.members, ...second.members },
  nodes: { ...first.nodes, ...second.nodes },
});
const gone = over(["n3"], unreachable);
const wiped = (name: string) => over([name], empty);
const [four, five] = ["n1 n2 n3 n4", "n1 n2 n3 n4 n5"];
const id = (number: number) => ({ clusterId, memberId: `a${number}00000000000000` });
const own = id(2);
const oldLatch = latch({ clusterId, memberId: "old" });
/** The latches name only the voters, so they omit the learner. */
const latches = { n1: latch(id(1)), n2: latch(id(2)), n3: latch(id(3)) };
const blank = { process: "no", data: { state: "blank", identity: own, place } } as const;
const notMounted = { state: "unknown", identity: "unknown", place, why: "not mounted" } as const;
const disabled = {
  load: "loaded",
  active: "inactive",
  enabled: "disabled",
  restarts: 0,
  result: "success",
  mainPid: undefined,
} as const;
/** How the node n2 or n4, or the member on n4, differs from a healthy cluster. */
const onN2 = (n2: Partial<NodeFacts>): Over => over(["n2"], n2);
const onN4 = (n4: Partial<NodeFacts>): Over => ({ nodes: { n4 } });
const joins = (n4: Partial<Member>): Over => ({ members: { n4 } });

Deno.test("classify() returns steady if the cluster matches the config", () => {
  assert.equal(judge(three, three), "steady");
  assert.equal(judge("n3 n1 n2", three), "steady", "in any order");
});

Deno.test("a member that runs on another member's data is reported", () => {
  const data = { state: "present", identity: { clusterId: "c", memberId: "another" }, place } as const;
  assert.equal(judge(three, three, onN2({ process: "yes", data })), "refused S3");
});

Deno.test("a cluster that nobody has latched yet is latched before anything else is done to it (S1)", () => {
  const unlatched: Over = { nodes: { n1: { latch: "none" }, n2: { latch: "none" }, n3: { latch: "none" } } };
  const n2down: Over = { ...crashed("n2"), nodes: { ...unlatched.nodes, n2: { ...down, latch: "none" } } };
  assert.equal(judge(three, three, n2down), "repairConfig n3 latch");
  assert.equal(judge("n1 n2 n4", three, unlatched), "repairConfig n2 latch");
  assert.equal(
    judge(three, three, { ...n2down, nodes: { n2: { ...down, latch: "none" } } }),
    "repairCrashed n2",
  );
});

Deno.test("an unreachable host causes no change while its peers report its member as healthy (S4)", () => {
  assert.equal(judge(three, three, { nodes: { n3: unreachable } }), "steady");
});

type Row = readonly [name: string, desired: string, recorded: string, seen: Over, verdict: string];
const cases: readonly Row[] = [
  ["a node is desired and not recorded", four, three, {}, "add n4"],
  ["several are", "n1 n2 n3 n5 n4", three, {}, "add n5"],
  ["a member is recorded and not desired", "n1 n2", three, {}, "remove n3"],
  ["the leader goes last", "n3", three, {}, "remove n2"],
  ["one comes, one goes", "n1 n2 n4", three, {}, "replace n3→n4"],
  ["a dead one goes first", "n4 n5 n2", three, over(["n3"], unreachable), "replace n3→n4 dead"],
  ["the config's order pairs, the leader last", "n3 n4 n5", three, {}, "replace n2→n4"],
  ["a dead one goes before another comes", "n1 n2", three, gone, "remove n3"],
  ["a dead and a healthy one go", "n1 n2 n3", five, over(["n5"], unreachable), "remove n5"],
  ["who comes is there before a healthy one goes without replacement", "n1 n4", three, {}, "replace n2→n4"],
  ["a member's process is down", three, three, crashed("n2"), "repairCrashed n2"],
  ["a member lost its data", three, three, wiped("n2"), "repairWiped n2"],
  [
    "crashed goes before wiped",
    five,
    five,
    both(wiped("n2"), crashed("n4")),
    "repairCrashed n4",
  ],
  [
    "a repair goes before a membership change",
    four,
    three,
    crashed("n2"),
    "repairCrashed n2",
  ],
  [
    "a repair goes before an unfinished join",
    four,
    four,
    both(crashed("n2"), joins(unstarted)),
    "repairCrashed n2",
  ],
  ["an unfinished join goes on", four, four, joins(inSync), "add n4"],
  [
    "an unfinished join goes before another",
    "n1 n2 n3 n5 n4",
    four,
    joins(unstarted),
    "add n4",
  ],
  [
    "a voter that never started is finished (S25)",
    four,
    four,
    joins({ ...unstarted, role: "voter" }),
    "add n4",
  ],
  [
    "a learner that crashed is started by its join, not repaired as a voter is",
    four,
    four,
    both(joins({ ...inSync, ...sick }), onN4(down)),
    "add n4",
  ],
  [
    "a learner that nobody wants is evicted",
    three,
    four,
    joins(unstarted),
    "remove n4",
  ],
  [
    "a former member's data",
    three,
    three,
    onN4(holds({ clusterId, memberId: "old" })),
    "retire n4",
  ],
  [
    "a former member's latch",
    three,
    three,
    onN4(oldLatch),
    "retire n4",
  ],
  ["a former member goes before who comes", "n1 n2 n3 n5", three, onN4(oldLatch), "retire n4"],
  ["a member without a latch", three, three, { nodes: { n2: { latch: "none" } } }, "repairConfig n2 latch"],
  [
    "a latch that names other voters",
    three,
    three,
    { nodes: { n2: latch(own, "n1 n2") } },
    "repairConfig n2 latch",
  ],
];

const refusals: readonly Row[] = [
  ["a member is out of reach and dead", three, three, gone, "refused S4"],
  ["its unit was masked by a person", three, three, onN2(masked), "refused masked"],
  [
    "data is empty, and nothing says where it was (S3)",
    three,
    three,
    onN2({ ...empty, latch: "none" }),
    "refused S3",
  ],
  [
    "nothing is left of a member, and its unit is as the package brought it (S3)",
    three,
    three,
    onN2({
      ...empty,
      latch: "none",
      unit: { ...masked.unit ?? assert.fail(), load: "loaded", enabled: "disabled" },
    }),
    "refused S3",
  ],
  [
    "nothing is left of a member, and an operator has masked its unit",
    three,
    three,
    onN2({ ...masked, ...empty, latch: "none" }),
    "refused masked S3",
  ],
  [
    "it holds another member's data",
    three,
    three,
    onN2(holds({ clusterId, memberId: "a3" })),
    "refused S3",
  ],
  [
    "its data cannot be judged",
    three,
    three,
    onN2({ process: "no", data: notMounted }),
    "refused S3",
  ],
  ["it runs and serves nothing", three, three, onN2({ process: "yes" }), "refused S5"],
  ["who comes cannot be reached", four, three, onN4(unreachable), "refused S4"],
  ["who comes holds foreign data", four, three, onN4(holds("unknown")), "refused S15"],
  ["who comes runs something", four, three, onN4({ process: "yes" }), "refused S3"],
  [
    "who comes may run something",
    four,
    three,
    onN4({ process: "unknown" }),
    "refused S3",
  ],
  ["who comes is masked by a person", four, three, onN4(masked), "refused masked"],
  ["nobody is kept", "n4 n5 n6", three, {}, "refused S10"],
  ["who goes is on no node", "n1 n2", three, {
    members: { n3: { node: undefined } },
    nodes: { n1: latch(id(1), "n1 n2"), n2: latch(id(2), "n1 n2") },
  }, "refused S17"],
  ["a healthy one may not go beside a dead one", "n1 n3", three, gone, "refused S4 S6"],
  [
    "its replacement cannot join now, so a healthy member stays",
    "n1 n2 n4",
    three,
    onN4(unreachable),
    "refused S4",
  ],
];
for (const [what, desired, recorded, seen, verdict] of [...cases, ...refusals]) {
  Deno.test(`classify() with ${what} returns: ${verdict}`, () =>
    assert.equal(judge(desired, recorded, seen), verdict));
}

Deno.test("a leaving member gets shared settings, but no new latch", () => {
  const of = (shared: { readonly shared?: true }): Input["judge"] => ({
    drift: (facts) => facts.node === "n3" ? { settings: { LIST: "new" }, ...shared } : { settings: {} },
    forbids: () => undefined,
  });
  assert.equal(judge("n1 n2 n4", three, {}, { judge: of({}) }), "replace n3→n4");
  assert.equal(judge("n1 n2 n4", three, {}, { judge: of({ shared: true }) }), "repairConfig n3");
});

Deno.test("a leaving member gets the settings that its peers wait for, without a restart", () => {
  const of = (more: { readonly awaited?: true }): Input["judge"] => ({
    drift: (facts) =>
      facts.node === "n3" ? { settings: { OWN: "new" }, firstStart: { A: "b" }, ...more } : { settings: {} },
    forbids: () => undefined,
  });
  assert.equal(judge("n1 n2 n4", three, {}, { judge: of({}) }), "replace n3→n4");
  assert.equal(judge("n1 n2 n4", three, {}, { judge: of({ awaited: true }) }), "repairConfig n3 latch");
});

Deno.test("a stopped member is reconfigured if its address has changed or a start has failed", () => {
  const seen: Over = { members: { n3: sick }, nodes: { n3: down } };
  const on = (drift: ReturnType<Input["judge"]["drift"]>): Input["judge"] => ({
    drift: (facts) => facts.node === "n3" ? drift : { settings: {} },
    forbids: () => undefined,
  });
  const tried = { attempts: { "repairCrashed:n3": { count: 1, lastMs: 0 } } };
  const moved = on({ settings: {}, peerUrl: "http://10.0.0.33:2380" });
  const told = on({ settings: { LISTEN: "new" } });
  assert.equal(judge(three, three, seen, { judge: moved }), "repairConfig n3");
  assert.equal(judge(three, three, seen, { judge: told }), "repairCrashed n3");
  assert.equal(judge(three, three, seen, { judge: told, memory: tried }), "repairConfig n3");
  const no = { rule: "S22", evidence: "", unblock: "" } as const;
  const kept = { ...moved, forbids: (change: Change) => change.case === "repairConfig" ? no : undefined };
  assert.equal(judge(three, three, seen, { judge: kept }), "repairCrashed n3", "what cannot be corrected");
  const failed = { attempts: { "repairConfig:n3": { count: 3, lastMs: 900_000 } } };
  assert.equal(judge(three, three, seen, { judge: moved, memory: failed }), "repairCrashed n3");
});

Deno.test("S23: a paused service changes nothing, and says that something differs", () => {
  const t = target(four, hosts, { paused: true });
  assert.equal(text(classify(input(t, cluster(t, three)))), "refused S23");
  const same = target(three, hosts, { paused: true });
  assert.equal(text(classify(input(same, cluster(same, three)))), "steady");
});

Deno.test("S22: a change that the version forbids does not block other changes", () => {
  const reason = { kind: "unsupported", what: "peerUrlOfLearner" } as const;
  const stop = {
    rule: "S22",
    evidence: "no update while a learner exists",
    unblock: "wait",
    reason,
  } as const;
  const forbids: Input["judge"]["forbids"] = (change) => (change.case === "repairConfig" ? stop : undefined);
  const drift = { drift: () => ({ settings: { A: "b" } }), forbids };
  assert.equal(judge(four, three, {}, { judge: drift }), "add n4");
  assert.equal(judge(three, three, {}, { judge: drift }), "refused S22", "the same of each is said once");
});

Deno.test("no healthy member is restarted beside one that has still loaded an expired certificate", () => {
  const certificates = {
    leaves: [],
    ports: [],
    reloads: false,
    issue: undefined,
    user: "kv",
    restart: () => sh`true`,
  };
  const drifting = { drift: () => ({ settings: { A: "b" } }), forbids: () => undefined, certificates };
  const beside = (output: string): string =>
    judge(three, three, { nodes: { n1: { tasks: { certificates: output } } } }, { judge: drifting });
  assert.equal(beside("restart=1\n"), "refused S7");
  assert.equal(beside("restart=1\nrestarted=yes\n"), "repairConfig n2");
});

Deno.test("failed tries delay a repair, a join and a retirement", () => {
  const memory = (key: string, count: number, ago: number) => ({
    memory: { attempts: { [key]: { count, lastMs: 1_000_000 - ago } } },
  });
  const down2 = crashed("n2");
  assert.equal(judge(three, three, down2, memory("repairCrashed:n2", 1, 5_000)), "refused S8");
  assert.equal(judge(three, three, down2, memory("repairCrashed:n2", 1, 11_000)), "repairCrashed n2");
  assert.equal(judge(three, three, down2, memory("repairCrashed:n2", 3, 500_000)), "refused S8");
  assert.equal(judge(three, three, down2, memory("repairCrashed:n2", 3, 900_000)), "repairCrashed n2");
  assert.equal(judge(four, three, {}, memory("add:n4", 3, 500_000)), "refused S8");
  assert.equal(judge(four, three, {}, memory("add:n4", 3, 900_000)), "add n4");
  assert.equal(judge(four, three, onN4({ noRoomIn: "/etc" })), "refused node");
  const stale = onN4(oldLatch);
  assert.equal(judge("n1 n2 n3 n5", three, stale, memory("retire:n4", 1, 1_000)), "add n5");
});

Deno.test("a setting whose restart would cost the quorum is refused with advice", () => {
  const differs: Input["judge"] = { drift: () => ({ settings: { A: "b" } }), forbids: () => undefined };
  const told = (members: string) => {
    const t = target(members);
    const verdict = classify(input(t, cluster(t, members), { judge: differs }));
    assert.equal(verdict.kind, "refused", members);
    return verdict.kind === "refused" ? verdict.refusals[0] : undefined;
  };
  const [one, two] = [told("n1"), told("n1 n2")];
  assert.deepEqual([one?.rule, two?.rule], ["S6", "S6"]);
  const reason = { kind: "restartStopsAll", node: "n1", settings: { A: "b" }, peerUrl: undefined, voters: 1 };
  assert.deepEqual(one?.reason, reason);
  // With one of three members down, the other two cannot be restarted. The repair of n3 comes first.
  const t = target(three);
  const beside = classify(input(t, cluster(t, three, crashed("n3")), { judge: differs }));
  assert.equal(text(beside), "repairCrashed n3");
});

Deno.test("surplus old data is pruned only if the cluster is healthy and in sync, and the policy has a limit", () => {
  const aside = ["1", "2", "3"].map((month) => {
    const at = `20260${month}01T120000Z`;
    return { path: `/data.quorate-${at}-c-m${month}`, at, clusterId: "c", memberId: `m${month}` };
  });
  const keeps = (keep: number, more: Partial<Policy> = {}) => ({
    target: target(three, hosts, { backup: { keep }, ...more }),
  });
  const much: Over = onN4({ aside });
  assert.equal(judge(three, three, much, keeps(2)), "prune n4");
  const taken = aside.map((one) => ({ ...one, memberId: "a200000000000000" }));
  const own: Over = onN4({ aside: taken });
  assert.equal(judge(three, three, own, keeps(2)), "steady", "a current member's, whose id was taken over");
  assert.equal(judge(three, three, much, keeps(3)), "steady");
  assert.equal(judge(three, three, much, keeps(2, { paused: true })), "steady");
  assert.equal(judge(three, three, much), "steady", "backup: false has no bound");
  assert.equal(judge(three, three, onN4({ ...unreachable, aside }), keeps(2)), "steady");
  assert.equal(judge("n1 n2 n3 n5", three, much, keeps(2)), "add n5");
  assert.equal(judge(three, three, { ...much, ...crashed("n2") }, keeps(2)), "repairCrashed n2");
});

Deno.test("a node that still carries the latch of its member's former id is not retired", () => {
  const seen: Over = { nodes: { n3: { ...holds(id(3)), process: "yes", ...oldLatch } } };
  assert.equal(judge(three, three, seen), "repairConfig n3 latch");
});

Deno.test("a fenced node with an unmounted disk does not block other changes", () => {
  const data = { ...notMounted, identity: "none" } as const;
  const former = { ...oldLatch, process: "no", data } as const;
  // A former member that could start again is fenced first.
  assert.equal(judge("n1 n2 n3 n5", three, onN4(former)), "retire n4");
  assert.equal(judge("n1 n2 n3 n5", three, onN4({ ...former, fenced: "yes" })), "add n5");
  assert.equal(judge(three, three, onN4({ ...former, fenced: "yes" })), "refused S15");
});

Deno.test("a learner that a person stopped is not started by its join; a first start is", () => {
  const learner: Partial<Member> = { role: "learner", health: "unhealthy", caughtUp: "unknown" };
  const stopped = { ...holds(id(4)), unit: disabled };
  const nodes = { ...latches, n4: stopped };
  assert.equal(judge(four, four, { members: { n4: learner }, nodes }), "refused masked");
  const staged = { ...empty, latch: "none", unit: disabled } as const;
  assert.equal(judge(four, four, { members: { n4: unstarted }, nodes: { n4: staged } }), "add n4");
});

Deno.test("a member that was started on an empty disk is repaired as wiped (S3)", () => {
  const seen = (n2: Partial<NodeFacts>) => ({ members: { n2: sick }, nodes: { n2 } });
  assert.equal(judge(three, three, seen({ ...latch(own), ...blank })), "repairWiped n2");
  // Without a latch, nothing proves that the data was ever there, and an unmounted disk looks the same.
  assert.equal(judge(three, three, seen({ ...blank, latch: "none" })), "refused S3");
  // The files that were prepared for the join of n2 still exist.
  assert.equal(judge(three, three, seen({ ...blank, latch: "none", joining: true })), "repairWiped n2");
  // A member with a blank disk cannot help to form a quorum.
  const nodes = { n1: { process: "no" }, n2: { ...latch(own), ...blank }, n3: unreachable } as const;
  assert.equal(judge(three, three, { state: "lost", nodes }), "lost n2,n3");
});

Deno.test("a unit that is enabled only after the join was not disabled by a person", () => {
  const on = (n2: Partial<NodeFacts>) =>
    judge(three, three, { members: { n2: sick }, nodes: { n2: { ...latch(own), ...n2, unit: disabled } } });
  assert.equal(on(blank), "refused masked");
  assert.equal(on({ ...blank, joining: true }), "repairWiped n2");
  // n2 has joined, but its host went down before the join was recorded on it.
  assert.equal(on({ ...holds(own), joining: true }), "repairCrashed n2");
});

Deno.test("a member that exited between its registration and its latch joins again (S3)", () => {
  const on = (state: "blank" | "empty") => {
    const data = { state, identity: state === "blank" ? own : "none", place } as const;
    const n2 = { process: "no", latch: "none", joining: true, data } as const;
    return judge(three, three, { members: { n2: sick }, nodes: { n2 } });
  };
  assert.equal(on("blank"), "repairWiped n2");
  assert.equal(on("empty"), "refused S3", "its disk may not be mounted");
});

Deno.test("a joiner with an unknown process waits (S24), and does not block the removal of a dead member", () => {
  const unknown = { ...holds(id(4)), process: "unknown" } as const;
  const nodes = { ...latches, n4: unknown };
  assert.equal(judge(four, four, { members: { n4: inSync }, nodes }), "refused S24");
  const seen = { members: { n3: sick, n4: inSync }, nodes: { ...nodes, n3: { process: "no" } } } as const;
  assert.equal(judge("n1 n2 n4", four, seen), "remove n3");
});
