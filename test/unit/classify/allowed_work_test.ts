/**
 * `policy.allow` blocks the kinds of change that it does not list, and the refusal names the blocked change.
 */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import { approvedBy, approving, type WorkKind, workKinds } from "../../../src/model/policy/allowed_work.ts";
import type { Verdict } from "../../../src/model/runs/change.ts";
import type { Request } from "../../../src/model/runs/request.ts";
import { withSpares } from "../../../src/classify/spares/desired.ts";
import { cluster, down, empty, host, input, type Over, sick, target, unreachable } from "../core_samples.ts";
import { crashed, hosts, judge, over, text, three } from "./judge.ts";

const allowing = (...allow: WorkKind[]) => ({ target: target(three, hosts, { allow }) });
const allBut = (kind: WorkKind) => allowing(...workKinds.filter((one) => one !== kind));
const refusalsIn = (verdict: Verdict) =>
  verdict.kind === "refused" ? verdict.refusals : assert.fail(`not refused: ${text(verdict)}`);

for (
  const [kinds, desired, facts, change] of [
    [["restart"], three, crashed("n2"), "repairCrashed n2"],
    [["rejoin"], three, over(["n2"], empty), "repairWiped n2"],
    [["add"], "n1 n2 n3 n4", {}, "add n4"],
    [["remove"], "n1 n2", {}, "remove n3"],
    [["add", "remove"], "n1 n2 n4", {}, "replace n3→n4"],
  ] as const
) {
  Deno.test(`${change} needs ${kinds.join(" and ")}, and nothing else permits it`, () => {
    assert.equal(judge(desired, three, facts), change);
    assert.equal(judge(desired, three, facts, allowing(...kinds)), change);
    for (const kind of kinds) assert.equal(judge(desired, three, facts, allBut(kind)), "refused S23");
  });
}

Deno.test("the refusal names the change, and its first remedy approves exactly what is missing", () => {
  const t = target("n1 n2 n4", hosts, { allow: ["add"] });
  const refusal = refusalsIn(classify(input(t, cluster(t, three))))[0]!;
  assert.match(refusal.evidence, /would replace n3→n4, but policy\.allow does not list remove$/);
  assert.deepEqual(refusal.remedies?.[0], { do: "quorate", args: ["apply", t.service, "--allow", "remove"] });
  const approved = { ...t, policy: approving(t.policy, ["remove"]) };
  assert.equal(text(classify(input(approved, cluster(t, three)))), "replace n3→n4");
});

Deno.test("an unsafe change is refused for its danger, and is not offered for approval", () => {
  const t = target("n1 n2", hosts, { allow: [] });
  const refusals = refusalsIn(classify(input(t, cluster(t, three, over(["n2"], unreachable)))));
  assert.deepEqual(refusals.filter(({ rule }) => rule === "S23"), []);
});

Deno.test("work that is held back does not hold up a permitted repair", () => {
  const facts = { members: { n2: sick, n3: sick }, nodes: { n2: down, n3: empty } };
  const five = "n1 n2 n3 n4 n5";
  assert.equal(judge(five, five, facts, allowing("rejoin")), "repairWiped n3");
});

Deno.test("no healthy member is removed while a join waits for approval", () => {
  assert.equal(judge("n1 n2 n6", "n1 n2 n3 n4", {}, allowing("remove")), "refused S23");
});

Deno.test("latches are written if anything is permitted, and not with an empty list", () => {
  const unlatched = { nodes: { n2: { latch: "none" } } } as const;
  assert.equal(judge(three, three, unlatched, allowing("restart")), "repairConfig n2 latch");
  assert.equal(judge(three, three, unlatched, allowing()), "refused S23");
});

Deno.test("a rejoin that was interrupted after the removal is finished", () => {
  assert.equal(judge(three, "n1 n2", { nodes: { n3: { fenced: "yes" } } }, allowing("rejoin")), "add n3");
});

Deno.test("a stopped cluster whose start needs approval has lost its quorum", () => {
  const t = target(three, hosts, { allow: [] });
  const seen = cluster(t, "", { state: "lost", nodes: cluster(t, three, crashed("n1", "n2", "n3")).nodes });
  const free = { ...t, policy: approving(t.policy, ["restart"]) };
  assert.equal(text(classify(input(free, seen))), "restart n1,n2,n3");
  assert.equal(text(classify(input(t, seen))), "lost n1,n2,n3");
});

Deno.test("a dead member needs an operator from the start if no spare may replace it", () => {
  const verdictAfter = (forMs: number, ...allow: WorkKind[]) => {
    const t = { ...target(three, "n1 n2 n3 n4", { replaceAfterMs: 600_000, allow }), spares: [host("n4")] };
    const memory = { attempts: {}, down: { n3: { forMs, sinceMs: 9e6 - forMs, seenMs: 9e6 } } };
    const seen = cluster(t, three, over(["n3"], unreachable));
    const spared = withSpares(input(t, seen, { memory, wallMs: 9e6 }));
    return spared.explained(classify(spared.input));
  };
  assert.equal(refusalsIn(verdictAfter(1000, "spare"))[0]!.actionable, false);
  assert.equal(refusalsIn(verdictAfter(1000))[0]!.actionable, undefined);
  assert.equal(text(verdictAfter(600_000, "spare")), "replace n3→n4 dead");
  assert.match(refusalsIn(verdictAfter(600_000))[0]!.evidence, /does not list spare$/);
});

Deno.test("an operator's maintenance is approved, and the stop before an unattended reboot is not", () => {
  const maintain = { do: "maintain", node: "n2", forMs: 1, token: "t", by: "me", why: "a test" } as const;
  const verdict = (request: Request, ...allow: WorkKind[]) =>
    judge(three, three, {}, { ...allowing(...allow, ...approvedBy(request)), request });
  assert.equal(verdict(maintain), "task maintain on n2");
  assert.equal(verdict({ ...maintain, unattended: true }), "refused S23");
  assert.equal(verdict({ ...maintain, unattended: true }, "reboot"), "task maintain on n2");
  assert.deepEqual(approvedBy({ do: "retry" }), []);
});

Deno.test("the end of an unattended reboot starts the member, and needs approval to rejoin it", () => {
  const verdict = (facts: Over, more?: { unattended: true }) => {
    const request = { do: "resume", node: "n2", ...more } as const;
    return judge(three, three, facts, { ...allowing("reboot", ...approvedBy(request)), request });
  };
  assert.equal(verdict(crashed("n2"), { unattended: true }), "repairCrashed n2");
  assert.equal(verdict(over(["n2"], empty), { unattended: true }), "refused S23");
  assert.equal(verdict(over(["n2"], empty)), "repairWiped n2");
});
