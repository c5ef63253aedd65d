import assert from "node:assert/strict";
import { keysToJoin } from "../../../plugins/zookeeper/configure_steps.ts";
import type { ZooKeeperOptions } from "../../../plugins/zookeeper/options.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import type { Settings } from "../../../src/model/settings/settings.ts";
import { node, seenOf, withNode } from "./lists.ts";
import { nodes, options } from "./options.ts";

const SAFER = { "autopurge.purgeInterval": "1", "admin.serverAddress": "127.0.0.1" };

/** The keys about the purge and the AdminServer that n4 gets, which has no zoo.cfg. */
function written(seen: Observation, more: Partial<ZooKeeperOptions> = {}): Settings {
  const blank = withNode(seen, "n4", { settings: {}, details: { noConfig: true } });
  const { own, defaults } = keysToJoin(node("n4"), { seen: blank, nodes, options: { ...options, ...more } });
  return Object.fromEntries(
    Object.entries({ ...defaults, ...own }).filter(([key]) => /^(autopurge|admin)\./.test(key)),
  );
}

const ensembleWith = (settings: Settings): Observation =>
  ["n1", "n2", "n3"].reduce((seen, name) => withNode(seen, name, { settings }), seenOf([1, 2, 3]));

Deno.test("a founder purges its logs and binds its AdminServer to loopback, unless the config says otherwise", () => {
  const none = { ...seenOf([1, 2, 3]), members: [] };
  assert.deepEqual(written(none), SAFER);
  const chosen = {
    settings: { "autopurge.purgeInterval": "0" },
    jvm: "-Dzookeeper.admin.serverAddress=0.0.0.0",
  };
  assert.deepEqual(written(none, chosen), chosen.settings);
});

Deno.test("a later server gets these keys only from its peers, with the number of snapshots that they keep", () => {
  const ofPeers = { ...SAFER, "autopurge.snapRetainCount": "50" };
  assert.deepEqual(written(ensembleWith(ofPeers)), ofPeers);
  assert.deepEqual(written(ensembleWith({ tickTime: "2000" })), {});
});
