/** What a new beginning needs is tried before anything is fenced, and what happened meanwhile counts. */
import assert from "node:assert/strict";
import { effect, fenced, node, nothing, run, type Service, sh, step } from "../../../mod.ts";
import { recoverBy, runRecovery } from "../../../src/engine/recover_and_restore.ts";
import type { ServiceRun } from "../../../src/engine/outside.ts";
import { judgeRecovery } from "../../../src/rules/recovery/s19_recover_newest_disk.ts";
import { target } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { World } from "./world.ts";

const service: Service = {
  ...fakeService,
  steps: (change, context) => {
    if (change.case !== "recover") return fakeService.steps(change, context);
    const { node: n, others, former } = change;
    return [
      step("rehearse", run(sh`rehearse`), { on: node(n), effect: nothing, idempotent: true }),
      ...[...others, n].map((one) =>
        step(`fence:${one.name}`, run(sh`fence ${one.name}`), {
          on: node(one),
          effect: effect("fences", one),
          unless: fenced(one),
        })
      ),
      step("succeed", run(sh`succeed`), {
        on: node(n),
        effect: { does: "succeeds", node: n.name, former },
        idempotent: true,
      }),
    ];
  },
};

/** Three of five hosts are gone; `meanwhile` happens while the data of n1 is tried. */
async function begins(meanwhile: (world: World, logs: Map<string, bigint>) => void, trouble?: string) {
  const all = target("n1 n2 n3 n4 n5", "n1 n2 n3 n4 n5", { deadAfterMs: 5_000 });
  const world = new World(all, "n1 n2 n3 n4 n5", service);
  const gone = ["n3", "n4", "n5"];
  for (const name of gone) {
    world.kill(name);
    world.silent.add(name);
  }
  const logs = new Map([["n1", 9n], ["n2", 8n]]);
  world.onRun = (command) => {
    if (command === "rehearse") meanwhile(world, logs);
  };
  if (trouble !== undefined) {
    world.luck = (command) => command === "rehearse" ? { says: trouble } : undefined;
  }
  const { run } = world;
  const survey: ServiceRun["outside"]["checks"]["survey"] = (_, { name }) =>
    Promise.resolve({ log: { term: 2n, index: logs.get(name) ?? 0n }, answering: [] });
  const { outcome } = await runRecovery(
    { ...run, outside: { ...run.outside, checks: { ...run.outside.checks, survey } } },
    {
      judge: (seen, surveyed) => judgeRecovery(all, seen, surveyed, { gone }),
      change: (b, token) => {
        if (b.kind === "snapshot") throw new TypeError("no snapshot here");
        return recoverBy(b, token);
      },
      watching: () => {},
      confirm: () => Promise.resolve(true),
    },
    (h) => world.events.push(h),
    world.stop.signal,
  );
  return { world, outcome, deeds: world.log.filter((line) => !line.endsWith(": true")).slice(0, 4) };
}

Deno.test("what has to work is tried first, then all are fenced", async () => {
  const { deeds } = await begins(() => {});
  assert.deepEqual(deeds, ["n1: rehearse", "n2: fence n2", "n1: fence n1", "n1: succeed"]);
});

Deno.test("where it does not work, nothing is fenced", async () => {
  const { outcome, deeds } = await begins(() => {}, "etcd cannot replay its log");
  assert.deepEqual([outcome, deeds], ["failed", ["n1: rehearse"]]);
});

Deno.test("a quorum that served meanwhile, and still does or is gone again, ends it before anything is fenced", async () => {
  const serves = await begins((world) => {
    for (const name of ["n3", "n4", "n5"]) {
      world.silent.delete(name);
      world.running.add(name);
    }
  });
  const served = await begins((_, logs) => logs.set("n2", 12n));
  const served2 = await begins((_, logs) => logs.set("n1", 12n));
  for (const { outcome, deeds, world } of [serves, served, served2]) {
    assert.deepEqual([outcome, deeds, world.refusedBy()], ["refused", ["n1: rehearse"], ["S19"]]);
  }
});
