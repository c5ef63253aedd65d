import assert from "node:assert/strict";
import { installing, settingsOf, withoutFolder, wouldEndRunsOf } from "../../../src/cli/commands/schedule.ts";
import { parseConfig } from "../../../src/config/read.ts";
import { configFormat } from "../../../src/manager/registry.ts";
import { createFolders } from "../../../src/features/schedule/missing_folders.ts";
import { aroundNobody, cliOf, piped } from "../../unit/cli/around.ts";
import { emptyFolder, unreachable } from "./run.ts";

emptyFolder.test("a folder for metrics that does not exist is named", async ({ dir }) => {
  const text = `${unreachable}metrics: { textfile: /metrics/quorate.prom }\n`;
  const { config } = parseConfig(text, "q.yaml", configFormat);
  assert.ok(config !== undefined);
  assert.deepEqual(withoutFolder({ root: dir }, [config]), [
    "no metrics are written: there is no folder /metrics; `quorate schedule install` creates it",
  ]);
  await Deno.mkdir(`${dir}/metrics`);
  assert.deepEqual(withoutFolder({ root: dir }, [config]), []);
});

Deno.test("`schedule show` prints the command that installs the same timer again", () =>
  assert.equal(
    installing({ config: "/etc/it's.yaml", state: "/srv/state", everyMs: 300_000 }, "cron"),
    "quorate schedule install --with cron --every 300s -c '/etc/it'\\''s.yaml' --state /srv/state",
  ));

Deno.test("`schedule install` keeps each installed setting that no flag overrides", () => {
  const cli = cliOf(aroundNobody(piped(() => {}), piped(() => {}), "/"));
  const flags = { quiet: false, color: "never", noInput: false, dryRun: false } as const;
  const installed = { config: "/etc/q.yaml", state: "/srv/state", everyMs: 30_000, listen: "9463" };
  const settings = (kind: "watch" | "systemd", more = {}) => {
    const { state, everyMs, listen } = settingsOf(cli, { ...flags, ...more }, kind, installed);
    return [state, everyMs, listen];
  };
  assert.deepEqual(settings("watch"), ["/srv/state", 30_000, "9463"]);
  assert.deepEqual(settings("watch", { every: "5m", state: "/s", listen: "none" }), [
    "/s",
    300_000,
    undefined,
  ]);
  assert.deepEqual(settings("systemd"), ["/srv/state", 30_000, undefined]);
  assert.throws(() => settings("systemd", { listen: "9463" }), /add --with watch/);
});

emptyFolder.test("an installed config is replaced only by the same file, by its folder, or after it has moved", async ({ dir, write }) => {
  const [production, rehearsal, link] = [`${dir}/a.yaml`, `${dir}/b.yaml`, `${dir}/link.yaml`];
  await Promise.all([write("a.yaml", ""), write("b.yaml", "")]);
  await Deno.symlink(production, link);
  assert.equal(wouldEndRunsOf(production, [rehearsal]), true);
  assert.equal(wouldEndRunsOf(dir, [production]), true);
  assert.equal(wouldEndRunsOf(production, [link]), false);
  assert.equal(wouldEndRunsOf(production, [dir, production, rehearsal]), false);
  assert.equal(wouldEndRunsOf(`${dir}/moved.yaml`, [rehearsal]), false);
});

emptyFolder.test("missing folders are created, except one for copies that may be an unmounted share", async ({ dir }) => {
  const text = unreachable.replace(
    "stabilize: 100ms",
    `backup: { dir: ${dir}/own, copyTo: [${dir}/share/q] }`,
  );
  const { config } = parseConfig(`${text}metrics: { textfile: ${dir}/a/b/q.prom }\n`, "q.yaml", configFormat);
  assert.ok(config !== undefined);
  assert.match(
    (await createFolders([config], dir)).join("\n"),
    /^created .*\/a\/b: .*\nno backup is copied to /,
  );
  const modes = ["a", "a/b", "own"].map((name) => (Deno.statSync(`${dir}/${name}`).mode ?? 0) & 0o777);
  assert.deepEqual(modes, [0o755, 0o755, 0o700]);
  assert.throws(() => Deno.statSync(`${dir}/share`), Deno.errors.NotFound);
});
