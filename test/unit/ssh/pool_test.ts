/** The connection pool. */
import assert from "node:assert/strict";
import type { Connection } from "../../../src/ssh/client.ts";
import { PooledConnection } from "../../../src/ssh/pool_and_jump_hosts.ts";

/** Like a connection of the system's `ssh`, whose control socket another process can remove at any moment. */
const lostAfter = (checks: number) =>
  ({
    get gone() {
      return checks-- > 0 ? undefined : "its control socket was removed";
    },
  }) as Connection;

Deno.test("a connection that breaks right after its check is returned, and replaced at the next use", async () => {
  const first = lostAfter(1);
  const second = lostAfter(Infinity);
  const unopened = [first, second];
  const line = new PooledConnection(() => Promise.resolve(unopened.shift()!));
  await line.connection();
  assert.equal(await line.connection(), first);
  assert.equal(await line.connection(), second);
});
