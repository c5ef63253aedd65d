/** What a plan says about replacements, joins and several problems. */
import assert from "node:assert/strict";
import { node, run, type Service, sh, starts, step } from "../../../mod.ts";
import { assess } from "../../../src/classify/assessment/assess.ts";
import type { Observation, Target } from "../../../src/model/facts/observation.ts";
import { generatedText, toolOf } from "../../../src/model/facts/owner.ts";
import type { Disturbance } from "../../../src/model/facts/stability.ts";
import { stabilityOf } from "../../../src/observe/stability/window.ts";
import { planService } from "../../../src/plan/plan.ts";
import { ink } from "../../../src/report/lines.ts";
import { firstScreen } from "../../../src/report/first_screen.ts";
import { planSummary, planText } from "../../../src/report/plan_text.ts";
import { sentence } from "../../../src/report/sentence.ts";
import { cluster, input, target } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";

const HOSTS = "n1 n2 n3 n4 n5";

function printed(config: Target, seen: Observation, service = fakeService): string {
  const state = input(config, seen, { judge: service });
  const assessment = assess(state);
  const plan = planService(service, config, { ...state, verdict: assessment.verdict, assessment });
  return ink([...planText(plan), planSummary([plan], false)], false);
}

const exits = (node: string): Disturbance => ({ kind: "exit", node, count: 6, sinceMs: 1e6, atMs: 1e6 });
const elections = (count: number): Disturbance => ({ kind: "election", count, sinceMs: 1e6, atMs: 1e6 });

function replacingN3(...disturbances: readonly Disturbance[]): string {
  const config = target("n1 n2 n4", HOSTS, { stabilizeMs: 5_000 });
  return printed(config, { ...cluster(config, "n1 n2 n3"), stability: stabilityOf([], disturbances, 1e6) });
}

Deno.test("S30: the member whose exits make the service unstable can be replaced", () => {
  assert.match(replacingN3(exits("n3"), elections(6)), /-\/\+ replace n3→n4/);
});

Deno.test("S30: with any other cause, the plan names the replacement that waits, and --accept", () => {
  for (const causes of [[exits("n2")], [exits("n2"), exits("n3")], [exits("n3"), elections(10)]]) {
    assert.match(replacingN3(...causes), /"replace n3→n4" waits[^]*--accept S30[^]*Plan: no changes/);
  }
});

Deno.test("the only voter is removed once, however many members take its place", () => {
  // Like the built-in playbooks, this one leaves the removal of the only voter to the next change.
  const service: Service = {
    ...fakeService,
    steps: (change, context) =>
      fakeService.steps(
        change.case === "replace" && context.seen.quorum.voters === 1
          ? { case: "add", node: change.node }
          : change,
        context,
      ),
  };
  const config = target("n2 n3", HOSTS, { moveAll: true });
  const text = printed(config, cluster(config, "n1"), service);
  assert.match(text, /\+ add n2[^]*replace n1→n3[^]*Plan: 2 to add, \d+ to change, 1 to remove/);
});

Deno.test("a join that restarts its own new process is not shown as a restart", () => {
  const service: Service = {
    ...fakeService,
    steps: (change, context) => [
      ...fakeService.steps(change, context),
      ...change.case !== "add" ? [] : [
        step("restart", run(sh`restart`), {
          on: node(change.node),
          effect: starts(change.node, "itself"),
          idempotent: true,
        }),
      ],
    ],
  };
  const config = target("n1 n2 n3 n4", HOSTS);
  const [join] = printed(config, cluster(config, "n1 n2 n3"), service).split("\n\n").filter((block) =>
    block.includes("+ add n4")
  );
  assert.doesNotMatch(join ?? assert.fail(), /restarts/);
});

Deno.test("a refused plan has the cure of each problem", () => {
  const service: Service = {
    ...fakeService,
    forbids: (change) =>
      change.case !== "add" ? undefined : {
        rule: "S22",
        evidence: `${change.node.name} lacks a file`,
        unblock: `copy the file to ${change.node.name}`,
      },
  };
  const config = target(HOSTS, HOSTS);
  assert.match(
    printed(config, cluster(config, "n1 n2 n3"), service),
    /^Next +Copy the file to n4[^]*^Also +Copy the file to n5/m,
  );
});

Deno.test("a name keeps its case, although it is an ordinary word", () => {
  for (
    const text of [
      "a, b, c cannot be reached.",
      "a is down.",
      "one and two cannot be reached.",
      "new has no data.",
    ]
  ) {
    assert.equal(sentence(text), text);
  }
  assert.deepEqual(["a member is down", "it is down", "first, stop n1"].map(sentence), [
    "A member is down.",
    "It is down.",
    "First, stop n1.",
  ]);
});

Deno.test("a line break in a member's name stays out of the problem", () => {
  const problems = [{ evidence: "the member x\nNext     reboot is on no node" }];
  const seen = cluster(target("n1"), "n1");
  const screen = ink(
    firstScreen({ seen, assessment: { availability: "serving", problems, ways: [] } }),
    false,
  );
  assert.match(screen, /^Problem +The member x Next +reboot is on no node\.$/m);
});

Deno.test("a comment that names no tool is not reported as a tool", () => {
  const generated = { file: "/etc/kv", isMarked: true, listsMembers: false };
  assert.match(generatedText(generated, ["n1"]), /^a comment in \/etc\/kv on n1 says/);
  assert.deepEqual([toolOf(generated), toolOf({ ...generated, by: "Chef" })], [
    "any tool that writes that file",
    "Chef",
  ]);
});

Deno.test("the record of an unfinished upgrade is not shown as a setting", () => {
  const config = target("n1 n2 n3", HOSTS);
  const service: Service = {
    ...fakeService,
    drift: ({ node }) => ({ settings: {}, ...node === "n2" && { firstStart: { former: "is not needed" } } }),
  };
  const plan = printed(config, cluster(config, "n1 n2 n3"), service);
  assert.match(plan, /the upgrade of n2 is not recorded as ended/);
  assert.doesNotMatch(plan, /restart: former/);
});
