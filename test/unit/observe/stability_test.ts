import assert from "node:assert/strict";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import {
  type Counters,
  type ElectionTraits,
  type Logged,
  type Stability,
  totalOf,
} from "../../../src/model/facts/stability.ts";
import { countDisturbances, logsNeededSince } from "../../../src/observe/stability/count.ts";
import { memoryOf } from "../../../src/state/memory_format.ts";
import { cluster, sick, target, view } from "../core_samples.ts";

const MINUTE = 60_000;
const NODES = ["n1", "n2", "n3"];

interface State {
  readonly term: number;
  readonly all?: Partial<NodeFacts>;
  readonly n3?: Partial<NodeFacts>;
  readonly isDown?: true;
  readonly seen?: Partial<Observation>;
  readonly logged?: Partial<Logged>;
  readonly isWorking?: true;
}

const started = (run: string, restarts: number | undefined, ageMs = 0): Partial<NodeFacts> => ({
  activity: { run, workBytes: 0, ageMs },
  unit: { load: "loaded", active: "active", enabled: "enabled", result: "success", mainPid: 1, restarts },
});
const released = (freeMs: number): Partial<NodeFacts> => ({ lock: { line: `${freeMs}`, freeMs } });
const won = (...minutes: number[]): Partial<Logged> => ({ electionsMs: minutes.map((one) => one * MINUTE) });

class Manager {
  stored: Counters | undefined;
  logReads = 0;
  constructor(readonly traits?: ElectionTraits) {}

  check(minute: number, { term, all, n3, isDown, seen, logged, isWorking }: State): Stability {
    const facts = {
      ...started("first", 0, Infinity),
      ...released(Infinity),
      view: view("", { term: BigInt(term) }),
      ...all,
    };
    const nodes = { n1: facts, n2: facts, n3: { ...facts, ...n3 } };
    const observed = cluster(target(NODES.join(" ")), NODES.join(" "), {
      nodes,
      members: isDown ? { n3: sick } : {},
    });
    const members = observed.members.map((member) => ({ ...member, version: "1" }));
    const { stored, traits } = this;
    const check = {
      seen: { ...observed, members, ...seen },
      wallMs: minute * MINUTE,
      stored,
      traits,
      isWorking: !!isWorking,
    };
    const readsLogs = logsNeededSince(check) !== undefined;
    this.logReads += Number(readsLogs);
    const { counters, stability } = countDisturbances(
      check,
      readsLogs ? { electionsMs: [], exits: [], ...logged } : undefined,
    );
    assert.deepEqual(memoryOf(JSON.stringify({ attempts: {}, counters }))?.counters, counters);
    this.stored = counters;
    return stability;
  }
}

/** The elections and exits after a first check in term 2, and one more check each minute. */
function counted(states: readonly State[], traits?: ElectionTraits): readonly number[] {
  const manager = new Manager(traits);
  const added = [{ term: 2 }, ...states].flatMap((state, minute) => manager.check(minute, state).added);
  return [totalOf(added, "election"), totalOf(added, "exit")];
}

Deno.test("a steady check reads no log, and renews its record only once a minute", () => {
  const manager = new Manager();
  manager.check(0, { term: 2 });
  const first = manager.stored;
  manager.check(0.5, { term: 2 });
  assert.equal(manager.stored, first);
  manager.check(1, { term: 2 });
  assert.deepEqual([manager.stored?.atMs, manager.logReads], [MINUTE, 0]);
});

Deno.test("a service is unstable from the fourth election until 15 minutes after the last", () => {
  const manager = new Manager();
  const terms = [[0, 2], [5, 5], [10, 6], [24, 7], [38, 7], [39, 7], [40, 8]] as const;
  assert.deepEqual(
    terms.map(([minute, term]) => manager.check(minute, { term }).unstable !== undefined),
    [false, false, true, true, true, false, false],
  );
});

Deno.test("after a long pause, only the rate or the logged times make a service unstable", () => {
  const isUnstable = (state: State): boolean => {
    const manager = new Manager();
    manager.check(0, { term: 2 });
    return manager.check(60, state).unstable !== undefined;
  };
  assert.equal(isUnstable({ term: 8 }), false);
  assert.equal(isUnstable({ term: 20 }), true);
  assert.equal(isUnstable({ term: 6, logged: won(55, 56, 57, 58) }), true);
  assert.equal(isUnstable({ term: 6, logged: won(5, 6, 7, 8) }), false);
});

Deno.test("two epochs are one election of Ceph, and the elections of a crash count once", () => {
  assert.deepEqual(counted([{ term: 8 }], { termStep: 2 }), [3, 0]);
  assert.deepEqual(counted([{ term: 8, n3: started("second", 1) }], { termStep: 2 }), [1, 1]);
  const logged = {
    ...won(0.2, 0.3, 0.8, 0.9),
    exits: [{ node: "n3", atMs: 0.1 * MINUTE, how: "exit code 1" }],
  };
  assert.deepEqual(counted([{ term: 10, n3: started("second", 1), logged }], { termStep: 2 }), [3, 1]);
});

