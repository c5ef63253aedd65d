/** Checks the version range of each known ZooKeeper bug against ZooKeeper's repository and security page. */
import assert from "node:assert/strict";
import { zookeeperFaults } from "../../../plugins/zookeeper/versions/advisories.ts";
import { parseVersion } from "../../../src/playbook/formats/version.ts";

const has = (text: string, code: string): boolean =>
  zookeeperFaults.of(parseVersion(text) ?? assert.fail(text)).some((a) => a.code === code);

/** The last release with each fault, and the first without. */
const ends: Readonly<Record<string, string>> = {
  gapInLog: "3.9.3 3.9.4",
  lostWhileJoining: "3.8.4 3.8.5, 3.9.1 3.9.2",
  uncommittedKept: "3.5.9 3.5.10, 3.6.2 3.6.3",
  strangersJoin: "3.7.1 3.7.2, 3.8.2 3.8.3, 3.9.0 3.9.1",
  watchShowsMore: "3.7.2 3.8.4, 3.8.3 3.8.4, 3.9.1 3.9.2",
  reverseDns: "3.8.5 3.8.6, 3.9.4 3.9.5",
  adminByHeader: "3.9.2 3.9.3",
  adminRestores: "3.9.3 3.9.4",
};

Deno.test("each advisory of ZooKeeper stops applying at the release that fixes it", () => {
  assert.deepEqual(zookeeperFaults.all.map((a) => a.code), Object.keys(ends));
  for (const [code, versions] of Object.entries(ends)) {
    for (const [last = "", first = ""] of versions.split(", ").map((two) => two.split(" "))) {
      assert.deepEqual([has(last, code), has(first, code)], [true, false], `${code}: ${last}, ${first}`);
    }
  }
});

Deno.test("the worst known bug of the leader's version is reported, with the release to upgrade to", () => {
  assert.match(
    zookeeperFaults.advice("3.9.3") ?? "",
    /^ZooKeeper 3\.9\.3 may lose acknowledged writes .*: upgrade to 3\.9\.5$/,
  );
  assert.match(
    zookeeperFaults.advice("3.7.2") ?? "",
    /^ZooKeeper 3\.7 has had no fixes since 2024-02-02: upgrade to 3\.8$/,
  );
  assert.equal(zookeeperFaults.advice("3.9.6"), undefined);
});
