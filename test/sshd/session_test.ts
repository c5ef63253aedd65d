/** Scripts over one connection of either client. */
import assert from "node:assert/strict";
import { connect, sharedResources } from "../../src/ssh/builtin/client.ts";
import type { Connection } from "../../src/ssh/client.ts";
import { findEndpoint } from "../../src/ssh/config/endpoint.ts";
import { HostKeys } from "../../src/ssh/builtin/host_keys.ts";
import { Masters } from "../../src/ssh/openssh/masters.ts";
import { connect as connectOpenSsh } from "../../src/ssh/openssh/client.ts";
import { runScript } from "../../src/ssh/session/exec.ts";
import { isTrouble } from "../../src/ssh/trouble.ts";
import { Warden } from "../../src/ssh/kill_children.ts";
import { bare, bothClients, type Client, exists, exited, type Sshd, timeoutMs, until } from "./sshd.ts";

const manner = { become: false, maxOutput: 1_000 };

async function connected(client: Client, sshd: Sshd): Promise<AsyncDisposable & { connection: Connection }> {
  const life = { keepaliveMs: 5_000, signal: new AbortController().signal };
  const warden = new Warden();
  const endpoint = await findEndpoint("127.0.0.1", sshd.ssh, bare(sshd.directory));
  assert.ok(!isTrouble(endpoint));
  const connection = client === "openssh"
    ? await connectOpenSsh(endpoint, undefined, new Masters(life, warden, sshd.directory))
    : await connect(endpoint, undefined, sharedResources(life, warden, new HostKeys()));
  assert.ok(!isTrouble(connection));
  return {
    connection,
    async [Symbol.asyncDispose]() {
      await connection.close();
      await warden.close();
    },
  };
}

bothClients.test(
  "a missing sudo and one that asks for a password are reported, and a working sudo is used",
  async ({ client, sshd }) => {
    const bin = `${sshd.directory}/bin`;
    await Deno.mkdir(bin);
    for (const name of ["sh", "head", "cat", "timeout"]) {
      await Deno.symlink(`/usr/bin/${name}`, `${bin}/${name}`);
    }
    await using open = await connected(client, sshd);
    const { connection } = open;
    const become = () => runScript(connection, "echo ran", timeoutMs, { become: true, maxOutput: 1_000 });
    // Write synchronously. A process that started meanwhile would inherit the open file, and running the
    // script would fail with ETXTBSY.
    const sudo = (body: string) =>
      Deno.writeTextFileSync(`${bin}/sudo`, `#!/bin/sh\n${body}\n`, { mode: 0o755 });

    const missing = await become();
    assert.ok(isTrouble(missing), JSON.stringify(missing));
    assert.equal(missing.code, "becomeRefused", JSON.stringify(missing));
    sudo("echo 'sudo: a password is required' >&2; exit 1");
    const refused = await become();
    assert.ok(isTrouble(refused));
    assert.equal(refused.code, "becomeRefused", JSON.stringify(refused));
    assert.match(refused.detail, /sudo: a password is required/);
    sudo('[ "$1" = -n ] || exit 9; shift; exec "$@"');
    const ran = await become();
    assert.ok(!isTrouble(ran), JSON.stringify(ran));
    assert.equal(exited(ran).stdout, "ran\n");
  },
  { config: (directory) => [`SetEnv PATH=${directory}/bin`] },
);

bothClients.test("a command that ends before its input is written leaves the connection to the others", async ({ client, sshd }) => {
  await using open = await connected(client, sshd);
  const { connection } = open;
  const early = await connection.exec("exit 3", { stdout() {}, stderr() {} }, timeoutMs);
  await new Promise((resolve) => setTimeout(resolve, 300)); // let the command exit
  early.write(new Uint8Array(10));
  early.end();
  assert.deepEqual(await early.ended, { kind: "exited", code: 3 });
  const next = await runScript(connection, "echo ran", timeoutMs, manner);
  assert.ok(!isTrouble(next), JSON.stringify(next));
  assert.equal(exited(next).stdout, "ran\n");
});

bothClients.test("a slow host gets its former session limit back when it answers again", async ({ client, sshd }) => {
  await using open = await connected(client, sshd);
  const { connection } = open;
  const start = (ms: number) => connection.exec("cat", { stdout() {}, stderr() {} }, ms);
  const eight = Array.from({ length: 8 }, (_, i) => i);
  // Without root, sshd forks its worker only after the login. A finished command proves that the worker exists.
  assert.ok(!isTrouble(await runScript(connection, "true", timeoutMs, manner)));
  sshd.signalSessions("SIGSTOP");
  const late = await Promise.allSettled(eight.map(() => start(100)));
  assert.ok(late.every(({ status }) => status === "rejected"));
  sshd.signalSessions("SIGCONT");
  await until("there is room again", () => !connection.full);
  for (const _ of eight.slice(1)) await start(timeoutMs);
  await until("one more would fit", () => !connection.full);
});

bothClients.test("the result of a script is unknown if its shell is killed", async ({ client, sshd }) => {
  await using open = await connected(client, sshd);
  const parent = (pid: string) => `$(awk '{ print $4 }' /proc/${pid}/stat)`;
  const script = `of=${parent("$$")}; kill -9 ${parent("$of")}; sleep 0.5; touch ${sshd.directory}/done`;
  const reply = await runScript(open.connection, script, timeoutMs, manner);
  assert.equal(!isTrouble(reply) && reply.kind, "lost", JSON.stringify(reply));
  await until("it has gone on", () => exists(`${sshd.directory}/done`));
});
