/** The checks that run in parallel with a repair must finish before the steps that they protect. */
import assert from "node:assert/strict";
import { applyService } from "../../src/engine/apply.ts";
import type { PathQuery, PathResult } from "../../src/engine/probes/port_probe.ts";
import type { Happening } from "../../src/model/runs/event.ts";
import { diverge, setFirewall } from "../../src/sim/faults/lasting_faults.ts";
import { wipe } from "../../src/sim/faults/random_faults.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import { World } from "../../src/sim/world.ts";
import { finished, newRun } from "./runs.ts";
import { etcdOnFive } from "./subject.ts";

interface Conditions {
  /** A firewall on n3 rejects connections, which shows only while something listens there. */
  readonly rejects?: true;
  /** The tests find the ports of n3 closed until this step is done. */
  readonly closedUntil?: string;
  /** The duration of a test against the learner. */
  readonly portTestMs?: number;
  /** The run is asked to stop after this step. */
  readonly stopAfter?: string;
}

/**
 * A cluster whose n3 is wiped. `apply` returns the steps, checks and refusal rules of its run, in the order
 * in which they ended.
 */
async function withWipedMember({ size = 3, isDiverged = false } = {}) {
  const random = new Random(1);
  const { service, model, target: all } = etcdOnFive();
  const target = { ...all, desired: all.nodes.slice(0, size) };
  const world = new World(random.fork(), all.nodes, model, model.versions[0] ?? "", service.dataDir);
  const manager = new SimulatedManager("manager");

  async function apply(
    { rejects, closedUntil, portTestMs = 0, stopAfter }: Conditions = {},
  ): Promise<string> {
    const run = newRun(world, manager, random.fork(), target);
    const outside = run.outside();
    const stop = new AbortController();
    const ended: string[] = [];
    const fingerprints: typeof outside.checks.fingerprints = async (...question) => {
      await world.time.sleep(3_000);
      return await outside.checks.fingerprints(...question).finally(() => ended.push("hash"));
    };
    const paths = async (_: unknown, query: PathQuery): Promise<PathResult> => {
      const isRunning = Boolean(world.host("n3").process);
      const listens = isRunning ? closedUntil === undefined || ended.includes(closedUntil) : query.listen;
      const result = await outside.checks.paths(service, query);
      const inbound = query.paths.filter(({ to }) => to === "n3");
      if (!listens) return { ...result, closed: inbound };
      await world.time.sleep(portTestMs);
      ended.push("ports");
      return rejects ? { ...result, blocked: inbound.map((path) => ({ ...path, why: "refused" })) } : result;
    };
    const emit = (happening: Happening): void => {
      run.follow(happening);
      if (happening.event === "refused") ended.push(...happening.refusals.map(({ rule }) => rule));
      if (happening.event === "stepDone") ended.push(happening.step.id);
      if (stopAfter !== undefined && ended.includes(stopAfter)) stop.abort();
    };
    const checks = { ...outside.checks, fingerprints, paths };
    await finished(
      world,
      applyService({ service, target, outside: { ...outside, checks } }, emit, stop.signal),
    );
    return ended.join(" ");
  }

  world.cluster.form(target.desired);
  await world.settle(20_000);
  await apply();
  world.write();
  if (isDiverged) assert.ok(diverge(world, world.host("n2"), false));
  await world.settle(20_000);
  wipe(world, world.host("n3"));
  await world.settle(60_000);
  return { world, apply };
}

Deno.test("the preflight runs beside the comparison, and the copy beside the test of the ports", async () => {
  const { world, apply } = await withWipedMember();
  assert.match(
    await apply({ portTestMs: 60_000 }),
    /^try:n3 hash hash fence:n3 .* wait-in-sync:n3 .*ports promote:n3/,
  );
  assert.equal(world.violation, undefined);
});

Deno.test("only the preflight runs while the other members hold different data", async () => {
  const { apply } = await withWipedMember({ isDiverged: true });
  assert.match(await apply(), /^try:n3( hash)+ S27/);
});

Deno.test("a wiped member is not removed behind a firewall that drops packets", async () => {
  const { world, apply } = await withWipedMember();
  setFirewall(world, world.host("n3"), true);
  assert.match(await apply(), /^try:n3( hash)+ S28/);
});

for (const conditions of [{ portTestMs: 60_000 }, { closedUntil: "wait-in-sync:n3" }]) {
  Deno.test(`a learner behind a rejecting firewall gets no vote: ${JSON.stringify(conditions)}`, async () => {
    const { apply } = await withWipedMember();
    const ended = await apply({ rejects: true, ...conditions });
    assert.match(ended, /start-existing:n3 .*S28/);
    assert.doesNotMatch(ended, /promote/);
  });
}

Deno.test("a resumed join tests the learner's ports again", async () => {
  const { apply } = await withWipedMember();
  assert.doesNotMatch(await apply({ stopAfter: "start-existing:n3" }), /promote/);
  const ended = await apply({ rejects: true, closedUntil: "wait-in-sync:n3" });
  assert.match(ended, /S28/);
  assert.doesNotMatch(ended, /promote/);
});

Deno.test("all checks come first while another node waits to join", async () => {
  const { world, apply } = await withWipedMember({ size: 5 });
  wipe(world, world.host("n4"));
  await world.settle(60_000);
  const ended = await apply({ rejects: true });
  assert.match(ended, /remove:n4/);
  assert.doesNotMatch(ended, /remove:n3/);
});
