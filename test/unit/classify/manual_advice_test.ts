/** The rules judge advice for work by hand. */
import assert from "node:assert/strict";
import { assess, assessVerdict } from "../../../src/classify/assessment/assess.ts";
import { judgeAdvice } from "../../../src/classify/advice/manual_advice.ts";
import { listsDiffer } from "../../../src/model/quorum/member_lists.ts";
import type { BlockedPath } from "../../../src/model/network/network.ts";
import type { Refusal } from "../../../src/model/problems/refusal.ts";
import type { Remedy } from "../../../src/model/advice/remedy.ts";
import { recount } from "../../../src/playbook/projection.ts";
import { cluster, down, input, target, view } from "../core_samples.ts";

const THREE = "n1 n2 n3";
const three = target(THREE);
const members = { n3: { health: "unhealthy" } } as const;
const healthy = input(three, cluster(three, THREE));
const degraded = input(three, cluster(three, THREE, { members, nodes: { n3: down } }));

const problem: Refusal = { rule: "plugin", evidence: "a flag is wrong", unblock: "remove the flag" };
const restartOf = (node: string): Refusal => ({ ...problem, effect: { does: "restarts", nodes: [node] } });

Deno.test("judgeAdvice() leads a permitted restart through Quorate, and only once", () => {
  const judged = judgeAdvice(healthy, restartOf("n1"));
  assert.match(judged.unblock, /`quorate maintain n1 -- true`$/);
  assert.deepEqual(judgeAdvice(healthy, judged), judged);
  assert.match(
    judgeAdvice(healthy, { ...problem, effect: { does: "restarts" } }).unblock,
    /`quorate restart kv`$/,
  );
});

Deno.test("judgeAdvice() names no command that a read-only service refuses", () => {
  const state = { ...healthy, target: target(THREE, THREE, { readOnly: "no unit" }) };
  assert.match(judgeAdvice(state, restartOf("n2")).unblock, /by hand, one member at a time/);
});

Deno.test("judgeAdvice() puts the repair of another voter before a restart", () => {
  const { firstStep = "", effect } = judgeAdvice(degraded, restartOf("n2"));
  assert.equal(effect?.isPermitted, false);
  assert.match(firstStep, /^first repair n3\. .*not restart n2.*\(S6\)$/);
  assert.deepEqual(judgeAdvice(degraded, restartOf("n3")), restartOf("n3"), "n3 has no vote to lose");
});

Deno.test("judgeAdvice() does not advise first the repair that the problem itself prevents", () => {
  const reason = { kind: "unsupported", what: "setting", node: "n3" } as const;
  const { unblock } = judgeAdvice(degraded, { ...restartOf("n2"), reason });
  assert.match(unblock, /^remove the flag\. For that restart, choose a time when clients can wait/);
});

Deno.test("judgeAdvice() protects an unhealthy voter if the healthy ones cannot explain the quorum", () => {
  const seen = cluster(three, THREE, { members: { ...members, n2: members.n3 } });
  assert.match(assess(input(three, seen)).ways[0]?.instruction ?? "", /Restart no member/);
  assert.match(
    judgeAdvice(input(three, seen), restartOf("n2")).unblock,
    /^do not restart n2 .*`quorate explain n2`$/,
  );
});

Deno.test("judgeAdvice() does not permit a restart while the quorum is unknown", () => {
  const { effect, unblock } = judgeAdvice(
    input(three, cluster(three, THREE, { state: "unknown" })),
    restartOf("n2"),
  );
  assert.equal(effect?.isPermitted, false);
  assert.match(unblock, /cannot count the quorum/);
});

Deno.test("judgeAdvice() does not permit the restarts that S2 advises", () => {
  const { members } = healthy.seen;
  const conflicts = listsDiffer([
    ["n1", view("a1", { members })],
    ["n2", view("a2", { members: members.slice(1) })],
  ], healthy.seen.nodes);
  const [judged] = conflicts.map((conflict) =>
    judgeAdvice(input(three, { ...healthy.seen, conflicts }), conflict)
  );
  assert.equal(judged?.effect?.isPermitted, false);
  assert.match(
    judged.unblock,
    /one member at a time.*cannot count the quorum, so check the others yourself$/,
  );
});

Deno.test("judgeAdvice() adds up the stops of several members", () => {
  const { unblock } = judgeAdvice(healthy, { ...problem, effect: { does: "stops", nodes: ["n2", "n3"] } });
  assert.match(unblock, /^do not stop n3 now/);
});

Deno.test("judgeAdvice() obeys a plugin's objection to the restart", () => {
  const forbids = (): Refusal => ({
    rule: "S22",
    evidence: "it would start alone",
    unblock: "edit its unit",
  });
  const state = { ...healthy, judge: { ...healthy.judge, forbids } };
  assert.match(judgeAdvice(state, restartOf("n2")).unblock, /^edit its unit\. .*not restart n2/);
});

const byHand: Refusal = { ...problem, effect: { does: "restarts", byHand: true } };

Deno.test("judgeAdvice() lets work by hand pass only the limits that need such work themselves", () => {
  const isPermitted = (objection: Refusal) =>
    judgeAdvice({ ...healthy, judge: { ...healthy.judge, forbids: () => objection } }, byHand).effect
      ?.isPermitted;
  assert.equal(isPermitted({ ...byHand, evidence: "its list is unknown" }), true);
  assert.equal(
    isPermitted({ rule: "S22", evidence: "it would start alone", unblock: "edit its unit" }),
    false,
  );
});

