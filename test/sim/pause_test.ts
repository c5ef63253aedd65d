/** An operator's pause holds work back on every management node, until an operator ends it. */
import assert from "node:assert/strict";
import { furtherTest } from "../lab/scope.ts";
import type { Mutant } from "./mutants.ts";
import { invariants, playPauses } from "./pause/schedule.ts";
import { HOUR_MS, PauseSite } from "./pause/site.ts";
import { Copy, edited } from "./plant.ts";
import { freshSeeds, sum, upTo } from "./seeds.ts";

const crash = ({ world }: PauseSite, node: string): void => world.end(world.host(node), "exit-code");

Deno.test("a pause needs nobody within its time, needs an operator after it, and lasts until it is ended", async () => {
  const site = await PauseSite.formed();
  await site.pause(site.first, "a restore");
  assert.partialDeepStrictEqual(await site.apply(site.second), { outcome: "steady", urgency: "none" });
  await site.world.pass(HOUR_MS, () => false);
  const overdue = await site.apply(site.second);
  assert.partialDeepStrictEqual(overdue, { outcome: "refused", urgency: "needsOperator" });
  assert.match(overdue.problems, /^\w+ is paused past its end at \S+ \(set by ops: a restore\)$/);

  crash(site, "n2");
  assert.deepEqual((await site.apply(site.first)).changes, []);
  await site.pause(site.second);
  assert.partialDeepStrictEqual(await site.apply(site.first), { outcome: "refused", urgency: "automatic" });
  await site.resume(site.second);
  assert.deepEqual((await site.apply(site.first)).changes, ["repairCrashed n2"]);
});

Deno.test("a lost quorum affects clients, even within the time of a pause", async () => {
  const site = await PauseSite.formed();
  await site.pause(site.first);
  for (const node of site.members) crash(site, node);
  const applied = await site.apply(site.second);
  assert.partialDeepStrictEqual(applied, { outcome: "quorumLost", urgency: "clientsAffected" });
  assert.deepEqual(applied.changes, []);
  assert.match(applied.problems, /^the quorum is lost, and Quorate starts no member, because kv is paused/);
});

Deno.test("a run in progress obeys another management node's pause at its next decision", async () => {
  const site = await PauseSite.formed();
  site.target = { ...site.target, desired: site.target.nodes.slice(0, 5) };
  let pausing: Promise<unknown> | undefined;
  const { changes, isPaused } = await site.apply(site.first, ({ event }) => {
    if (event === "changeStarted") pausing ??= site.pause(site.second);
  });
  await pausing;
  assert.deepEqual({ changes, isPaused }, { changes: ["add n4"], isPaused: true });
});

Deno.test("a pause that is made without any host outlasts the higher serial numbers of the returning hosts", async () => {
  const site = await PauseSite.formed();
  for (const _ of upTo(3)) {
    await site.pause(site.first);
    await site.resume(site.first);
  }
  site.answering();
  assert.deepEqual((await site.pause(site.second)).storedOn, []);
  site.answering(...site.members);
  assert.ok((await site.apply(site.second)).isPaused);
  assert.ok((await site.apply(site.first)).isPaused);
});

const damage = (site: PauseSite, node: string) =>
  site.world.host(node).marks.set("pause", new Map([["quorate", "1"]]));

Deno.test("a damaged record on one node holds no repair back, while a majority can be read", async () => {
  const site = await PauseSite.formed();
  await site.pause(site.first);
  await site.resume(site.first);
  damage(site, "n2");
  site.world.end(site.world.host("n1"), "exit-code");
  assert.partialDeepStrictEqual(await site.apply(site.first), { outcome: "converged", isPaused: false });
});

