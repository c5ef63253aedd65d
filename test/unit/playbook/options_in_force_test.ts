/** While the policy holds back an edit of the settings, no join writes it. */
import assert from "node:assert/strict";
import { zookeeper } from "../../../plugins/zookeeper/mod.ts";
import { givenBy } from "../../../plugins/zookeeper/settings/given.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Settings } from "../../../src/model/settings/settings.ts";
import { add, node, seenOf, unwell, withNode } from "../zookeeper/lists.ts";
import { nodes, options } from "../zookeeper/options.ts";

const MEMBER = { dataDir: options.dataDir, tickTime: "2000", initLimit: "10", syncLimit: "5" };
const BLANK = { settings: {}, details: { noConfig: true } };

/** The values that a join of this node writes for the edited keys, if its peers have `inForce`. */
function written(
  edit: Settings,
  inForce: Settings,
  name: string,
  own: Partial<NodeFacts>,
  { waits = true, configureMembers = true } = {},
) {
  const settings = { ...MEMBER, ...inForce };
  const peers = ["n1", "n2", "n3"].reduce(
    (seen, peer) => withNode(seen, peer, { settings, running: givenBy(options.unit, settings) }),
    name === "n3" ? unwell(seenOf([1, 2, 3]), "3") : seenOf([1, 2, 3]),
  );
  const seen = { ...withNode(peers, name, own), ...waits && { settingsWait: true as const } };
  const service = zookeeper.bind({
    name: "kv",
    options: { ...options, settings: edit, configureMembers },
    nodes,
  });
  const all = service.writes?.(add(name), node(name), seen) ?? {};
  return Object.keys(edit).map((key) => all[key]);
}

Deno.test("a new host gets its peers' values for a waiting edit, and the edit once it is let through", () => {
  const edit = { maxClientCnxns: "1", snapCount: "7" };
  assert.deepEqual(written(edit, { maxClientCnxns: "90" }, "n4", BLANK), ["90", undefined]);
  assert.deepEqual(written(edit, { maxClientCnxns: "90" }, "n4", BLANK, { waits: false }), ["1", "7"]);
});

Deno.test("a new host gets neither its peers' paths, TLS settings and secrets, nor the waiting ones", () => {
  const edit = {
    "ssl.keyStore.location": "/new.p12",
    "ssl.keyStore.type": "PEM",
    "ssl.keyStore.password": "b",
  };
  const old = {
    "ssl.keyStore.location": "/old.p12",
    "ssl.keyStore.type": "JKS",
    "ssl.keyStore.password": "a",
  };
  assert.deepEqual(written(edit, old, "n4", BLANK), [undefined, undefined, undefined]);
  assert.deepEqual(written(old, old, "n4", BLANK), Object.values(old));
});

Deno.test("a member keeps the values of its own node", () => {
  const own = { settings: { ...MEMBER, maxClientCnxns: "70" }, details: { listed: "server.3=n3" } };
  const edit = { maxClientCnxns: "1", snapCount: "7" };
  assert.deepEqual(written(edit, { maxClientCnxns: "90" }, "n3", own), ["70", undefined]);
});

Deno.test("settings that are only meant for joiners are no edit that waits", () => {
  const forJoiners = { "autopurge.purgeInterval": "3" };
  assert.deepEqual(written(forJoiners, {}, "n4", BLANK, { configureMembers: false }), ["3"]);
});
