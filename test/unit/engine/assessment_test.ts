/** The read-only check, the end of a run and its alert all report the same state. */
import assert from "node:assert/strict";
import { messageOf } from "../../../src/alerts/message.ts";
import { add, type RunSummary } from "../../../src/alerts/run_summary.ts";
import { runLoop } from "../../../src/engine/apply.ts";
import { begin } from "../../../src/engine/locks/run_lock.ts";
import { checkReadOnly } from "../../../src/engine/decision/read_only_check.ts";
import { sectionsOf } from "../../../src/report/first_screen.ts";
import { target } from "../core_samples.ts";
import { ends, World } from "./world.ts";
import { assessVerdict } from "../../../src/classify/assessment/assess.ts";

/** n4 and n5 are to join, and no host can resolve the addresses of the `unresolvable` ones. */
function worldWith(...unresolvable: readonly string[]): World {
  const configured = target("n1 n2 n3 n4 n5");
  const nodes = configured.desired.map((node) =>
    unresolvable.includes(node.name) ? { ...node, address: `db-${node.name}` } : node
  );
  const world = new World({ ...configured, nodes, desired: nodes }, "n1 n2 n3");
  world.luck = (command) => command.startsWith("getent") ? { says: "", code: 2 } : undefined;
  return world;
}

function summaryOf({ events }: World): RunSummary {
  let summary: RunSummary | undefined;
  for (const event of events) {
    summary = add(summary, { time: "2030-01-01T00:00:00Z", run: "1", service: "kv", ...event });
  }
  assert.ok(summary);
  return summary;
}

Deno.test("the read-only check refuses each change that fails an inspection of apply", async () => {
  const world = worldWith("n4", "n5");
  const { input, verdict } = await checkReadOnly(world.run);
  const assessment = assessVerdict(input, verdict);
  await ends(world, "refused", 0);
  const { refusals, assessed } = summaryOf(world);
  assert.deepEqual(assessment.verdict, { kind: "refused", refusals });
  assert.deepEqual(assessment.problems, assessed?.assessment.problems);
  assert.deepEqual(assessment.ways, assessed?.assessment.ways);
});

Deno.test("after a failed inspection, the read-only check names the change that apply makes instead", async () => {
  const world = worldWith("n4");
  const { verdict } = await checkReadOnly(world.run);
  assert.ok(verdict.kind === "change" && verdict.change.case === "add");
  assert.equal(verdict.change.node.name, "n5");
  await ends(world, "unfinished");
  assert.equal(world.names, "n1 n2 n3 n5");
});

Deno.test("the assessment of a run is not part of its JSON", async () => {
  const world = worldWith("n4", "n5");
  await ends(world, "refused", 0);
  assert.ok(summaryOf(world).assessed);
  const stored = JSON.parse(JSON.stringify(world.events.at(-1)));
  assert.deepEqual(Object.keys(stored), ["event", "outcome", "changed", "ms", "why"]);
});

Deno.test("an alert's details have the first problem and the next action of the first screen, and the further problems", async () => {
  const world = worldWith("n4", "n5");
  await ends(world, "refused", 0);
  const summary = summaryOf(world);
  assert.ok(summary.assessed);
  const { details: text = "" } = messageOf("refusal", summary, { host: "mg", fingerprint: "1" });
  const sections = sectionsOf(summary.assessed);
  for (const label of ["Problem", "Next"]) {
    const paragraph = sections.find((section) => section.label === label)?.paragraphs[0];
    assert.ok(text.includes(`${label}: ${paragraph}`), text);
  }
  assert.match(text, /db-n4.*Problem: .*db-n5/);
});

Deno.test("in a lost quorum, the next action removes what has blocked the renewal of certificates", async () => {
  const world = new World(target("n1 n2 n3"), "n1 n2 n3");
  for (const node of ["n2", "n3"]) {
    world.kill(node);
    world.data.delete(node);
  }
  const emit = (event: World["events"][number]) => void world.events.push(event);
  await begin(world.run, emit, (held) =>
    runLoop(world.run, held, emit, new AbortController().signal, {
      isDue: () => false,
      carryOut: () => assert.fail(),
      refusals: [{ rule: "node", evidence: "the CA has no key", unblock: "restore the key of the CA" }],
    }));
  const { text } = messageOf("quorumLost", summaryOf(world), { host: "mg", fingerprint: "1" });
  assert.match(text, /Next: Restore the key of the CA/);
});
