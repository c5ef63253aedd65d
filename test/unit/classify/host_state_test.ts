/** Advice is safe with what the host does next, and fits the config that led to it. */
import assert from "node:assert/strict";
import { problemsOf } from "../../../src/alerts/problems.ts";
import type { RunSummary } from "../../../src/alerts/run_summary.ts";
import { judgeAdvice } from "../../../src/classify/advice/manual_advice.ts";
import { assess } from "../../../src/classify/assessment/assess.ts";
import { classify } from "../../../src/classify/classify.ts";
import type { Input } from "../../../src/classify/input.ts";
import { statesCause } from "../../../src/model/problems/causes.ts";
import { caseKey } from "../../../src/model/runs/change_key.ts";
import type { Trouble } from "../../../src/model/io/fleet.ts";
import type { NodeFacts, UnitFacts } from "../../../src/model/facts/node.ts";
import type { Refusal } from "../../../src/model/problems/refusal.ts";
import { cluster, down, empty, input, sick, target, unreachable, view } from "../core_samples.ts";

const THREE = "n1 n2 n3";
const three = target(THREE);
const withThird = (facts: Partial<NodeFacts>, over: Partial<Input> = {}): Input =>
  input(three, cluster(three, THREE, { members: { n3: sick }, nodes: { n3: facts } }), {
    mayWait: false,
    ...over,
  });
const unit = (active: UnitFacts["active"], result = "exit-code"): UnitFacts => ({
  name: "kv.service",
  load: "loaded",
  active,
  enabled: "enabled",
  restarts: active === "activating" ? 5 : 0,
  result,
  mainPid: undefined,
});
const nextOf = (state: Input): string => assess(state).ways[0]?.instruction ?? "";

const edit: Refusal = {
  rule: "S12",
  evidence: "it uses discovery",
  unblock: "remove that setting",
  preconditions: [{ kind: "hostSetting", node: "n3" }],
};
const AFTER_STOP =
  "before any edit on n3, stop the unit with `systemctl stop kv.service`; remove that setting";

for (
  const [state, facts, advice] of [
    ["is empty and keeps restarting", { ...empty, unit: unit("activating") }, AFTER_STOP],
    ["is empty and has failed", { ...empty, unit: unit("failed") }, AFTER_STOP],
    ["has data and keeps restarting", { ...down, unit: unit("activating") }, AFTER_STOP],
    ["has data and has failed", { ...down, unit: unit("failed") }, "for n3, remove that setting"],
    ["waits for its peers", { ...down, unit: unit("activating", "timeout") }, "for n3, remove that setting"],
    [
      "serves from deleted files",
      { ...empty, process: "yes", unit: unit("active") },
      "for n3, remove that setting",
    ],
  ] as const
) {
  Deno.test(`the edit of a member that ${state} reads: ${advice}`, () => {
    const judged = judgeAdvice(withThird(facts), edit);
    assert.equal(judged.unblock, advice);
    assert.deepEqual(judgeAdvice(withThird(facts), judged), judged);
  });
}

Deno.test("an advised command has the names of the service and the node", () =>
  assert.equal(
    judgeAdvice(withThird(down), { ...edit, unblock: "run `quorate rebuild SERVICE NODE`" }).unblock,
    "run `quorate rebuild kv n3`",
  ));

const restart = (...nodes: readonly string[]): Refusal => ({
  rule: "plugin",
  evidence: "a flag is wrong",
  unblock: "remove the flag",
  effect: { does: "restarts", ...nodes.length > 0 && { nodes } },
});
const withoutFirst = target("n2 n3 n4", "n1 n2 n3 n4");

Deno.test("a voter that has left `members:` is restarted by hand", () =>
  assert.match(
    judgeAdvice(input(withoutFirst, cluster(withoutFirst, THREE)), restart("n1")).unblock,
    /Do the restart by hand/,
  ));

Deno.test("the end of a maintenance starts a voter that has left `members:`", () => {
  const seen = cluster(withoutFirst, THREE, { members: { n1: sick }, nodes: { n1: down } });
  const verdict = classify(input(withoutFirst, seen, { request: { do: "resume", node: "n1" } }));
  assert.equal(verdict.kind === "change" && verdict.change.case, "repairCrashed");
});

Deno.test("`quorate restart` is not advised while it would refuse because of an unhealthy member", () => {
  const FIVE = "n1 n2 n3 n4 n5";
  const seen = cluster(target(FIVE), FIVE, { members: { n5: sick }, nodes: { n5: down } });
  assert.doesNotMatch(judgeAdvice(input(target(FIVE), seen), restart()).unblock, /quorate restart/);
});

