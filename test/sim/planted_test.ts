/**
 * Checks that the simulator finds planted bugs, because a simulator that finds nothing proves nothing. `deno
 * task mutants` switches off every rule. This file has the bugs that the first seeds catch.
 */
import assert from "node:assert/strict";
import { cephMutants, type Mutant, playbookMutants, staticMutants, zookeeperMutants } from "./mutants.ts";
import { readDetections } from "./detections.ts";
import type { Hunted } from "./hunt.ts";
import { lastingMutants } from "./lasting_mutants.ts";
import { Copy, edited } from "./plant.ts";
import { ruleMutants } from "./rule_mutants.ts";
import { furtherTest } from "../lab/scope.ts";
import { failoverMutants } from "./failover/mutants.ts";
import { bystanderMutants } from "./bystander/mutants.ts";
import { blindMutants } from "./blind/mutants.ts";

const detections = readDetections();
const copy = new Copy();
globalThis.addEventListener("unload", () => copy[Symbol.dispose]());

/** Plays the recorded seed first, and the others only if it no longer catches the bug. */
const hunt = (mutant: Mutant, seeds: number): Promise<Hunted> =>
  copy.with(mutant, async () => {
    const known = seedOf(mutant.name);
    const first = known === undefined || known > seeds ? undefined : await copy.hunt(mutant, 1, known);
    return first?.seed === undefined ? await copy.hunt(mutant, seeds) : first;
  });

/**
 * Each bug costs a start of Deno, and a rare bug costs hundreds of seeds once a change has shifted its seed.
 * So the default run tests only a third of the bugs that one of the first seeds has caught.
 */
const testOf = (at: number, seed = Infinity) => at % 3 === 0 && seed <= 20 ? Deno.test : furtherTest;
const seedOf = (name: string): number | undefined => {
  const recorded = detections[name];
  return recorded?.by === "simulator" ? recorded.seed : undefined;
};

const SEEDS = 800;
const bugs = [
  ...playbookMutants,
  ...zookeeperMutants,
  ...staticMutants,
  ...lastingMutants,
  ...blindMutants.filter(({ tests }) => tests === undefined),
  ...bystanderMutants,
  ...failoverMutants,
];

Deno.test("every planted bug still applies to the source", () => {
  for (const mutant of [...bugs, ...cephMutants, ...ruleMutants]) {
    assert.ok(edited(mutant).size > 0, mutant.name);
  }
});

for (const [at, mutant] of bugs.entries()) {
  testOf(at, seedOf(mutant.name))(`found within ${SEEDS} seeds: ${mutant.name}`, async () => {
    const found = await hunt(mutant, SEEDS);
    assert.ok(found.seed !== undefined, "no invariant was violated");
  });
}

for (const [at, { seed, ...bug }] of cephMutants.entries()) {
  testOf(at, seed)(`found: ${bug.name}`, async () => {
    const mutant = { ...bug, service: "ceph-mon" } as const;
    await copy.with(mutant, async () => {
      const found = (await copy.hunt(mutant, 1, seed)).seed ?? (await copy.hunt(mutant, 400)).seed;
      assert.ok(found !== undefined, "no invariant was violated");
    });
  });
}

const FEW = 200;
/** This bug is rarely triggered, because Quorate waits for a running member before it removes that member. */
const SELDOM = "data is set aside before its process is stopped";
/** For these bugs, the test also checks which invariant catches them. */
const quick: Readonly<Record<string, RegExp>> = {
  "what is not found where it was is taken for wiped": /gone for good/,
  "the cluster does not come to rest between two changes": /comes to rest/,
  "a member joins as a voter": /voter that never started/,
  "a node is registered before it is made ready": /made ready/,
  "data is deleted instead of set aside": /never deleted/,
  "a playbook may set data aside without checking whose it is, even that of a current member":
    /current member/,
  [SELDOM]: /nothing runs on data/,
  "who was removed is not put away": /come back/,
  "the members are changed without a snapshot": /snapshot/,
  "the snapshot is postponed although a member with data is removed": /only after a snapshot/,
  "a postponed snapshot is never taken": /postponed snapshot/,
  "no lock is needed on a majority of the nodes": /one manager/,
  "a paused service is changed": /paused/,
  "facts from before the previous step are accepted": /after the previous step/,
};
for (const [at, [name, invariant]] of Object.entries(quick).entries()) {
  const seeds = name === SELDOM ? 1000 : FEW;
  testOf(at, seedOf(name))(`noticed within ${seeds} seeds: ${name}`, async () => {
    const mutant = ruleMutants.find((m) => m.name === name);
    assert.ok(mutant !== undefined, "there is such a mutant");
    assert.match((await hunt(mutant, seeds)).invariant ?? "nothing", invariant);
  });
}
