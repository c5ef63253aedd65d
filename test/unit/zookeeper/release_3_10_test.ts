/** Settings that are new in ZooKeeper 3.10. */
import assert from "node:assert/strict";
import { readServers } from "../../../plugins/zookeeper/check/member_list.ts";
import { zookeeperForbids } from "../../../plugins/zookeeper/forbids.ts";
import { purgesLogs } from "../../../plugins/zookeeper/settings/numbers.ts";
import { ownLineDetails } from "../../../plugins/zookeeper/settings/wildcard_address.ts";
import { samplesOf } from "../../../src/plan/sample.ts";
import { add, options, seenOf, target, withNode } from "./lists.ts";
import { nodes } from "./options.ts";

const SERVER = "server.1=10.0.0.1:2888:3888:participant";

Deno.test("a purge interval with a unit is refused only if a server is older than 3.10", () => {
  const settings = { "autopurge.purgeInterval": "30m" };
  let seen = seenOf([1, 2, 3]);
  for (const name of Object.keys(seen.nodes)) seen = withNode(seen, name, { installed: "3.10.0" });
  const evidence = (installed: string): string =>
    zookeeperForbids({ ...options, settings }, nodes, add("n4"), withNode(seen, "n4", { installed }))
      ?.evidence ?? "";
  assert.match(evidence("3.9.6"), /purgeInterval=30m/);
  assert.doesNotMatch(evidence("3.10.0"), /purgeInterval/);
  assert.ok(purgesLogs(settings));
});

for (
  const { ports, isRefused } of [
    { ports: ";2181", isRefused: false },
    { ports: ";2181;2281", isRefused: true },
    { ports: ";;0.0.0.0:2281", isRefused: true },
  ]
) {
  Deno.test(`a server line with ${ports} is read, and ${isRefused ? "prevents" : "permits"} a join`, () => {
    assert.equal(readServers([SERVER + ports], 2181, () => true)?.[0]?.id, "1");
    const own = ownLineDetails({
      myid: { code: 0, out: "1", err: "" },
      list: { code: 0, out: SERVER + ports, err: "" },
    });
    const before = seenOf([1, 2, 3]);
    const seen = withNode(before, "n1", { details: { ...before.nodes.n1?.details, ...own } });
    assert.equal(
      /TLS port/.test(zookeeperForbids(options, nodes, add("n4"), seen)?.evidence ?? ""),
      isRefused,
    );
  });
}

for (const command of ["recover", "restore"] as const) {
  Deno.test(`${command} is refused until the config has the TLS port of a server line`, () => {
    const { change, seen } = samplesOf(target, command)[0] ?? assert.fail();
    const listed = withNode(seen, "n1", { details: { tlsPortInList: true } });
    const refusal = (settings: Record<string, string>) =>
      zookeeperForbids({ ...options, settings }, nodes, change, listed);
    assert.match(refusal({})?.evidence ?? "", /TLS port/);
    assert.equal(refusal({ secureClientPort: "2281" }), undefined);
  });
}
