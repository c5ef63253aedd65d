/** A lock that a lost SSH session of the same manager still holds. */
import assert from "node:assert/strict";
import { nodeLocks } from "../../../src/engine/locks/node_locks.ts";
import type { ServiceRun } from "../../../src/engine/outside.ts";
import { ends, type World, world } from "./world.ts";

/** A run for which the lock on n2 stays with the manager's own earlier session until `freedMs`. */
function withOwnLock(hosts: World, freedMs: number, isInUseHere = false): ServiceRun {
  const { fleet, holder } = hosts.run.outside;
  return hosts.runWith({
    fleet: {
      lock: (node, path) =>
        node === "n2" && hosts.now < freedMs
          ? Promise.resolve({ kind: "busy", holder, isInUseHere })
          : fleet.lock(node, path),
    },
  });
}

Deno.test("a run waits until its lost session has released the lock, and then repairs", async () => {
  const hosts = world("n1 n2 n3");
  hosts.kill("n3");
  hosts.onRun = () => assert.ok(hosts.now >= 45_000);
  assert.equal((await hosts.apply(withOwnLock(hosts, 45_000))).outcome, "converged");
  assert.deepEqual(hosts.told("yielded"), []);
});

Deno.test("a lost session that keeps its lock is reported, although the other nodes are a majority", async () => {
  const hosts = world("n1 n2 n3");
  hosts.kill("n3");
  assert.equal((await hosts.apply(withOwnLock(hosts, Infinity))).outcome, "refused");
  assert.match(JSON.stringify(hosts.told("refused")), /lock on n2 .* session that Quorate has lost/);
  assert.deepEqual(hosts.log, []);
});

Deno.test("a run yields to another manager, and to other work of its own process", async () => {
  const hosts = world("n1 n2 n3");
  hosts.kill("n3");
  assert.equal((await hosts.apply(withOwnLock(hosts, Infinity, true))).outcome, "yielded");
  hosts.busy.set("n2", "manager:12");
  await ends(hosts, "yielded");
});

Deno.test("two parallel steps that ask for the same lock share it", async () => {
  const hosts = world("n1 n2 n3");
  const { fleet, holder } = hosts.run.outside;
  let first: ReturnType<typeof fleet.lock> | undefined;
  const locks = nodeLocks(hosts.runWith({
    fleet: {
      lock: (node, path) =>
        first?.then(() => ({ kind: "busy", holder, isInUseHere: true })) ?? (first = fleet.lock(node, path)),
    },
  }));
  const replies = await Promise.all([locks.on("n2"), locks.on("n2")]);
  assert.deepEqual(replies.map(({ kind }) => kind), ["held", "held"]);
});
