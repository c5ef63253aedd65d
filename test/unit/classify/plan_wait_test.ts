/** What a scheduled run does and reports while the nodes have the record of a plan. */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import type { Input } from "../../../src/classify/input.ts";
import type { ApprovedPlan } from "../../../src/model/policy/approval_record.ts";
import type { Policy } from "../../../src/model/facts/observation.ts";
import { hasBeenOpenFor } from "../../../src/model/policy/time_window.ts";
import { withConfigSince } from "../../../src/rules/policy/undone_plan.ts";
import { cluster, input, type Over, target } from "../core_samples.ts";
import { crashed, hosts, text, three } from "./judge.ts";

const MINUTE_MS = 60_000;
const FRIDAY_MS = Date.parse("2026-01-02T15:00:00Z");
const SUNDAY_MS = Date.parse("2026-01-04T02:00:00Z");
const window = "Sun 02:00-05:00";
const moved = "n1 n2 n4";
const repairs = {
  allow: ["restart", "rejoin"],
  deadlineMs: 10 * MINUTE_MS,
  alertAfterMs: 5 * MINUTE_MS,
} as const;

interface Scene {
  /** The members of the scheduler's config, which also serve as its digest. Default: those of the plan. */
  readonly config?: string;
  readonly members?: string;
  readonly plan?: Partial<ApprovedPlan>;
  readonly policy?: Partial<Policy>;
  readonly facts?: Over;
  readonly wallMs?: number;
  /** The newest plan when the scheduler got its config. The recorded plan has the number 1. */
  readonly since?: number;
}

/** A scheduler that only repairs, and a plan from Friday that replaces n3 with n4. */
function scene(
  { config = moved, members = three, plan, policy, facts, wallMs, since = 0 }: Scene = {},
): Input {
  const wanted = { ...target(config, hosts, { ...repairs, ...policy }), configDigest: config };
  const seen = cluster(wanted, members, facts);
  const approvedPlan: ApprovedPlan = {
    id: "3f9a1c07b2e4",
    serial: 1,
    clusterId: seen.clusterId ?? "",
    configDigest: moved,
    work: ["join n4", "remove n3"],
    isFinished: false,
    sinceMs: FRIDAY_MS,
    ...plan,
  };
  const nodes = Object.fromEntries(
    Object.values(seen.nodes).map((one) => [one.node, { ...one, approvedPlan }]),
  );
  const memory = { attempts: {}, usualVoters: 3, configSince: { digest: config, serial: since } };
  return input(wanted, { ...seen, nodes }, { memory, wallMs: wallMs ?? FRIDAY_MS + MINUTE_MS });
}

/** The change, or the reasons of the refusals, or what the work waits for. */
function outcome(state: Input): string {
  const verdict = classify(state);
  if (verdict.kind === "refused") return verdict.refusals[0]?.reason?.kind ?? "";
  const reason = verdict.kind === "steady" ? verdict.deferred?.[0]?.reason : undefined;
  return reason?.kind === "deferred" ? `waits for ${reason.by}` : text(verdict);
}
const next = (given?: Scene): string => outcome(scene(given));
const scheduled = { isScheduled: true } as const;

Deno.test("a plan that another run applies is reported only after a bounded time of open window", () => {
  assert.equal(next(), "waits for approval");
  assert.equal(next({ wallMs: FRIDAY_MS + 15 * MINUTE_MS }), "planOverdue");
  assert.equal(next({ policy: { window }, wallMs: SUNDAY_MS + 14 * MINUTE_MS }), "waits for approval");
  assert.equal(next({ policy: { window }, wallMs: SUNDAY_MS + 15 * MINUTE_MS }), "planOverdue");
  assert.equal(next({ wallMs: FRIDAY_MS - 60 * MINUTE_MS }), "planOverdue");
});

Deno.test("short windows add up", () => {
  const isOver = (days: number): boolean =>
    hasBeenOpenFor("02:00-02:10", FRIDAY_MS, FRIDAY_MS + days * 86_400_000, 25 * MINUTE_MS);
  assert.deepEqual([1, 2, 3].map(isOver), [false, false, true]);
});