const failsWith = (trouble: Partial<Trouble>): Partial<NodeFacts> => ({
  ...unreachable,
  trouble: { code: "unreachable", detail: "the error", unblock: "cure the login", ...trouble },
});

for (
  const [fault, facts] of [
    ["has a new host key", failsWith({ code: "hostKeyChanged" })],
    ["rejects the login", failsWith({ code: "authRefused" })],
    ["runs no sshd", failsWith({ hasAnswered: true })],
    ["does not finish its check", { ...failsWith({}), heard: true }],
  ] as const
) {
  Deno.test(`a host that ${fault} is not to be brought back`, () => {
    const { ways, problems } = assess(withThird(facts));
    assert.equal(ways[0]?.instruction, "for n3, cure the login");
    assert.doesNotMatch(JSON.stringify([ways.map(({ text }) => text), problems]), /bring/i);
  });
}

Deno.test("a silent host is to be brought back", () =>
  assert.match(nextOf(withThird(unreachable)), /^bring n3 back/));

Deno.test("only the alert about a host key does not wait, and it does not count as the one about a lost host", () => {
  const alertOf = (facts: Partial<NodeFacts>) => {
    const verdict = classify(withThird(facts));
    const refusals = verdict.kind === "refused" ? verdict.refusals : [];
    const summary = {
      service: "kv",
      refusals,
      end: { outcome: "refused" },
      seen: { state: "held", troubles: [] },
    };
    return problemsOf(summary as unknown as RunSummary)[0] ?? assert.fail();
  };
  const [newKey, lost] = [alertOf(failsWith({ code: "hostKeyChanged" })), alertOf(unreachable)];
  assert.deepEqual([newKey.mayPass, lost.mayPass], [false, true]);
  assert.notEqual(newKey.key, lost.key);
});

Deno.test("the next action covers all hosts with the same fault", () => {
  const nodes = { n2: { missing: ["flock"] }, n3: { missing: ["flock"] } };
  assert.match(nextOf(input(three, cluster(three, THREE, { nodes }))), /flock on n2.*flock on n3/);
});

Deno.test("a process on the service's port is not to be stopped because the unit is idle", () => {
  const holder = {
    ...empty,
    unit: unit("inactive"),
    view: view("", { identity: undefined, local: "unknown" }),
  };
  const next = nextOf(input(three, cluster(three, "", { nodes: { n1: holder } })));
  assert.match(next, /^identify that process on n1/);
  assert.doesNotMatch(next, /stop/);
});

Deno.test("a problem states its cause only if it has a specific fix", () => {
  assert.equal(statesCause(edit), true);
  assert.equal(
    statesCause({ ...edit, rule: "S5", preconditions: [{ kind: "serviceWorks" }] } as Refusal),
    false,
  );
});

Deno.test("a member that exits at each start without a log has its data tested, once", () => {
  const silent = { ...down, unit: unit("failed"), lastError: "exit code 1" };
  const tried = { count: 1, lastMs: withThird(silent).wallMs };
  const afterStart = { [caseKey("repairCrashed", "n3")]: tried };
  const dueAfter = (attempts: Input["memory"]["attempts"], over: Partial<Input> = {}) => {
    const verdict = classify(withThird(silent, { memory: { attempts }, ...over }));
    return verdict.kind === "change" ? verdict.change.case : verdict.kind;
  };
  assert.equal(dueAfter({}), "repairCrashed");
  assert.equal(nextOf(withThird(silent)), "", "there is no log to read");
  assert.equal(dueAfter(afterStart), "rebuild");
  assert.equal(
    dueAfter({ ...afterStart, [caseKey("rebuild", "n3")]: { ...tried, unproven: true } }),
    "refused",
  );
  assert.equal(dueAfter(afterStart, { target: target(THREE, THREE, { allow: ["restart"] }) }), "refused");
});

Deno.test("a healthy cluster gets the evidence of the last run, but not its advice", () => {
  const refusal: Refusal = {
    rule: "reach",
    evidence: "no host answers",
    unblock: "run `quorate restore kv`",
  };
  const lastRefusals = [{ refusal, ageMs: 60_000 }];
  const warnings = JSON.stringify(assess(input(three, cluster(three, THREE)), { lastRefusals }).warnings);
  assert.match(warnings, /the last run, .* was blocked: no host answers/);
  assert.doesNotMatch(warnings, /restore/);
});