Deno.test("judgeAdvice() does not let work by hand wait for a host that may be gone", () => {
  const seen = cluster(three, THREE, { members, nodes: { n3: { ...down, reached: false } } });
  const { unblock, effect } = judgeAdvice(input(three, seen), byHand);
  assert.equal(effect?.isPermitted, false);
  assert.match(unblock, /^remove the flag\. For that restart, choose a time when clients can wait/);
});

Deno.test("judgeAdvice() removes a forbidden stop from the remedies", () => {
  const judged = judgeAdvice(degraded, {
    ...problem,
    remedies: [{ do: "run", node: "n2", command: "kill 1" }, { do: "unit", node: "n2", verb: "stop" }],
  });
  assert.deepEqual(judged.remedies, []);
  assert.match(judged.unblock, /not stop n2/);
});

Deno.test("assess() judges the effect of a plugin's notice", () => {
  const notices = [{ code: "unit", text: "remove the flag", effect: { does: "restarts" } }] as const;
  const { warnings } = assess(
    input(three, cluster(three, THREE, { members, nodes: { n2: { notices }, n3: down } })),
  );
  assert.match(warnings[0]?.unblock ?? "", /not restart n2 now/);
});

// https://issues.apache.org/jira/browse/KAFKA-20661
Deno.test("assess() advises no restart of the last two voters, although they are recorded at localhost", () => {
  const nodes = THREE.split(" ");
  const endpoint = {
    address: "localhost",
    port: 9093,
    use: "peer",
    why: "a loopback address",
    bridged: true,
  } as const;
  const blocked = nodes.flatMap((from) =>
    nodes.filter((to) => to !== from).map((to): BlockedPath => ({ ...endpoint, from, to, configured: to }))
  );
  const { ways, warnings } = assess(
    input(three, recount({ ...cluster(three, THREE, { members }), blocked })),
  );
  assert.match(ways[0]?.instruction ?? "", /^do not restart n2 or n1 .*`quorate explain n2`/);
  assert.doesNotMatch(ways.map(({ text }) => text).join(), /as the advertised address of n[12]/);
  for (const { unblock = "" } of warnings) {
    assert.doesNotMatch(unblock, /^set \S+ as the advertised address of n[12]/);
  }
});

const lost = input(three, cluster(three, THREE, { state: "lost" }));
const uselessRemedies: readonly { readonly what: string; readonly remedy: Remedy }[] = [
  { what: "enables an enabled unit", remedy: { do: "unit", node: "n1", verb: "enable" } },
  { what: "removes a node that is not listed", remedy: { do: "removeMember", node: "n4" } },
  {
    what: "sends a request without a quorum",
    remedy: { do: "run", node: "n1", command: "compact", needsQuorum: true },
  },
  { what: "defragments without a quorum", remedy: { do: "quorate", args: ["defrag", "kv"] } },
];

for (const { what, remedy } of uselessRemedies) {
  Deno.test(`assessVerdict() skips advice that ${what}, and points to the evidence if nothing is left`, () => {
    const useless = { ...problem, evidence: "other", unblock: "useless", remedies: [remedy] };
    const next = (...refusals: Refusal[]) =>
      assessVerdict(lost, { kind: "refused", refusals }).ways[0]?.text ?? "";
    assert.equal(next(useless, problem), problem.unblock);
    assert.match(next(useless), /^find the cause with `quorate explain n1`$/);
  });
}

Deno.test("assess() advises to fix the error of a first start, unless another member has a history", () => {
  const { data, unit } = healthy.seen.nodes.n1 ?? assert.fail();
  const failed = {
    ...down,
    latch: "none",
    lastError: "cannot bind",
    unit: { ...unit, active: "failed" },
    data: { ...data, state: "blank" },
  } as const;
  const next = (dataOfFirst: typeof data, areMembersGuessed = false): string => {
    const nodes = { n1: { ...failed, data: dataOfFirst }, n2: failed, n3: failed };
    const state = input(three, cluster(three, THREE, { state: "lost", nodes }));
    return assess({ ...state, memory: { attempts: {} } }, { areMembersGuessed }).ways[0]?.text ?? "";
  };
  assert.match(next(failed.data), /fix the error on n1, n2, n3\. Then start the members by hand/);
  assert.match(next(failed.data, true), /^if no other host serves this cluster, .*fix the error/);
  assert.doesNotMatch(next(data), /start the members by hand/);
});

for (const state of ["empty", "blank"] as const) {
  Deno.test(`assess() advises to fix the error of an unlatched member whose data is ${state}`, () => {
    const { data, unit } = healthy.seen.nodes.n3 ?? assert.fail();
    const n3 = {
      ...down,
      latch: "none",
      lastError: "bad flag",
      unit: { ...unit, active: "failed" },
      data: { ...data, state },
    } as const;
    const { ways } = assess(input(three, cluster(three, THREE, { members, nodes: { n3 } })));
    assert.match(
      ways[0]?.text ?? "",
      /^before any edit on n3, stop .*; find the cause with `quorate explain n3`, and fix it\. If the member has ever run, first mount/,
    );
  });
}
