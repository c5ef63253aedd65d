/** The temporary folders of node checks. The tests redirect them into the folder `tmp` of their host. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { askScript } from "../../../src/node/check.ts";
import { until } from "../../sshd/sshd.ts";
import { type Host, service } from "../../unit/node/host.ts";
import { onHost } from "./on_host.ts";

function scriptOf(host: Host, text: string): string {
  Deno.mkdirSync(host.path("tmp"), { recursive: true });
  return askScript(service(host), text).replaceAll("/run/quorate.", host.path("tmp/quorate."))
    .replaceAll("/dev/shm/quorate.", host.path("shm/quorate."));
}

/** Starts a check in a process group of its own. It has one answer, and then waits for the file `go`. */
async function startCheck(host: Host): Promise<{ child: Deno.ChildProcess; folder: string }> {
  const text = `tell first yes; until [ -e ${
    host.path("go")
  } ] || [ ! -e ${host.root} ]; do sleep 0.05; done`;
  const child = new Deno.Command("setsid", {
    args: ["dash", host.write("script", scriptOf(host, text))],
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  const found = () => host.list("tmp").find((name) => existsSync(host.path(`tmp/${name}/first.code`)));
  await until("the check has begun", () => found() !== undefined);
  return { child, folder: `tmp/${found()}` };
}

const makeOld = (host: Host, name: string): void => Deno.utimeSync(host.path(name), 1_000, 1_000);

async function checkAgain(host: Host): Promise<void> {
  const { code, err } = await host.sh(scriptOf(host, "tell second yes"));
  assert.deepEqual([code, err], [0, ""]);
}

onHost.test("a check removes its folder if its manager is gone", async (host) => {
  const { child } = await startCheck(host);
  await Promise.all([child.stdout.cancel(), child.stderr.cancel()]);
  host.write("go", "");
  await child.status;
  assert.deepEqual(host.list("tmp"), []);
});

onHost.test("a later check removes the folder of a check that got SIGKILL", async (host) => {
  const { child, folder } = await startCheck(host);
  Deno.kill(-child.pid, "SIGKILL");
  await child.output();
  makeOld(host, folder);
  await checkAgain(host);
  assert.deepEqual(host.list("tmp"), []);
});

onHost.test("the folder of a running check stays, however old it looks", async (host) => {
  const { child, folder } = await startCheck(host);
  makeOld(host, folder);
  await checkAgain(host);
  host.write("go", "");
  assert.match(new TextDecoder().decode((await child.output()).stdout), /"first\.code"/);
});

onHost.test("a new folder, a link, and an operator's folder of a similar name stay", async (host) => {
  Deno.mkdirSync(host.path("tmp/quorate.newest"), { recursive: true });
  host.write("tmp/quorate.backup/db", "data");
  host.write("elsewhere/first.code", "0");
  Deno.symlinkSync(host.path("elsewhere"), host.path("tmp/quorate.linked"));
  for (const name of ["tmp/quorate.backup", "elsewhere"]) makeOld(host, name);
  await checkAgain(host);
  assert.deepEqual(host.list("tmp"), ["quorate.backup", "quorate.linked", "quorate.newest"]);
  assert.deepEqual([host.list("tmp/quorate.backup"), host.list("elsewhere")], [["db"], ["first.code"]]);
});
