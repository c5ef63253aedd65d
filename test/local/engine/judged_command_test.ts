/** If a step's command only fetches facts, the plugin's `judge` decides whether the step succeeds. */
import assert from "node:assert/strict";
import {
  judged,
  type Judgement,
  node,
  preflightOn,
  restarts,
  run,
  type Service,
  sh,
  step,
} from "../../../mod.ts";
import { shellFor } from "../../../src/node/shell.ts";
import { planStep } from "../../../src/plan/steps.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { flawOf } from "../../../src/playbook/dsl/validate_step.ts";
import { cluster, host, target } from "../../unit/core_samples.ts";
import { fakeService } from "../../unit/fake_service.ts";
import { ends, World, world } from "../../unit/engine/world.ts";

const fetching = (what: string) => judged(sh`echo ${what}`, { what }, "read the list");
const asking = step("ask:n4", run(fetching("first")), {
  on: node(host("n4")),
  effect: preflightOn(host("n4")),
  idempotent: true,
  retry: { forMs: 5_000, everyMs: 1_000, when: "waiting: " },
});

/**
 * A cluster that n4 joins after the judged step. The node answers each command with the command's last word.
 */
function judgedBy(judge: Service["judge"]): World {
  const w = new World(world("n1 n2 n3 n4").target, "n1 n2 n3", {
    ...fakeService,
    ...judge && { judge },
    steps: (change, context) => [asking, ...fakeService.steps(change, context)],
  });
  w.luck = (command) =>
    command.startsWith("quorate_has_judge=yes\n")
      ? { code: 0, says: command.split(" ").at(-1) ?? "" }
      : undefined;
  return w;
}

Deno.test("a plugin that evaluates a command's output can request a second command and gets its output", async () => {
  const heard: unknown[] = [];
  const w = judgedBy((question, { out }) => {
    heard.push([question, out]);
    return out === "first" ? { is: "open", next: fetching("second") } : { is: "passed", warning: "a loss" };
  });
  await ends(w, "converged");
  assert.deepEqual(heard, [[{ what: "first" }, "first"], [{ what: "second" }, "second"]]);
  assert.match(JSON.stringify(w.told("warned")), /"text":"a loss"/);
});

Deno.test("a judge refuses with its evidence, also if that has several lines", async () => {
  const w = judgedBy(() => ({ is: "refused", evidence: "one\ntwo\n", unblock: "correct it" }));
  await ends(w, "refused", 0);
  const [refusal] = w.events.flatMap((e) => e.event === "refused" ? e.refusals : []);
  assert.deepEqual([refusal?.rule, refusal?.evidence, refusal?.unblock], [
    "S12",
    "one; two",
    "for n4, correct it",
  ]);
});

Deno.test("a judged command fetches all facts again after a wait", async () => {
  const heard: string[] = [];
  const w = judgedBy((_, { out }): Judgement => {
    heard.push(out);
    if (out === "first") return { is: "open", next: fetching("second") };
    return heard.length < 4 ? { is: "failed", why: "waiting: not yet" } : { is: "passed" };
  });
  await ends(w, "converged");
  assert.deepEqual(heard, ["first", "second", "first", "second"]);
});

Deno.test("a command that succeeds does not pass without a judgement", async () => {
  const endless: World = judgedBy(() => {
    endless.now += 10_000;
    return { is: "open", next: fetching("more") };
  });
  for (const w of [judgedBy(undefined), judgedBy(() => JSON.parse("{}")), endless]) {
    await w.apply();
    assert.ok(w.told("stepFailed").length > 0);
    assert.equal(w.names, "n1 n2 n3");
  }
});

Deno.test("a judged command fails where no judge reads it, and the runbook asks for a confirmation", async () => {
  const text = renderCommand(sh`true && ${fetching("first")}`, () => "");
  const codeWith = async (variable: string) =>
    (await new Deno.Command("sh", { args: ["-c", `${variable}\n${shellFor(text, "")}${text}`] }).output())
      .code;
  assert.deepEqual([await codeWith(""), await codeWith("quorate_has_judge=yes")], [1, 0]);
  const t = target("n1 n2 n3 n4");
  assert.match(
    planStep(asking, cluster(t, "n1 n2 n3"), fakeService, t).runbook ?? "",
    /read the list[^]*\[ "\$answer" = yes \]$/,
  );
});

Deno.test("a judged step may not declare a change", () => {
  assert.equal(flawOf(asking), undefined);
  assert.match(flawOf({ ...asking, effect: restarts(host("n4")) }) ?? "", /only fetches facts/);
});
