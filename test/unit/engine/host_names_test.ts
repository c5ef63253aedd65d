/**
 * S12: no member gets an address that the other members cannot resolve, such as an alias from the local
 * ssh_config.
 */
import assert from "node:assert/strict";
import { unresolvableAddress } from "../../../src/engine/probes/dns_check.ts";
import type { Change } from "../../../src/model/runs/change.ts";
import type { HostNode } from "../../../src/model/facts/node.ts";
import type { Observation, Target } from "../../../src/model/facts/observation.ts";
import { cluster, target } from "../core_samples.ts";
import { ends, World } from "./world.ts";

/** Gives these nodes a host name instead of an IP address. For example, n4 becomes db4. */
function named(target: Target, ...names: readonly string[]): Target {
  const known = (node: HostNode): HostNode =>
    names.includes(node.name) ? { ...node, address: node.name.replace("n", "db") } : node;
  return { ...target, desired: target.desired.map(known), nodes: target.nodes.map(known) };
}
const asked = (world: World) => world.log.filter((line) => line.includes("getent")).sort();
const refusals = (world: World) => world.events.flatMap((e) => e.event === "refused" ? e.refusals : []);
const nobody = (command: string) => command.startsWith("getent") ? { says: "", code: 2 } : undefined;

Deno.test("a dead member is not removed while no host can resolve its successor's name", async () => {
  const w = new World(named(target("n1 n2 n4", "n1 n2 n3 n4"), "n4"), "n1 n2 n3");
  w.kill("n3");
  w.luck = nobody;
  await ends(w, "refused", 0);
  assert.equal(w.names, "n1 n2 n3");
  assert.deepEqual(w.log.toSorted(), ["n1", "n2", "n3"].map((name) => `${name}: getent ahosts db4`));
  assert.deepEqual(refusals(w).map((r) => [r.rule, r.evidence]), [
    ["S12", "the members would have to reach n4 at db4, but the other hosts cannot resolve that host name"],
  ]);
  assert.deepEqual(w.memory.attempts, {});
});

const change = (target: Target, seen: Observation, settings: Readonly<Record<string, string>>): Change => {
  const [member, node] = [seen.members[1], target.nodes[1]];
  assert.ok(member && node);
  return { case: "repairConfig", member, node, settings, latchOnly: false };
};

Deno.test("a healthy member gets a new address only if at least one host may resolve it", async () => {
  const t = named(target("n1 n2 n3"), "n2");
  const seen = cluster(t, "n1 n2 n3");
  const address = change(t, seen, { ADVERTISE: "http://db2:2379" });
  const w = new World(t, "n1 n2 n3");
  w.luck = nobody;
  assert.equal((await unresolvableAddress(w.run, address, seen))?.rule, "S12");
  assert.deepEqual(asked(w), ["n1: getent ahosts db2", "n3: getent ahosts db2"]);
  // Exit code 127 means that the host has no getent, which proves nothing about the name.
  for (const code of [0, 127]) {
    w.luck = (_, times) => ({ says: "", code: times % 2 === 0 ? 2 : code });
    assert.equal(await unresolvableAddress(w.run, address, seen), undefined);
  }
  w.log.length = 0;
  assert.equal(
    await unresolvableAddress(w.run, change(t, seen, { SNAPSHOT_COUNT: "10000" }), seen),
    undefined,
  );
  assert.deepEqual(asked(w), []);
});

Deno.test("names that members already use are not tested, so a DNS outage holds up no repair", async () => {
  const t = named(target("n1 n2 n3"), "n1", "n2", "n3");
  const w = new World(t, "n1 n2 n3");
  w.members = w.members.map((m) => ({ ...m, peerUrls: [`http://${m.name.replace("n", "db")}:2380`] }));
  w.luck = nobody;
  w.kill("n2");
  await ends(w, "converged");
  assert.deepEqual(asked(w), []);
});
