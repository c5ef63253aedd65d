/** A plugin's function has no local variables, so it may assign any name that its caller uses. */
import assert from "node:assert/strict";
import { shellFor } from "../../../src/node/shell.ts";
import type { Host, Ran } from "../../unit/node/host.ts";
import { onHost } from "./on_host.ts";

const ASSIGN = ["dir", "unit", "service", "process", "id_function", "first_dir", "first_service"]
  .map((name) => `${name}=other`).join(" ");

/** Runs a command with a plugin that finds no data. Its function, and these functions of its supervisor, assign all of those names. */
function run(host: Host, command: string, ...supervisor: readonly string[]): Promise<Ran> {
  const plugin = [
    `my_ids() {\n\t${ASSIGN}\n\treturn 1\n}\n`,
    ...supervisor.map((name) => `${name}() {\n\t${ASSIGN}\n}\n`),
  ].join("");
  return host.sh(`${shellFor(command, plugin)}${command}\n`);
}

onHost.test("quorate_clear_remains sets aside the directory that it was given", async (host) => {
  host.write("data/half-written", "");
  host.write("other/kept", "");
  const command = `quorate_clear_remains ${host.path("data")} my_ids kv.service ${host.process} 'half-*'`;
  const { code, err } = await run(host, command);
  assert.equal(code, 0, err);
  assert.deepEqual([host.list("data"), host.list("other")], [[], ["kept"]]);
  const aside = host.list(".").filter((name) => name.startsWith("data.quorate-"));
  assert.deepEqual(aside.map(host.list, host), [["half-written"]]);
});

onHost.test("quorate_first marks the service and the directory that it was given", async (host) => {
  host.write("state/kv/intent", "");
  const { code, err } = await run(
    host,
    `quorate_first kv kv.service ${host.path("data")} my_ids ${host.process}`,
  );
  assert.equal(code, 0, err);
  assert.ok(host.read("state/kv/started").includes(`\ndataPath=${Deno.realPathSync(host.path("data"))}\n`));
});

onHost.test("quorate_fence marks the service that it was given", async (host) => {
  const command = `quorate_fence kv.service kv ${host.process} ${host.path("data")} removed=yes pristine=a1`;
  const { code, err } = await run(host, command, "sv_can_fence", "sv_fenced", "sv_fence");
  assert.equal(code, 0, err);
  assert.deepEqual(host.list("state"), ["kv"]);
  assert.match(host.read("state/kv/fenced"), /^pristine=a1$/m);
});

onHost.test("quorate_unguard leaves the variables of its caller", async (host) => {
  const command = 'dir=mine quorate_guarded=kv.service; quorate_unguard; echo "$dir"';
  assert.equal((await run(host, command, "sv_unguard")).out, "mine\n");
});
