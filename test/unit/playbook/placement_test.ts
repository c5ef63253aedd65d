/**
 * If a service's units and directories are named after their nodes, the checks, locks and steps use those
 * names.
 */
import assert from "node:assert/strict";
import { nodeLocks } from "../../../src/engine/locks/node_locks.ts";
import { script } from "../../../src/engine/steps/command_text.ts";
import type { SessionReply } from "../../../src/model/io/fleet.ts";
import { checkScript } from "../../../src/node/check.ts";
import type { Service } from "../../../src/playbook/contract/plugin.ts";
import { target } from "../core_samples.ts";
import { World } from "../engine/world.ts";

const t = target("n1 n2");
const { run } = new World(t, "n1 n2");
const service: Service = {
  ...run.service,
  placeOn: ({ name }) => ({ unit: `kept@${name}.service`, dataDir: `/data/${name}`, logDir: `/log/${name}` }),
};

Deno.test("each node is asked about its own unit and directories", () => {
  const [, n2] = t.nodes;
  assert.ok(n2);
  const asked = checkScript([service], n2);
  assert.match(asked, /unit=kept@n2\.service .*dir=\/data\/n2\n/);
  assert.match(asked, /^quorate_log_dir=\/log\/n2$/m);
  assert.match(script("quorate_stage", { ...run, service }, "n1"), /^quorate_log_dir=\/log\/n1$/m);
});

Deno.test("a lock is named after the unit that its node has", async () => {
  const taken: string[] = [];
  const lock = (node: string, path: string): Promise<SessionReply> => {
    taken.push(`${node} ${path}`);
    return Promise.resolve({ kind: "busy", holder: "another" });
  };
  const { outside } = run;
  const locks = nodeLocks({ ...run, service, outside: { ...outside, fleet: { ...outside.fleet, lock } } });
  for (const node of ["n1", "n2"]) await locks.on(node);
  assert.deepEqual(taken, [
    "n1 /run/quorate/kept@n1.service.lock",
    "n2 /run/quorate/kept@n2.service.lock",
  ]);
});
