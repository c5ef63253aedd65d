/** The test of a member's files before a planned restart. */
import assert from "node:assert/strict";
import type { ServiceRun } from "../../../src/engine/outside.ts";
import { unfitToRestart } from "../../../src/engine/probes/stored_data.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import type { Service } from "../../../src/playbook/contract/plugin.ts";
import { sh } from "../../../src/playbook/dsl/command.ts";
import { restarts } from "../../../src/playbook/dsl/effect.ts";
import { run, step } from "../../../src/playbook/dsl/step.ts";
import { node } from "../../../src/playbook/dsl/where.ts";
import { cluster, target } from "../core_samples.ts";

const three = target("n1 n2 n3");
const healthy = cluster(three, "n1 n2 n3");
const withoutThird = cluster(three, "n1 n2 n3", { members: { n3: { health: "unhealthy" } } });

/** Each read takes a minute. */
function refusalOf(name: string, seen: Observation, flawOfStoredData: Service["flawOfStoredData"]) {
  let nowMs = 0;
  const reader = () => () => {
    nowMs += 60_000;
    return Promise.resolve(new Uint8Array());
  };
  const outside = { checks: { reader }, clock: { now: () => nowMs } };
  const host = three.nodes.find((one) => one.name === name) ?? assert.fail();
  const restart = step("restart", run(sh`true`), {
    title: "restart",
    idempotent: true,
    on: node(host),
    effect: restarts(host),
  });
  return unfitToRestart(
    { service: { flawOfStoredData }, target: three, outside } as unknown as ServiceRun,
    seen,
    [
      restart,
    ],
  );
}

const hasGap = () => Promise.resolve("its log has a gap");

Deno.test("a flaw of a member's files names its rebuild as the remedy only if the others hold the quorum", async () => {
  assert.equal((await refusalOf("n2", healthy, hasGap))?.remedies?.length, 1);
  const withoutMargin = await refusalOf("n2", withoutThird, hasGap);
  assert.equal(withoutMargin?.remedies, undefined);
  assert.match(withoutMargin?.unblock ?? "", /once the cluster tolerates a failure.*startCheck/);
});

Deno.test("the files of a member that does not serve keep it from no start", async () => {
  assert.equal(await refusalOf("n3", withoutThird, hasGap), undefined);
});

Deno.test("reading that does not end is given up, and permits no restart", async () => {
  const refusal = await refusalOf("n2", healthy, async (_node, _seen, readerOn) => {
    for (let piece = 0; piece < 100; piece++) await readerOn("n2")(sh`true`);
    return undefined;
  });
  assert.match(refusal?.evidence ?? "", /unknown whether.*taken too long/);
});

Deno.test("a plugin that asks for an unknown node does not get the files of another", async () => {
  const refusal = await refusalOf(
    "n2",
    healthy,
    (_node, _seen, readerOn) => readerOn("n9")(sh`true`).then(() => undefined),
  );
  assert.match(refusal?.evidence ?? "", /n9 is not a node/);
});