Deno.test("a scheduled plan passes policy.allow, but not the window, a pause, or a withdrawal", () => {
  const inWindow = { plan: scheduled, policy: { window }, wallMs: SUNDAY_MS };
  assert.equal(next({ plan: scheduled, policy: { window } }), "waits for window");
  assert.equal(next(inWindow), "replace n3→n4");
  assert.equal(next({ ...inWindow, policy: { window, allow: [] } }), "replace n3→n4");
  assert.equal(next({ ...inWindow, policy: { window, paused: true } }), "paused");
  const withdrawn = { ...scheduled, isFinished: true, withdrawnBy: "ops@ci" };
  assert.equal(next({ ...inWindow, plan: withdrawn }), "notAllowed");
  assert.equal(next({ ...inWindow, config: "n1 n2 n5", since: 1 }), "notAllowed");
});

Deno.test("a scheduled plan confirms a shrink to two members, and the run that ends it needs no permission", () => {
  const plan = { ...scheduled, configDigest: "n1 n2", work: ["remove n3"] };
  const shrink = { config: "n1 n2", plan, policy: { window, minMembers: 3, allow: [] } };
  assert.equal(next(shrink), "waits for window");
  assert.equal(next({ ...shrink, wallMs: SUNDAY_MS }), "remove n3");
  assert.equal(next({ ...shrink, members: "n1 n2" }), "task finish-approval on n1");
});

Deno.test("a plan holds back no repair, and permits none before its window", () => {
  assert.equal(next({ facts: crashed("n2") }), "repairCrashed n2");
  assert.equal(next({ facts: crashed("n2"), config: three, plan: scheduled }), "repairCrashed n2");
  const observing = { facts: crashed("n2"), plan: scheduled, policy: { window, allow: [] } };
  assert.equal(next(observing), "notAllowed");
});

Deno.test("an older config undoes no plan, finished or not, and is reported after the bounded time", () => {
  const { n1 = {}, n2 = {}, n3 = {} } = scene().seen.nodes;
  const learner = { members: { n4: { role: "learner" } }, nodes: { n1, n2, n3 } } as const;
  const finished = { members: moved, plan: { isFinished: true } };
  for (const stage of [{ members: "n1 n2 n3 n4", facts: learner }, { members: "n1 n2 n3 n4" }, finished]) {
    assert.equal(next({ ...stage, config: three }), "waits for approval");
    assert.equal(next({ ...stage, config: three, wallMs: SUNDAY_MS }), "planOverdue");
    const policy = { window, allow: ["add", "remove", "rejoin"] } as const;
    assert.equal(next({ ...stage, config: three, policy }), "waits for window");
  }
  assert.equal(next({ config: three, plan: scheduled }), "steady");
  assert.equal(next({ config: three, plan: scheduled, wallMs: SUNDAY_MS }), "planOverdue");
});

Deno.test("an older config repairs a member that the plan has not removed yet", () => {
  const facts = { nodes: { n3: { fenced: "yes" } } } as const;
  assert.equal(next({ config: three, members: "n1 n2", plan: scheduled, facts }), "add n3");
});

Deno.test("an edit after a finished plan asks for its own approval at once", () => {
  assert.equal(next({ config: three, members: moved, plan: { isFinished: true }, since: 1 }), "notAllowed");
});

Deno.test("a manager remembers since which plan it has its config, unless the run has --plan", () => {
  const serialAfter = (given: Scene, digest?: string) => {
    const memory = { attempts: {}, ...digest && { configSince: { digest, serial: 0 } } };
    return withConfigSince({ ...scene(given), memory }).configSince?.serial;
  };
  assert.equal(serialAfter({ config: three }, three), 0);
  assert.equal(serialAfter({ config: three }, moved), 1);
  assert.equal(serialAfter({ policy: { planId: "3f9a1c07b2e4" } }, three), 0);
  assert.equal(serialAfter({ config: three }), 0, "the members show that the config is older");
  assert.equal(serialAfter({ config: "n1 n2 n5" }), 1);
});

Deno.test("a request writes only the record, although a repair is due", () => {
  const request = (given: Scene, name: "schedulePlan" | "withdrawPlan", planId = "3f9a1c07b2e4"): string =>
    outcome({ ...scene({ ...given, facts: crashed("n3"), policy: { planId } }), request: { do: name } });
  assert.equal(request({}, "schedulePlan"), "task record-approval on n1");
  assert.equal(request({ plan: scheduled }, "schedulePlan"), "steady");
  assert.equal(request({ plan: { isFinished: true } }, "schedulePlan"), "planDiffers");
  assert.equal(request({ config: three }, "withdrawPlan"), "task withdraw-approval on n1");
  assert.equal(request({ plan: { isFinished: true, withdrawnBy: "ops@ci" } }, "withdrawPlan"), "steady");
  assert.equal(request({}, "withdrawPlan", "0123456789ab"), "planDiffers");
});
