/** Which counts and digests of a server may be compared with those of another. */
import assert from "node:assert/strict";
import { fingerprintsOf, zookeeperComparison } from "../../../plugins/zookeeper/check/comparison.ts";
import { readZooKeeper } from "../../../plugins/zookeeper/check/read.ts";
import { readSession } from "../../../plugins/zookeeper/check/session.ts";
import { answered, view } from "../../unit/node/host.ts";
import { node, seenOf, withNode } from "../../unit/zookeeper/lists.ts";
import { nodes, options, recorded } from "../../unit/zookeeper/options.ts";

const asks = await recorded("leader");
const session = readSession(asks.read?.out ?? "") ?? assert.fail();
const srvr = (zxid: bigint): string => `Zxid: 0x${zxid.toString(16)}\nMode: leader\nNode count: 9\n`;
const comparison = zookeeperComparison(options);

Deno.test("a count is exact only if no other write came between it and the check's session", () => {
  const points = (zxid: string, closed?: string) =>
    fingerprintsOf(srvr(0x10n), { ...session, zxid, closed }).map(({ at, is, approximate }) =>
      `${at}: ${approximate ? "about " : ""}${is}`
    );
  assert.deepEqual(points("11", "12"), ["zxid 0x10: 9 znodes", "zxid 0x11: 9 znodes", "zxid 0x12: 9 znodes"]);
  assert.deepEqual(points("11", "13"), ["zxid 0x10: 9 znodes", "zxid 0x11: 9 znodes"]);
  assert.deepEqual(points("12", "13"), ["zxid 0x10: about 9 znodes"]);
});

Deno.test("a check has no fingerprints where sessions are local, because such a session gets no zxid", () => {
  const exact = { ...asks, srvr: answered(srvr(BigInt(`0x${session.zxid}`) - 1n)) };
  assert.ok(readZooKeeper(exact, options, nodes).view?.fingerprints?.length);
  const local = { ...exact, config: answered("localSessionsEnabled=true") };
  assert.equal(readZooKeeper(local, options, nodes).view?.fingerprints, undefined);
});

Deno.test("a comparison writes up to the next digest, and uses neither older digests nor those that are turned off", () => {
  const seen = withNode(seenOf([1, 2, 3]), "n2", { view: view({ index: 0x10000007en }) });
  assert.match(
    comparison.ask(node("n1"), seen),
    /^zk_compare 10\.90\.132\.11 2181 2 10\.90\.132\.12:2181 10\.90\.132\.13:2181$/m,
  );
  const digests = answered("80: 5\n100: 77\n180: 0\n");
  assert.deepEqual(comparison.read({ since: answered("128\n"), digests }, node("n1")), [
    { at: "zxid 0x100 (digest)", is: "digest 77" },
  ]);
});

Deno.test("counts are read once for each zxid; errors and answers that are cut off are left out", () => {
  const answer = (zxid: number, count: string, error = "00000000") =>
    `${error === "00000000" ? "00000014" : "00000010"}00000009${
      zxid.toString(16).padStart(16, "0")
    }${error}${count}`;
  const hex = answer(5, "00000007").repeat(2) + answer(6, "", "ffffff9a") + answer(7, "00000008") +
    answer(8, "00");
  const counts = comparison.read({ counts: answered(hex) }, node("n1"));
  assert.ok(counts.every(({ partial }) => partial?.includes("`hash`")));
  assert.deepEqual(counts.map(({ at, is }) => ({ at, is })), [
    { at: "zxid 0x5", is: "9 znodes" },
    { at: "zxid 0x7", is: "10 znodes" },
  ]);
});
