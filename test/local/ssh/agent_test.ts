import assert from "node:assert/strict";
import { agentKeys } from "../../../src/ssh/builtin/agent.ts";

/** Returns the keys that Quorate reads from an SSH agent that gives this answer to every request. */
async function keysFrom(...answer: readonly number[]) {
  const folder = await Deno.makeTempDir();
  const agent = Deno.listen({ transport: "unix", path: `${folder}/agent` });
  const asked = agent.accept();
  const keys = agentKeys(`${folder}/agent`);
  try {
    using connection = await asked;
    await connection.write(Uint8Array.of(0, 0, 0, answer.length, ...answer));
    return await keys;
  } finally {
    agent.close();
    await Deno.remove(folder, { recursive: true });
  }
}

Deno.test("a truncated reply of the SSH agent is discarded without a crash", async () => {
  assert.deepEqual(await keysFrom(12, 0, 0, 0, 0), []);
  assert.equal(await keysFrom(12), undefined);
  assert.equal(await keysFrom(12, 0, 0, 0, 1, 0, 0, 0, 9, 1, 2), undefined);
  assert.equal(await keysFrom(5), undefined);
});