Deno.test("a member that raises its term while it is cut off causes one election", () => {
  const withoutPreVote = { lacksPreVote: () => true };
  const cutOff: State = { term: 2, isDown: true, n3: { view: view("", { term: 30n }) } };
  assert.deepEqual(counted([cutOff]), [0, 0]);
  assert.deepEqual(counted([cutOff, { term: 40 }]), [1, 0]);
  assert.deepEqual(counted([{ term: 2, seen: { state: "lost" } }, { term: 40 }]), [1, 0]);
  assert.deepEqual(counted([{ term: 40 }], withoutPreVote), [1, 0]);
  assert.deepEqual(counted([{ term: 40, logged: won(0.5) }]), [1, 0]);
  assert.deepEqual(counted([{ term: 40, logged: won(0.2, 0.4, 0.6, 0.8) }], withoutPreVote), [4, 0]);
});

Deno.test("one member whose settings turn pre-vote off makes a rise of the term one election", () => {
  const traits: ElectionTraits = { lacksPreVote: (_version, settings) => settings?.preVote === "off" };
  assert.deepEqual(counted([{ term: 40, n3: { settings: { preVote: "off" } } }], traits), [1, 0]);
  assert.deepEqual(counted([{ term: 40 }], traits), [38, 0]);
});

Deno.test("the stability count ignores any manager's own work, but not later events", () => {
  assert.deepEqual(counted([{ term: 9, all: { lock: "held" }, n3: started("second", 3) }]), [0, 0]);
  assert.deepEqual(counted([{ term: 9, all: released(30_000) }]), [0, 0]);
  assert.deepEqual(counted([{ term: 6, all: released(30_000), logged: won(0.2, 0.4, 0.7, 0.8) }]), [2, 0]);
  assert.deepEqual(counted([{ term: 9, isWorking: true }, { term: 14, all: released(59_000) }]), [5, 0]);
  assert.deepEqual(counted([{ term: 9, n3: { lock: "held" } }]), [7, 0], "one stale lock is no manager");
});

Deno.test("neither an election nor the release of a lock belongs to two intervals", () => {
  assert.deepEqual(counted([{ term: 4, logged: won(0.99) }, { term: 6, logged: won(1, 1.5) }]), [2, 0]);
  assert.deepEqual(counted([{ term: 3, isWorking: true }, { term: 9, logged: won(0.99, 1.5) }]), [1, 0]);
  const slowCheck = { lock: { line: "1000", freeMs: 55_000 } };
  assert.deepEqual(counted([{ term: 2, all: released(1000) }, { term: 3, all: slowCheck }]), [1, 0]);
});

Deno.test("the stability count ignores an operator's restart, even if its elections appear a check later", () => {
  const n3 = started("second", 0);
  assert.deepEqual(counted([{ term: 9, n3 }]), [0, 0]);
  assert.deepEqual(counted([{ term: 2, n3, isDown: true }, { term: 5, n3 }, { term: 6, n3 }]), [1, 0]);
});

Deno.test("a new cluster, a lower term and a reset count of restarts begin a new count", () => {
  assert.deepEqual(counted([{ term: 900, seen: { clusterId: "recovered" } }]), [0, 0]);
  assert.deepEqual(counted([{ term: 1 }, { term: 2 }]), [1, 0]);
  assert.deepEqual(counted([{ term: 2, n3: started("second", 2) }, { term: 2, n3: started("third", 1) }]), [
    0,
    3,
  ]);
});

Deno.test("the failed starts of a member that is down are one exit", () => {
  const failing = (restarts: number): State => ({
    term: 2,
    isDown: true,
    n3: started(`${restarts}`, restarts),
  });
  assert.deepEqual(counted([failing(10), failing(20), { term: 2, n3: started("last", 25) }]), [0, 1]);
});

Deno.test("without a count of restarts, each new process is an exit", () => {
  assert.deepEqual(counted(["a", "b", "b"].map((run) => ({ term: 2, n3: started(run, undefined) }))), [0, 2]);
});

Deno.test("without an earlier check, only the logs show that a service is unstable", () => {
  const isUnstable = (state: State): boolean => new Manager().check(60, state).unstable !== undefined;
  const logged = won(55, 56, 57, 58);
  const exits = [56, 57, 58].map((minute) => ({ node: "n3", atMs: minute * MINUTE, how: "exit code 2" }));
  assert.equal(isUnstable({ term: 900, n3: started("last", 90) }), false);
  assert.equal(isUnstable({ term: 900, logged }), true);
  assert.equal(isUnstable({ term: 900, logged, n3: started("manual", 0, 2 * MINUTE) }), false);
  assert.equal(isUnstable({ term: 2, logged: { exits }, n3: started("last", 3) }), true);
});
