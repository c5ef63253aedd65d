/** Which scripts of a run are written to the system log of their node, and with which text. */
import assert from "node:assert/strict";
import type { ServiceRun } from "../../../src/engine/outside.ts";
import { logEntryOf } from "../../../src/engine/steps/log_entry.ts";
import type { Fleet } from "../../../src/model/io/fleet.ts";
import { type World, world } from "./world.ts";

/** Applies the world, and returns the lines that its nodes would write. */
async function linesOf(cluster: World): Promise<readonly string[]> {
  const lines: string[] = [];
  const { fleet } = cluster.run.outside;
  const lock: Fleet["lock"] = async (node, path) => {
    const taken = await fleet.lock(node, path);
    if (taken.kind !== "held") return taken;
    const { run } = taken.session;
    taken.session.run = async (script, options) => {
      const { log } = options;
      const step = log?.text.split("step=")[1];
      if (log !== undefined && !log.isContinued) lines.push(`${step} started`);
      const reply = await run(script, options);
      const hasResult = log !== undefined && reply.kind === "exited" && reply.code !== log.unfinishedCode;
      if (hasResult) lines.push(`${step} ${reply.code}`);
      return reply;
    };
    return taken;
  };
  await cluster.apply(cluster.runWith({ fleet: { lock } }));
  return lines;
}

const about = (lines: readonly string[], step: string): readonly string[] =>
  lines.filter((line) => line.startsWith(step));

Deno.test("a steady run logs nothing", async () => assert.deepEqual(await linesOf(world("n1 n2 n3")), []));

Deno.test("each command of a change is logged before and after it", async () => {
  const cluster = world("n1 n2 n3 n4");
  const lines = await linesOf(cluster);
  const sent = cluster.events.flatMap((event) =>
    event.event === "stepStarted" && event.command !== undefined ? [event.step.id] : []
  );
  assert.ok(sent.length >= 4);
  assert.deepEqual(lines.toSorted(), sent.flatMap((id) => [`${id} started`, `${id} 0`]).sort());
});

Deno.test("a slow start has two lines, however often it is polled", async () => {
  const cluster = world("n1 n2 n3 n4");
  cluster.luck = (command, times) => command === "start n4" && times < 9 ? { says: "", code: 75 } : undefined;
  assert.deepEqual(about(await linesOf(cluster), "start:n4"), ["start:n4 started", "start:n4 0"]);
});

Deno.test("a repeated command is logged again only when its result differs", async () => {
  const cluster = world("n1 n2 n3 n4");
  cluster.luck = (command, times) => command === "register n4" && times < 9 ? { says: "not yet" } : undefined;
  assert.deepEqual(about(await linesOf(cluster), "register:n4"), [
    "register:n4 started",
    "register:n4 1",
    "register:n4 0",
  ]);
});

Deno.test("the undo of a failed change is logged", async () => {
  const cluster = world("n1 n2 n3 n4");
  cluster.luck = (command) => command === "start n4" ? { says: "no such unit" } : undefined;
  assert.deepEqual((await linesOf(cluster)).slice(-3), [
    "start:n4 1",
    "undo:register:n4 started",
    "undo:register:n4 0",
  ]);
});

function textOf(step: string, change?: string): string {
  const { run } = world("n1 n2 n3");
  const describeRun = () => ({ id: "7f3c", user: "sre@mgmt", change });
  const named: ServiceRun = { ...run, outside: { ...run.outside, describeRun } };
  return logEntryOf(named, step).text.replace(`service=${run.service.name}`, "service=db");
}

Deno.test("an entry names the run, its user, the service, the change and the step", () => {
  assert.equal(textOf("start:n4", "add n4"), 'run=7f3c by=sre@mgmt service=db change="add n4" step=start:n4');
  assert.equal(textOf("enable:n4"), "run=7f3c by=sre@mgmt service=db step=enable:n4");
});

Deno.test("a name cannot add a field or a line, fill the line, or show a login", () => {
  const shown = (step: string): string | undefined => textOf(step).split("step=")[1];
  assert.equal(shown('a" by=root\nb\x1b[2J\u2028'), '"a\\" by=root?b?[2J?"');
  assert.equal(shown("x".repeat(5_000)), "x".repeat(100));
  assert.equal(shown("notify:https://ops:hunter2@chat.example.org"), '"(secret)"');
});
