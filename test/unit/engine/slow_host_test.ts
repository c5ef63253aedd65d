/** What happens before a silent host has timed out. */
import assert from "node:assert/strict";
import { firstAnswer } from "../../../src/cli/first_answers.ts";
import { viewOf } from "../../../src/engine/view/view.ts";
import { memberOn } from "../../../src/model/facts/observation.ts";
import type { Tri } from "../../../src/model/facts/tri.ts";
import { ink } from "../../../src/report/lines.ts";
import { target } from "../core_samples.ts";
import { hosts, World } from "./world.ts";

/**
 * The check of n3 hangs until the test calls `timeOut`. `peers` is whether the other members can reach n3.
 */
function slowN3(peers: Tri | Promise<Tri>, replaceAfterMs = 1_000) {
  const t = target("n1 n2 n3", hosts, { replaceAfterMs });
  const w = new World({ ...t, spares: t.nodes.filter(({ name }) => name === "n4") }, "n1 n2 n3");
  const timeout = Promise.withResolvers<void>();
  const id = w.idOf("n3");
  w.kill("n3");
  w.silent.add("n3");
  const run = w.runWith({
    checks: {
      check: (_, node) => node.name === "n3" ? timeout.promise.then(() => w.check(node)) : w.check(node),
      late: () => new Promise((resolve) => setImmediate(resolve)),
      peers: async () => ({ [id]: await peers }),
    },
  });
  return { w, run, timeOut: timeout.resolve };
}

async function turns(): Promise<void> {
  for (let turn = 0; turn < 200; turn++) await new Promise((resolve) => setImmediate(resolve));
}

Deno.test("the first answer shows the quorum, and calls the silent host neither healthy nor dead", async () => {
  const { run, timeOut } = slowN3("no");
  const lines: string[] = [];
  const complete = viewOf({
    ...run,
    outside: {
      ...run.outside,
      onSlowHosts: (seen, slow) => lines.push(ink([firstAnswer(seen, slow)], false)),
    },
  }).observe();
  await turns();
  assert.match(lines.join(), /^\w+: quorum held; healthy: n1 \(leader\), n2; still checking: n3\n$/);
  timeOut();
  assert.equal((await complete).nodes.n3?.reached, false);
});

Deno.test("a spare replaces a member that the others call dead, while its host's timeout still runs", async () => {
  const { w, run, timeOut } = slowN3("no");
  const applied = w.apply(run);
  await turns();
  assert.equal(w.names, "n1 n2 n4");
  timeOut();
  await applied;
});

Deno.test("no spare is used before policy.replaceAfter, or unless the peers confirm the failure", async () => {
  for (const [peers, replaceAfterMs] of [["no", 600_000], ["unknown", 1_000], ["yes", 1_000]] as const) {
    const { w, run, timeOut } = slowN3(peers, replaceAfterMs);
    const applied = w.apply(run);
    await turns();
    timeOut();
    await applied;
    assert.equal(w.names, "n1 n2 n3", `${peers} ${replaceAfterMs}`);
  }
});

for (const isReachable of [true, false]) {
  const result = isReachable
    ? "does not wait for the peers of a late host that shows a stopped member"
    : "waits for the peers of a late host that turns out to be unreachable";
  Deno.test(`observe() ${result}`, async () => {
    const peersAnswer = Promise.withResolvers<Tri>();
    const { w: world, run, timeOut } = slowN3(peersAnswer.promise);
    if (isReachable) world.silent.delete("n3");
    let hasEnded = false;
    const observed = viewOf(run).observe().finally(() => hasEnded = true);
    await turns();
    timeOut();
    await turns();
    assert.equal(hasEnded, isReachable);
    peersAnswer.resolve("no");
    assert.equal(memberOn(await observed, "n3")?.health, "unhealthy");
  });
}
