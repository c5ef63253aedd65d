/**
 * Kafka 3.9 has no pre-vote, so a cut-off controller keeps raising its epoch. If it is also a broker, it is
 * never fenced.
 */
import assert from "node:assert/strict";
import { CombinedNodes } from "./kafka_combined_kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

furtherTest("the successor of a cut-off controller does not ask it for the leader", async () => {
  await using site = await CombinedNodes.up("kafka-cut", 4, "3.9");
  const { lab } = site;
  const state = `${site.data}/__cluster_metadata-0/quorum-state`;
  await site.formed(THREE);
  assert.ok(await site.note("n1", "kept"));
  const cut = await site.follower();
  const others = THREE.filter((host) => host !== cut);
  // Kafka begins with a random entry of the list, so the repetitions make it ask the cut-off controller
  // first.
  const servers = [...others, ...Array<string>(100).fill(cut)].map((host) => `${site.address(host)}:9093`);
  await site.provision("n4", `controller.quorum.bootstrap.servers=${servers.join()}`);
  for (const host of others) await lab.cutOneWay(cut, host);
  await lab.awaits(cut, `grep -q '"leaderId":-1' ${state}`);

  const { code, out, err } = await site.quorate(site.config([...others, "n4"]), "apply");
  const states = await lab.each([...THREE, "n4"], `cat ${state} || :`);
  assert.equal(code, 0, [out, err, ...states].join("\n"));
  await site.mustBe(...others, "n4");
  assert.ok((await site.noted("n4")).has("kept"));
});
