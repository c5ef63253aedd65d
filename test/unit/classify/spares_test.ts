/** Which nodes are desired when a member is down and the service has spares. */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import { cannotJoin } from "../../../src/classify/membership/join_objection.ts";
import { cannotStart } from "../../../src/engine/steps/failed_preflight.ts";
import type { Memory } from "../../../src/model/facts/observation.ts";
import { withSpares } from "../../../src/classify/spares/desired.ts";
import { cluster, host, input, sick, target, unreachable } from "../core_samples.ts";

const NOW = 100_000_000;
const t = {
  ...target("n1 n2 n3", "n1 n2 n3 n4 n5", { replaceAfterMs: 600_000, replaceLimit: 1 }),
  spares: [host("n4"), host("n5")],
};
const due = (node: string): Memory => ({
  attempts: {},
  down: { [node]: { forMs: 600_000, sinceMs: NOW - 660_000, seenMs: NOW - 60_000 } },
});
const n3Dead = cluster(t, "n1 n2 n3", { members: { n3: sick }, nodes: { n3: unreachable } });
const n3Replaced = cluster(t, "n1 n2 n4", { nodes: { n3: unreachable } });
const decide = (seen: typeof n3Dead, memory: Memory, wallMs = NOW) =>
  withSpares(input(t, seen, { memory, wallMs }));
const desired = (decided: ReturnType<typeof decide>) =>
  decided.input.target.desired.map((n) => n.name).join(" ");

Deno.test("a replacement counts once, also if the run that made it has recorded nothing", () => {
  assert.equal(decide(n3Dead, due("n3")).input.memory.replaced, undefined);
  const { memory } = decide(n3Replaced, due("n3")).input;
  assert.deepEqual(memory.replaced, [NOW]);
  assert.deepEqual(decide(n3Replaced, memory, NOW + 60_000).input.memory.replaced, [NOW]);
});

Deno.test("replaceLimit holds a replacement back for a day", () => {
  const held = decide(n3Dead, { ...due("n3"), replaced: [NOW - 86_000_000] });
  assert.equal(desired(held), "n1 n2 n3");
  assert.match(held.notices[0]!.text, /policy\.replaceLimit \(1 a day\) is reached/);
  assert.equal(desired(decide(n3Dead, { ...due("n3"), replaced: [NOW - 87_000_000] })), "n1 n2 n4");
});

Deno.test("a new host key needs an operator, although a spare is ready", () => {
  const refusalFor = (code: "hostKeyChanged" | "authRefused") => {
    const n3 = { ...unreachable, trouble: { code, detail: "the error", unblock: "cure the login" } };
    const seen = cluster(t, "n1 n2 n3", { members: { n3: sick }, nodes: { n3 } });
    const { input: asked, explained } = withSpares(input(t, seen, { mayWait: false }));
    const verdict = explained(classify(asked));
    return verdict.kind === "refused" ? verdict.refusals[0]! : assert.fail(verdict.kind);
  };
  const { actionable, unblock, evidence } = refusalFor("hostKeyChanged");
  assert.notEqual(actionable, false);
  assert.match(unblock, /cure the login/);
  assert.match(evidence, /the error.*other members say that it does not answer.*n4/);
  assert.equal(refusalFor("authRefused").actionable, false);
});

Deno.test("a failback to a host that is still down does not advise to shrink the cluster", () => {
  const { input: asked, explained } = withSpares(input(t, n3Replaced, { request: { do: "failback" } }));
  const verdict = explained(classify(asked));
  assert.ok(verdict.kind === "refused");
  assert.deepEqual(verdict.refusals.map((r) => r.remedies), [undefined]);
  assert.match(
    verdict.refusals[0]!.unblock,
    /put n4 in the place of n3 under `members:`, and remove it from `spares:`/,
  );
});

Deno.test("the interrupted replacement of a dead spare goes on at once, and counts once", () => {
  const nodes = { n3: unreachable, n4: unreachable };
  const between = decide(cluster(t, "n1 n2", { nodes }), due("n4"));
  assert.equal(desired(between), "n1 n2 n5");
  assert.deepEqual(between.input.memory.replaced, []);
  assert.deepEqual(decide(cluster(t, "n1 n2 n5", { nodes }), between.input.memory).input.memory.replaced, [
    NOW,
  ]);
});

Deno.test("a failback does not remove a dead spare while its member cannot join", () => {
  const seen = cluster(t, "n1 n2 n4", { members: { n4: sick }, nodes: { n3: unreachable, n4: unreachable } });
  const { input: asked, explained } = withSpares(input(t, seen, { request: { do: "failback" } }));
  const verdict = explained(classify(asked));
  assert.ok(verdict.kind === "refused");
  assert.match(verdict.refusals[0]!.unblock, /once n3 is back/);
});

Deno.test("a failback from a dead spare does not count towards replaceLimit", () => {
  const back = cluster(t, "n1 n2 n3", { nodes: { n4: unreachable } });
  const { memory } =
    withSpares(input(t, back, { memory: due("n4"), wallMs: NOW, request: { do: "failback" } })).input;
  assert.equal(decide(back, memory).input.memory.replaced, undefined);
  assert.deepEqual(decide(back, due("n4")).input.memory.replaced, [], "on another manager");
});

Deno.test("a vacant place does not inherit the downtime of a configured member", () => {
  const { memory } = decide(cluster(t, "n1 n4", { nodes: { n3: unreachable } }), due("n3")).input;
  assert.deepEqual(memory.replaced, [NOW]);
  assert.equal(memory.down?.n2?.forMs ?? 0, 0);
});

Deno.test("no spare replaces the member that an operator asks to rebuild", () => {
  const asked = input(t, n3Dead, { memory: due("n3"), wallMs: NOW });
  assert.equal(desired(withSpares(asked)), "n1 n2 n4");
  assert.equal(desired(withSpares({ ...asked, request: { do: "rebuild", node: "n3" } })), "n1 n2 n3");
});

Deno.test("no replacement is promised for the last member that the config keeps", () => {
  const moved = { ...target("n3 n5 n6", "n1 n2 n3 n4 n5 n6", t.policy), spares: [host("n4")] };
  const seen = cluster(moved, "n1 n2 n3", { members: { n3: sick }, nodes: { n3: unreachable } });
  const decided = withSpares(input(moved, seen, { memory: due("n3"), wallMs: NOW }));
  assert.equal(desired(decided), "n3 n5 n6");
  assert.match(decided.notices[0]?.text ?? "", /no spare can replace it \(n4: .*keeps none/);
});

Deno.test("a spare takes a vacant place whose node fails the preflight of every run", () => {
  const seen = cluster(t, "n1 n3");
  const refusal = cannotStart("n2", "its port is in use", "free it");
  let memory: Memory = { attempts: {} };
  const runs = Array.from({ length: 11 }, (_, minute) => {
    const first = decide(seen, memory, NOW + minute * 60_000).input;
    const refused = withSpares({ ...first, target: t, exclusions: { joiners: new Map([["n2", refusal]]) } });
    memory = refused.input.memory;
    return desired(refused);
  });
  assert.deepEqual(runs.slice(-2), ["n1 n2 n3", "n1 n4 n3"]);
  assert.deepEqual(decide(cluster(t, "n1 n2 n3"), memory, NOW + 660_000).input.memory.down, {});
});

Deno.test("the advice for an unreachable spare that is joining names `spares:`", () => {
  const seen = cluster(t, "n1 n2 n3", { nodes: { n4: unreachable } });
  assert.match(cannotJoin(input(t, seen), host("n4"))?.unblock ?? "", /remove it from `spares:`/);
});
