/** Remedies of S1: the edit or command that the advice names, where Quorate would accept it. */
import assert from "node:assert/strict";
import { bootstrapObjections } from "../../../src/rules/identity/s01_bootstrap.ts";
import { changedBootstrapMembers } from "../../../src/rules/identity/s01_unfinished_bootstrap.ts";
import { cluster, clusterId, empty, holds, latch, target } from "../core_samples.ts";

const t = target("n1", "n1");
const identity = { clusterId, memberId: "a1" };

Deno.test("forget is the remedy for a latch only if no data of its cluster is left", () => {
  const remedies = (data: typeof empty) => {
    const n1 = { ...data, ...latch(identity, "n1"), view: undefined };
    return bootstrapObjections(t, cluster(t, "", { nodes: { n1 }, state: "lost" }), { attempts: {} })[0]
      ?.remedies;
  };
  assert.deepEqual(remedies(empty), [{ do: "quorate", args: ["forget", "kv", "--cluster-id", clusterId] }]);
  assert.equal(remedies(holds(identity)), undefined);
});

Deno.test("the remedy for a bootstrap with other members sets the members back", () => {
  const { remedies } = changedBootstrapMembers(t, { token: "0123", members: ["n2", "n1"] }) ?? {};
  assert.deepEqual(remedies, [{ do: "set", key: "members", value: ["n1", "n2"] }]);
});
