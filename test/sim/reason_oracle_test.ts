/** Tests how the simulator checks a refusal's reason against the true state of the hosts. */
import assert from "node:assert/strict";
import type { Refusal } from "../../src/model/problems/refusal.ts";
import { Random } from "../../src/sim/random.ts";
import { untrue } from "../../src/sim/checks/refusal_reasons.ts";
import { World } from "../../src/sim/world.ts";
import { staticOnFive, zookeeperOnFive } from "./subject.ts";

Deno.test("the reason oracle accepts a pending restart, even if the file already has the new settings", () => {
  const { target, model, service } = zookeeperOnFive();
  const world = new World(new Random(1), target.nodes, model, "3.9.3", service.dataDir);
  const refusal: Refusal = {
    rule: "S6",
    evidence: "n1 should have tickTime=2000",
    unblock: "restart it",
    reason: {
      kind: "restartStopsAll",
      node: "n1",
      settings: { tickTime: "2000" },
      peerUrl: undefined,
      voters: 0,
    },
  };
  const said = () => untrue(refusal, { world, target, failed: new Map() });
  const n1 = world.host("n1");
  n1.env.set("tickTime", "2000");
  assert.notEqual(said(), undefined, "nothing differs");
  n1.marks.set("restart", new Map());
  assert.equal(said(), undefined);
});

Deno.test("the reason oracle accepts a downgrade if a newer version is installed, even on a host that is down", () => {
  const { target, model, service } = zookeeperOnFive();
  const said = (installed: string, version: string) => {
    const world = new World(new Random(1), target.nodes, model, installed, service.dataDir);
    const reason = { kind: "unsupported", what: "downgrade", node: "n1", version } as const;
    const refusal: Refusal = { rule: "S22", evidence: "n1 has another version", unblock: "name it", reason };
    return untrue(refusal, { world, target, failed: new Map() });
  };
  assert.equal(said("3.9.3", "3.8"), undefined);
  assert.notEqual(said("3.9.3", "3.9"), undefined);
  assert.notEqual(said("3.8.0", "3.9.6"), undefined);
});

Deno.test("the reason oracle accepts disjoint lists only if a server runs one and the record has the other", () => {
  const { target, model, service } = staticOnFive();
  const world = new World(new Random(1), target.nodes, model, "3.9.3", service.dataDir);
  const lists = [["1", "2", "3"], ["1", "3", "4"]] as const;
  const refusal: Refusal = {
    rule: "S6",
    evidence: "each group could elect its own leader",
    unblock: "write one list",
    reason: { kind: "listsApart", lists },
  };
  assert.notEqual(untrue(refusal, { world, target, failed: new Map() }), undefined, "nobody runs");
  const of = (ids: readonly string[]) =>
    ids.map((id) => ({ id, name: id, role: "voter", peerUrls: [id], clientUrls: [] }) as const);
  const said = (record: readonly string[], works: readonly string[]) => {
    const seen = {
      record: () => of(record),
      cluster: { peers: [{ electorate: of(works) }] },
      hosts: new Map(),
    };
    return untrue(refusal, { world: seen as unknown as World, target, failed: new Map() });
  };
  assert.equal(said(lists[1], lists[0]), undefined);
  assert.notEqual(said(lists[1], lists[1]), undefined);
  assert.notEqual(said(lists[0], lists[0]), undefined);
});
