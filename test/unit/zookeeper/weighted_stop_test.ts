import assert from "node:assert/strict";
import { zookeeperForbids } from "../../../plugins/zookeeper/forbids.ts";
import { requestedTask } from "../../../src/classify/upkeep/requests.ts";
import { memberOn } from "../../../src/model/facts/observation.ts";
import { eachOf } from "../../../src/model/problems/refusal.ts";
import { cluster, target } from "../core_samples.ts";
import { options } from "./options.ts";

const THREE = "n1 n2 n3";
const three = target(THREE);

/** The nodes that S6 keeps running while n1 has three of five votes. */
function neededNodes(unnamed: boolean, health: "healthy" | "unknown" = "healthy") {
  const ids = cluster(three, THREE).members.map(({ id }) => id);
  const settings = { "group.1": ids.join(":"), [`weight.${ids[0]}`]: "3" };
  const seen = cluster(three, THREE, { nodes: { n1: { settings, ...unnamed && { details: { unnamed } } } } });
  return three.nodes.filter((node) => {
    const member = memberOn(seen, node.name) ?? assert.fail();
    const change = requestedTask("restart", { ...member, health }, node, "", { do: "restart" });
    return eachOf(zookeeperForbids(options, three.nodes, change, seen)).some(({ rule }) => rule === "S6");
  }).map(({ name }) => name);
}

Deno.test("ZooKeeper refuses to restart a server whose weight the quorum needs, also before adoption", () => {
  assert.deepEqual(neededNodes(false), ["n1"]);
  assert.deepEqual(neededNodes(false, "unknown"), ["n1"]);
  assert.deepEqual(neededNodes(true), ["n1"]);
});
