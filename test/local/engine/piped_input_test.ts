/** Data that a step fetches from another node is passed to the step's command, and appears nowhere else. */
import assert from "node:assert/strict";
import { shown, sourceOf, withInput } from "../../../src/engine/steps/piped_input.ts";
import type { ServiceRun } from "../../../src/engine/outside.ts";
import type { Reply } from "../../../src/model/io/fleet.ts";
import { node } from "../../../src/playbook/dsl/where.ts";
import { run as acts } from "../../../src/playbook/dsl/step.ts";
import { sh } from "../../../src/playbook/dsl/command.ts";
import { effect, step } from "../../../mod.ts";
import { cluster, host, target } from "../../unit/core_samples.ts";
import { fakeService } from "../../unit/fake_service.ts";
import { ends, exited, hosts, World } from "../../unit/engine/world.ts";

const t = target("n1 n2 n3");
const { run } = new World(t, "n1 n2 n3");
const secret = "a 'key' $HOME `id`\nof two lines\n";

function answering(reply: Reply): ServiceRun {
  const { outside } = run;
  return { ...run, outside: { ...outside, fleet: { ...outside.fleet, run: () => Promise.resolve(reply) } } };
}
const source = { on: "n2", text: "print-key" };

Deno.test("the output of another node's command is the standard input of a step's own, byte for byte", async () => {
  const body = await withInput("cat; exit 3", source, answering(exited(0, secret)), 1_000);
  assert.ok(typeof body === "string");
  assert.ok(!body.includes("key"), "it is not readable in the script");
  const { code, stdout } = await new Deno.Command("sh", { args: ["-c", body] }).output();
  assert.deepEqual([code, new TextDecoder().decode(stdout)], [3, secret]);
});

Deno.test("a failed input command shows only its standard error", async () => {
  const said = await withInput("cat", source, answering(exited(1, secret, "no such key")), 1_000);
  assert.ok(typeof said !== "string" && said.kind === "exited");
  assert.deepEqual([said.code, said.stdout.length, new TextDecoder().decode(said.stderr)], [
    1,
    0,
    "no such key",
  ]);
  assert.deepEqual(said.of, source, "the failure names that command, and its node");
});

Deno.test("an input command that times out shows no output", async () => {
  const bytes = new TextEncoder();
  const late: Reply = { kind: "timedOut", stdout: bytes.encode(secret), stderr: bytes.encode("") };
  const said = await withInput("cat", source, answering(late), 1_000);
  assert.ok(typeof said !== "string" && said.kind === "timedOut");
  assert.deepEqual([said.stdout.length, said.of], [0, source]);
});

Deno.test("events name the command that gives the input, and its node", () => {
  const action = acts(sh`take`, { of: sh`print-key ${"a b"}`, on: node({ name: "n2" }) });
  const found = sourceOf(action, cluster(t, "n1 n2 n3"), run);
  assert.ok(found !== undefined);
  assert.equal(shown("take", found), "take # standard input: what `print-key 'a b'` prints on n2");
  assert.equal(sourceOf(acts(sh`take`), cluster(t, "n1 n2 n3"), run), "none");
});

Deno.test("S16: slow input does not extend the time in which an irreversible command may start", async () => {
  const fences = step("fence", acts(sh`take`, { of: sh`give`, on: node(host("n1")) }), {
    on: node(host("n5")),
    effect: effect("fences", host("n5")),
    idempotent: true,
  });
  const w = new World(target("n1 n2 n3 n4", hosts), "n1 n2 n3", {
    ...fakeService,
    steps: (change, context) => [fences, ...fakeService.steps(change, context)],
  });
  let judged = 0;
  w.onRun = (command) => {
    if (command !== "give") return;
    judged = w.now;
    w.now += 7_000;
  };
  await ends(w, "converged");
  const latest = [...w.latest].flatMap(([command, at]) => command.includes("take") ? [at] : []);
  assert.deepEqual(latest, [judged + 10_000]);
});
