/** What an examination of a healthy cluster sends after the node check. */
import assert from "node:assert/strict";
import { STATUS_TABLES } from "../../../src/cli/status_results.ts";
import { askOn, type Checks, nodeChecks } from "../../../src/engine/view/node_checks.ts";
import { clock } from "../../../src/manager/compose.ts";
import type { Scope } from "../../../src/manager/examination/evidence.ts";
import { examine } from "../../../src/manager/examination/examine.ts";
import type { Fleet } from "../../../src/model/io/fleet.ts";
import { exited, World } from "../../unit/engine/world.ts";
import { target } from "../../unit/core_samples.ts";
import { fakeService } from "../../unit/fake_service.ts";

const threeMembers = target("n1 n2 n3");

/** The scripts that n1 gets, by wave. A script that is sent after the reply to another one is in a later wave. */
async function wavesOf(scope: Scope): Promise<readonly (readonly string[])[]> {
  const withPorts = { ...fakeService, ports: () => [{ port: 2380, use: "peer" } as const] };
  const { service, target, outside } = new World(threeMembers, "n1 n2 n3", withPorts).run;
  const waves: string[][] = [];
  let replies: Promise<void> | undefined;
  const fleet: Fleet = {
    ...outside.fleet,
    async run(node, script) {
      if (replies === undefined) waves.push([]);
      replies ??= clock.sleep(0).then(() => replies = undefined);
      if (node === "n1") waves.at(-1)?.push(script);
      await replies;
      // Each readiness test passes.
      return exited(0, "", script.match(/quorate-test-ended/g)?.map((word) => `\n${word} 0\n`).join(""));
    },
  };
  const check: Checks["check"] = async (...args) => {
    const facts = await outside.checks.check(...args);
    return { ...facts, unit: { ...facts.unit, mainPid: 7 }, activity: { run: "7@1", workBytes: 0 } };
  };
  const checks = { ...nodeChecks(fleet, clock), check };
  const ask = askOn.bind(undefined, fleet);
  const run = { service, target, outside: { ...outside, fleet, checks, ask }, configPath: "/quorate.yaml" };
  assert.equal((await examine(run, scope)).assessment.availability, "serving");
  return waves;
}

for (
  const [command, scope, probes] of [
    ["status", { depth: "report", shows: STATUS_TABLES }, 5],
    ["audit", { depth: "deep", shows: ["readiness", "hosts"] }, 7],
  ] as const
) {
  Deno.test(`${command} sends all its probes in one wave, and none twice`, async () => {
    const waves = await wavesOf(scope);
    assert.deepEqual(waves.map((scripts) => new Set(scripts).size), [probes]);
    assert.equal(waves.flat().length, probes);
  });
}
