import assert from "node:assert/strict";
import { here } from "../../../src/manager/local_exec.ts";

const text = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

Deno.test("a local script returns its output, its errors and its exit code separately", async () => {
  const reply = await here("echo out; echo err >&2; exit 7", { timeoutMs: 60_000 });
  assert.ok(reply.kind === "exited");
  assert.deepEqual([reply.code, text(reply.stdout), text(reply.stderr)], [7, "out\n", "err\n"]);
});

Deno.test("a local script that times out is killed with its children", async () => {
  const reply = await here("echo begun; sleep 600 & wait", { timeoutMs: 2_000 });
  assert.equal(reply.kind, "timedOut");
  assert.ok(reply.kind === "timedOut" && text(reply.stdout) === "begun\n");
});

Deno.test("an exit code of 124 is not taken for a time-out", async () => {
  assert.equal((await here("exit 124", { timeoutMs: 60_000 })).kind, "exited");
});

Deno.test("a local script may exit before the shell has read all of it", async () => {
  const reply = await here(`exit 0\n${"# padding\n".repeat(100_000)}`, { timeoutMs: 60_000 });
  assert.ok(reply.kind === "exited" && reply.code === 0);
});

Deno.test("a local script has the PATH of a node's script, and keeps the run's umask", async () => {
  const before = Deno.umask(0o077);
  try {
    const reply = await here('umask; echo "$LC_ALL $PATH"', { timeoutMs: 60_000 });
    assert.ok(reply.kind === "exited");
    assert.match(text(reply.stdout), /^0077\nC .*:\/usr\/local\/bin:.*\n$/);
  } finally {
    Deno.umask(before);
  }
});
