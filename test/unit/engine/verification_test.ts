/** Tests how long a step waits for the result of its command. */
import assert from "node:assert/strict";
import type { Retry, Service } from "../../../mod.ts";
import type { Policy } from "../../../src/model/facts/observation.ts";
import { memoryOf } from "../../../src/state/memory_format.ts";
import { target } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { ends, hosts, World } from "./world.ts";

const usualRetry: Retry = { forMs: 60_000, everyMs: 1_000 };
const duringElection: Retry = { ...usualRetry, unserved: true };

/** A cluster in which each removal causes an election of this length. */
function removalWithElection(
  electionMs: number,
  retry: Retry,
  members = "n1 n2 n3",
  policy: Partial<Policy> = {},
): World {
  const steps: Service["steps"] = (change, context) =>
    fakeService.steps(change, context).map((step) =>
      step.effect.does === "removes" ? { ...step, retry } : step
    );
  const world = new World(target("n1 n2", hosts, policy), members, { ...fakeService, steps });
  let electedAt = 0;
  world.onRun = (command) => {
    if (!command.startsWith("remove")) return;
    world.electing = true;
    electedAt = world.now + electionMs;
  };
  world.onLook = () => {
    if (world.now > electedAt) world.electing = false;
  };
  return world;
}

Deno.test("a step that expects an election confirms its result after that election", async () => {
  const world = removalWithElection(50_000, duringElection);
  await ends(world, "converged");
  assert.match(JSON.stringify(world.told("stepDone")), /"id":"remove"/);
  assert.equal(world.log.filter((line) => line.includes("remove")).length, 1);
});

Deno.test("a step that expects no election does not wait for a long one", async () => {
  const world = removalWithElection(25_000, usualRetry);
  await ends(world, "failed");
  assert.match(JSON.stringify(world.told("stepFailed")), /notVerified/);
});

Deno.test("S9 counts the removals that were confirmed after a long election", async () => {
  const world = removalWithElection(30_000, duringElection, "n1 n2 n3 n4 n5");
  await world.apply();
  assert.equal(world.members.length, 3);
  assert.match(JSON.stringify(world.told("refused")), /"S9"/);
});

Deno.test("an election that does not end is reported as a lost quorum", async () => {
  await ends(removalWithElection(Infinity, duringElection), "quorumLost");
});

Deno.test("a step that expects an election still fails if its command has no effect", async () => {
  const world = removalWithElection(0, duringElection);
  const { members } = world;
  world.onRun = () => void (world.members = members);
  await ends(world, "failed");
  assert.match(JSON.stringify(world.told("stepFailed")), /notVerified/);
});

Deno.test("SIGTERM during a long verification interrupts the change, and fails no step", async () => {
  const world = removalWithElection(50_000, duringElection);
  const { onLook } = world;
  world.onLook = () => {
    onLook();
    if (world.electing) world.stop.abort();
  };
  await world.apply();
  assert.deepEqual(world.told("stepFailed"), []);
  assert.deepEqual(world.memory.attempts, {});
  assert.match(JSON.stringify(world.told("runEnded")), /asked to stop \(not confirmed yet/);
});

/** Of four voters, S9 lets Quorate remove one. The config asks for two removals, and the first is never confirmed. */
function unconfirmedRemoval(): World {
  const policy = { removalWindowMs: 3_600_000 };
  return removalWithElection(25_000, usualRetry, "n1 n2 n3 n4", policy);
}

Deno.test("S9 counts a removal that has taken effect without a confirmation", async () => {
  const world = unconfirmedRemoval();
  await ends(world, "failed");
  assert.deepEqual(memoryOf(JSON.stringify(world.memory)), world.memory);
  world.now += 60_000;
  await world.apply();
  assert.equal(world.members.length, 3);
  assert.match(JSON.stringify(world.told("refused")), /"S9"/);
});

Deno.test("S9 counts the removal of a manager that was killed right after the command", async () => {
  const world = unconfirmedRemoval();
  let stored = world.memory;
  world.onRun = (command) => {
    if (!command.startsWith("remove")) return;
    stored = world.memory;
    throw new Error("killed");
  };
  await world.apply().catch(() => {});
  world.memory = stored;
  world.onRun = () => {};
  await world.apply();
  assert.equal(world.members.length, 3);
  assert.match(JSON.stringify(world.told("refused")), /"S9"/);
});

Deno.test("S9 does not count an unconfirmed removal that had no effect", async () => {
  const world = unconfirmedRemoval();
  const { members } = world;
  world.onRun = () => void (world.members = members);
  await ends(world, "failed");
  world.onRun = () => {};
  world.now += 600_000;
  await world.apply();
  assert.equal(world.members.length, 3);
});
