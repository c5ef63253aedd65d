/** A command that only reads sends the simultaneous scripts of a node as one. */
import assert from "node:assert/strict";
import { bothClients, exited, text, timeoutMs } from "./sshd.ts";

const READING = { fleet: { triesOnce: true } };

bothClients.test("simultaneous scripts share one command, and each has its own reply", async ({ fleet }) => {
  // The folder of a script's output identifies the command that has carried it.
  const folder = "dirname $(readlink /proc/$$/fd/1)";
  const scripts = [
    folder,
    folder,
    `printf "it's \\n\\n"; printf error >&2; exit 7`,
    "if (",
    "cat; yes 'größer' | head -n 40000",
  ];
  const [first, second, failed, invalid, long] = (await Promise.all(scripts.map((script) =>
    fleet.run("n", script, { timeoutMs })
  ))).map(exited);
  assert.match(first?.stdout ?? "", /\/quorate\.\w{6}\n$/);
  assert.deepEqual(second, first);
  assert.deepEqual(failed, { code: 7, stdout: "it's \n\n", stderr: "error" });
  assert.equal(invalid?.code, 2);
  assert.equal(long?.stdout, "größer\n".repeat(40_000));
  const isGone = `while [ -e ${first?.stdout.trim()} ]; do sleep 0.05; done`;
  assert.equal(exited(await fleet.run("n", isGone, { timeoutMs })).code, 0);
}, READING);

bothClients.test(
  "a script that hangs delays no other, and ends at its own deadline",
  async ({ fleet, sshd }) => {
    const gate = `${sshd.directory}/gate`;
    const waiting = fleet.run("n", `until [ -e ${gate} ]; do sleep 0.05; done; echo late`, { timeoutMs });
    const hanging = fleet.run("n", "echo begun >&2; sleep 3600", { timeoutMs: 2_000 });
    assert.equal(exited(await fleet.run("n", "echo quick", { timeoutMs })).stdout, "quick\n");
    const reply = await hanging;
    assert.ok(reply.kind === "timedOut", reply.kind);
    assert.equal(text(reply.stderr), "begun\n");
    await Deno.writeTextFile(gate, "");
    assert.equal(exited(await waiting).stdout, "late\n");
  },
  READING,
);

bothClients.test(
  "each simultaneous script gets the trouble of a host that is gone",
  async ({ fleet, sshd }) => {
    await sshd.stop();
    const replies = await Promise.all([":", ":"].map((script) => fleet.run("n", script, { timeoutMs })));
    assert.deepEqual(replies.map(({ kind }) => kind), ["unreachable", "unreachable"]);
  },
  READING,
);
