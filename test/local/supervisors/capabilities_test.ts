/**
 * A supervisor's capabilities decide which functions Quorate calls. A read-only restart preflight starts
 * nothing.
 */
import assert from "node:assert/strict";
import { type Service, sh, type Supervisor } from "../../../mod.ts";
import { preambleFor } from "../../../src/node/shell.ts";
import { restartPreflightCommand } from "../../../src/plan/restart_preflight.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { systemd } from "../../../src/supervisors/systemd/mod.ts";
import { cluster, target } from "../../unit/core_samples.ts";
import { fakeService } from "../../unit/fake_service.ts";
import { Host, n1 } from "../../unit/node/host.ts";

const seen = cluster(target("n1"), "n1");
const defining = (bodies: Readonly<Record<string, string>>): string =>
  Object.entries(bodies).map(([name, body]) => `${name}() {\n${body}\n}\n`).join("");
/** Defines shell functions that each print their own name. */
const saying = (...names: readonly string[]): string =>
  defining(Object.fromEntries(names.map((name) => [name, `echo ${name}`])));
const NONE = { startGuard: false, restartPreflight: false, systemdUnit: false };
const supervisorOf = (shell: string, capabilities = NONE): Supervisor => ({
  shell,
  capabilities,
  programs: [],
  read: systemd.read,
});

/** Runs the restart preflight of a member with data, and then `after`. Returns the exit code and all output. */
async function check(
  differences: Partial<Service>,
  isReadOnly: boolean,
  after = "",
): Promise<readonly [number, string]> {
  await using host = new Host();
  host.write("data/log", "");
  const shell = defining({ quorate_pids: ":" });
  const service = {
    ...fakeService,
    shell,
    dataDir: host.path("data"),
    dataFiles: { data: "log" },
    ...differences,
  };
  const command = restartPreflightCommand(service, n1, seen, isReadOnly ? "read-only" : { settings: {} });
  const text = renderCommand(command, () => "") + after;
  const { code, out, err } = await host.sh(preambleFor(text, service) + text);
  return [code, (out + err).trim()];
}

Deno.test("a supervisor gets the calls of the capabilities that it declares", async () => {
  const guards = ' && quorate_guard "$dir" && quorate_unguard';
  const able = supervisorOf(saying("sv_can_start", "sv_guard", "sv_unguard"), {
    ...NONE,
    startGuard: true,
    restartPreflight: true,
  });
  assert.deepEqual(await check({ supervisor: able }, false, guards), [
    0,
    "sv_can_start\nsv_guard\nsv_unguard",
  ]);
  assert.deepEqual(await check({ supervisor: supervisorOf("") }, false, guards), [0, ""]);
  assert.deepEqual(
    await check({ supervisor: { ...able, capabilities: NONE } }, false, `${guards} && quorate_move_guard`),
    [0, ""],
  );
});

Deno.test("a declared capability without its function fails", async () => {
  const capabilities = { startGuard: false, restartPreflight: true, systemdUnit: false };
  const supervisor = { ...supervisorOf(""), capabilities };
  assert.deepEqual(await check({ supervisor }, false), [1, "sv_can_start needs systemd"]);
});

Deno.test("a read-only restart preflight ends before the test start, under any supervisor", async () => {
  const nodeTests = [{ when: "restart", on: () => sh`echo reads && quorate_trial && echo starts` }] as const;
  const own = supervisorOf(saying("quorate_trial"));
  const underSystemd = { ...systemd, overrides: defining({ sv_can_start: ":" }) };
  for (const supervisor of [underSystemd, own, supervisorOf("")]) {
    assert.deepEqual(await check({ supervisor, nodeTests }, true), [0, "reads"]);
  }
  assert.deepEqual(await check({ supervisor: own, nodeTests }, false), [0, "reads\nquorate_trial\nstarts"]);
});

Deno.test("a read-only restart preflight reports a cause, and mentions no stop", async () => {
  const failing = {
    supervisor: supervisorOf(""),
    nodeTests: [{ when: "restart", on: () => sh`quorate_stays why fix` }] as const,
  };
  assert.match((await check(failing, true))[1], /^quorate-refuses\nwhy\nfix\./);
  assert.match((await check(failing, false))[1], /could not start again: why\nfix; nothing was stopped/);
});