for (const place of ["n1, n2", "the management node"]) {
  Deno.test(`a damaged record on ${place} is a pause that needs an operator, and no run replaces it`, async () => {
    const site = await PauseSite.formed();
    await site.pause(site.first);
    await site.resume(site.first);
    if (place === "n1, n2") ["n1", "n2"].forEach((node) => damage(site, node));
    else site.first.pauses = "";
    for (const _ of upTo(2)) {
      const { isPaused, urgency, problems } = await site.apply(site.first);
      assert.deepEqual([isPaused, urgency], [true, "needsOperator"]);
      assert.ok(problems.includes(`the record of pauses on ${place} cannot be read`), problems);
    }
    assert.ok((await site.resume(site.first)).wasPaused);
    assert.partialDeepStrictEqual(await site.apply(site.first), { outcome: "steady", isPaused: false });
  });
}

Deno.test("a host that is neither a member nor a spare gets no pause, and its end of a pause does not count", async () => {
  const site = await PauseSite.formed();
  const { world } = site;
  await site.pause(site.first);
  assert.ok(!world.host("n5").marks.has("pause"));
  const paused = site.members.map((node) => [node, world.host(node).marks.get("pause")] as const);
  // The disks are copied, and an operator ends the pause of that copy.
  await site.resume(site.second);
  world.host("n5").marks.set("pause", world.host("n1").marks.get("pause") ?? assert.fail());
  for (const [node, mark] of paused) world.host(node).marks.set("pause", mark ?? assert.fail());
  assert.ok((await site.apply(site.first)).isPaused);
});

Deno.test("a read-only service gets no mark, and --resume does not end the pause of the config", async () => {
  const site = await PauseSite.formed();
  const { target } = site;
  site.target = { ...target, policy: { ...target.policy, readOnly: "a test" } };
  assert.deepEqual((await site.pause(site.first)).storedOn, []);
  assert.ok((await site.apply(site.first)).isPaused);
  assert.ok(site.members.every((node) => !site.world.host(node).marks.has("pause")));
  site.target = { ...target, policy: { ...target.policy, paused: true } };
  await site.resume(site.first);
  assert.ok((await site.apply(site.first)).isPaused);
});

const SEEDS = 25;

Deno.test("on generated schedules, no pause is lost, and none returns after its end", async () => {
  const all = [];
  for (const seed of [...upTo(SEEDS), ...freshSeeds(5)]) {
    const played = await playPauses(seed);
    assert.equal(played.violation, undefined, `seed ${seed}\n${played.trace.join("\n")}`);
    all.push(played);
  }
  assert.ok(
    sum(all, "pausedRuns") >= SEEDS && sum(all, "runsPastOldPause") >= 5,
    "the schedules are too tame",
  );
});

const bug = (name: string, invariant: string, file: string, find: string, plant: string): Mutant => (
  { name, invariant, edits: [{ file: `src/${file}.ts`, find, plant }] }
);

const bugs: readonly Mutant[] = [
  bug(
    "an end gets no new serial number",
    invariants.ended,
    "model/policy/pause",
    "{ id: entry.id, serial }",
    "{ id: entry.id, serial: entry.serial }",
  ),
  bug(
    "the highest serial number wins, whichever pause it has ended",
    invariants.obeyed,
    "model/policy/pause",
    "record.flatMap(({ pause }) => pause ?? [])",
    "record.slice(0, 1).flatMap(({ pause }) => pause ?? [])",
  ),
  bug(
    "a run copies nothing to the nodes",
    invariants.ended,
    "engine/memory/shared_pause",
    "target.policy.readOnly === undefined ?",
    "false ?",
  ),
];

Deno.test("the bugs in the order of pauses can still be planted", () => {
  for (const mutant of bugs) assert.equal(edited(mutant).size, 1);
});

furtherTest("the generated schedules detect each planted bug in the order of pauses", async (test) => {
  using copy = new Copy();
  const hunt = () => copy.deno("run", "-A", "--no-check", "test/sim/pause/schedule.ts", "1", `${SEEDS}`);
  for (const mutant of bugs) {
    await test.step(mutant.name, async () => {
      const { out, err } = await copy.with(mutant, hunt);
      assert.ok(out.endsWith(`: ${mutant.invariant}\n`), out + err);
    });
  }
});
