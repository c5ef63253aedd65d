/**
 * `plan` shows every start and restart that `apply` then makes. For a wider search, name a range of seeds:
 * `deno test -A --no-check test/sim/planned_starts_test.ts -- 1 5000`.
 */
import assert from "node:assert/strict";
import { planAndRenew } from "./certs_schedule.ts";
import { isRangeNamed, seedsOf } from "./generated_configs.ts";
import { planAndApply, startsIn } from "./planned_starts.ts";

Deno.test("after an edit of the config, each member is started as often as the plan says", async () => {
  const inRounds = new Set<string>();
  for (const seed of seedsOf(60)) {
    const { plan, started, story } = await planAndApply(seed);
    // Only a stopped cluster keeps a plan from knowing what follows.
    if (plan.isPartial) assert.equal(plan.changes[0]?.change.case, "restart", `seed ${seed}\n${story}`);
    else assert.deepEqual(startsIn(plan), started, `seed ${seed}\n${story}`);
    const restarts = plan.changes.filter(({ change }) => change.case === "repairConfig" && !change.latchOnly);
    if (restarts.length >= 2 * plan.seen.members.length) inRounds.add(plan.plugin);
  }
  if (!isRangeNamed) assert.ok(inRounds.has("etcd") && inRounds.has("zookeeper"));
});

Deno.test("a plan knows that a stopped member starts with the TLS settings of an interrupted run", async () => {
  const { plan, started, story } = await planAndApply(1676);
  assert.match(
    story,
    /a first run is stopped.*\nn2 is stopped\nplanned: repairCrashed n2, repairConfig n1, add/,
  );
  assert.deepEqual(startsIn(plan), started, story);
});

Deno.test("a plan shows the restarts that new certificates need", async () => {
  let restarts = 0;
  for (const seed of seedsOf(16)) {
    const { plan, started, trace } = await planAndRenew(seed);
    if (plan.isPartial && plan.seen.state === "lost") continue;
    const listed = (plan.certificates ?? []).flatMap((line) =>
      /^restart the service on (\w+)/.exec(line)?.[1] ?? []
    );
    const planned = [...startsIn(plan), ...listed].sort();
    // A member that has crashed for lack of its files may be started by its supervisor first.
    const isExact = plan.refusals.length === 0 && plan.case !== "repairCrashed";
    assert.deepEqual(
      isExact ? planned : planned.filter((node) => started.includes(node)),
      started,
      `seed ${seed}\n${trace.slice(-40).join("\n")}`,
    );
    restarts += startsIn(plan).length;
  }
  if (!isRangeNamed) assert.ok(restarts > 0);
});

Deno.test("a plan lists one restart for a member that keeps failing with expired certificates", async () => {
  const { plan, started } = await planAndRenew(931760001);
  assert.ok(plan.certificates?.includes("restart the service on n5: it runs with expired certificates"));
  assert.deepEqual(startsIn(plan), []);
  assert.deepEqual(started, ["n1", "n2", "n3", "n4", "n5"]);
});
