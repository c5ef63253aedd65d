import assert from "node:assert/strict";
import { installing, withoutFolder } from "../../../src/cli/commands/schedule.ts";
import { parseConfig } from "../../../src/config/read.ts";
import { plugins } from "../../../src/manager/registry.ts";
import { emptyFolder, unreachable } from "./run.ts";

emptyFolder.test("a folder for metrics that does not exist is named", async ({ dir }) => {
  const text = `${unreachable}metrics: { textfile: /metrics/quorate.prom }\n`;
  const { config } = parseConfig(text, "q.yaml", plugins);
  assert.ok(config !== undefined);
  assert.deepEqual(withoutFolder({ root: dir }, [config]), [
    "no metrics are written: there is no folder /metrics",
  ]);
  await Deno.mkdir(`${dir}/metrics`);
  assert.deepEqual(withoutFolder({ root: dir }, [config]), []);
});

Deno.test("show has the command that installs the same timer again", () =>
  assert.equal(
    installing({ config: "/etc/it's.yaml", state: "/srv/state", everyMs: 300_000 }, "cron"),
    "quorate schedule install --with cron --every 300s -c '/etc/it'\\''s.yaml' --state /srv/state",
  ));
