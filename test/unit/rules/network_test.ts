/** S28: blocked paths lower the margin, and keep a node from joining. */
import assert from "node:assert/strict";
import { pathsBetween, withoutAlternatives } from "../../../src/engine/probes/network_paths.ts";
import { sharedSubnet } from "../../../src/engine/probes/port_probe.ts";
import { endpointIn } from "../../../src/model/network/endpoint.ts";
import type { BlockedPath } from "../../../src/model/network/network.ts";
import { forbidsEffect } from "../../../src/rules/steps/effects.ts";
import { recount } from "../../../src/playbook/projection.ts";
import { joinBlocked } from "../../../src/rules/quorum/s28_network.ts";
import { crashed } from "../classify/judge.ts";
import { cluster, idOf, type Over, target } from "../core_samples.ts";
import { type PathTest, writePathsOf } from "../../../src/engine/probes/write_paths.ts";

/**
 * Parses blocked paths: "n2>n3" means that n2 cannot reach the port of n3. Paths of the leader n1 still work
 * in the other direction (`bridged`).
 */
const blocked = (words: string, use: BlockedPath["use"] = "peer"): BlockedPath[] =>
  words.split(" ").map((word) => {
    const [from = "", to = ""] = word.split(">");
    const port = use === "peer" ? 2380 : 2379;
    const bridged = word.includes("n1") && { bridged: true as const };
    return { from, to, address: to, port, use, why: "timed out", ...bridged };
  });
const seen = (members: string, paths: BlockedPath[], over: Over = {}) =>
  recount({ ...cluster(target(members), members, over), blocked: paths });

Deno.test("the margin counts only voters that all reach each other's peer ports", () => {
  assert.equal(seen("n1 n2 n3", blocked("n2>n3")).quorum.margin, 0);
  assert.equal(seen("n1 n2 n3", blocked("n2>n3", "client")).quorum.margin, 1);
  assert.equal(seen("n1 n2 n3 n4 n5", blocked("n2>n5 n3>n5 n4>n5 n1>n5")).quorum.margin, 1);
  assert.equal(seen("n1 n2 n3 n4 n5", blocked("n2>n3 n4>n5")).quorum.margin, 0);
  // The leader still reaches a majority.
  assert.equal(seen("n1 n2 n3", blocked("n1>n2 n1>n3 n2>n3")).quorum.margin, 0);
});

Deno.test("a refusal says once that a firewall can cause the error `no route to host`", () => {
  const paths = blocked("n1>n4 n2>n4 n3>n4").map((path) => ({ ...path, why: "no route to host" }));
  assert.equal(
    joinBlocked(paths, ["n4"], ["n1", "n2", "n3", "n4"])?.evidence,
    "n4 cannot get a vote: n1 cannot reach n4 at n4, peer port 2380 (rejected by a firewall, or no route to host); " +
      "n2 cannot reach n4 at n4, peer port 2380; n3 cannot reach n4 at n4, peer port 2380",
  );
});

Deno.test("the only member that connects the others is not restarted, and a dead one is still removed", () => {
  const star = seen("n1 n2 n3", blocked("n2>n3 n3>n2"));
  const stop = forbidsEffect(star, { does: "restarts", node: "n1", elects: true });
  assert.deepEqual(stop?.reason, { kind: "pathBlocked", from: "n2", to: "n3", port: 2380 });
  assert.equal(forbidsEffect(star, { does: "restarts", node: "n2" }), undefined);
  const hurt = seen("n1 n2 n3", blocked("n1>n2"), crashed("n3"));
  assert.equal(forbidsEffect(hurt, { does: "removes", member: idOf(hurt, "n3") }), undefined);
});

Deno.test("a stop counts only on paths that are proven to carry large writes", () => {
  const paths = blocked("n2>n3");
  const after = (...results: readonly PathTest[1][]) => {
    const tests = paths.flatMap((path) => results.map((result): PathTest => [path, result]));
    const { lossy, unproven } = writePathsOf(tests, paths);
    const now = { ...seen("n1 n2 n3", [...lossy]), unprovenPaths: unproven };
    assert.equal(forbidsEffect(now, { does: "pauses", node: "n2" }), undefined);
    return forbidsEffect(now, { does: "pauses", node: "n1", elects: true })?.reason;
  };
  const reason = { kind: "pathBlocked", from: "n2", to: "n3", port: 2380 };
  assert.deepEqual(after("ok", "lost"), { ...reason, largePackets: "lost" });
  assert.deepEqual(after("unknown", "unknown"), { ...reason, largePackets: "unknown" });
  assert.equal(after("unknown", "ok"), undefined);
});

Deno.test("the leader after a stop must get large writes to a majority, whichever member wins", () => {
  const five = (words: string) =>
    seen("n1 n2 n3 n4 n5", blocked(words).map(({ bridged: _, ...path }) => ({ ...path, onlyLarge: true })));
  const weakLeader = five("n1>n2 n1>n3");
  const weakFollower = five("n5>n2 n5>n3 n5>n4");
  assert.equal(weakLeader.quorum.margin, 0);
  assert.equal(forbidsEffect(weakLeader, { does: "pauses", node: "n4" })?.rule, "S28");
  assert.equal(forbidsEffect(weakFollower, { does: "pauses", node: "n1", elects: true })?.rule, "S28");
  assert.equal(forbidsEffect(weakFollower, { does: "pauses", node: "n5" }), undefined);
});

Deno.test("a blocked path in either direction keeps a node from joining, and the refusal names it", () => {
  for (const path of ["n2>n4", "n4>n2"]) {
    const refusal = joinBlocked(blocked(path, "client"), ["n4"], ["n1", "n2", "n4"]);
    const [from, to] = path.split(">");
    assert.deepEqual(refusal?.reason, { kind: "pathBlocked", from, to, port: 2379 });
  }
  assert.equal(joinBlocked(blocked("n1>n2"), ["n4"], ["n1", "n2", "n4"]), undefined);
});

Deno.test("a member that nobody reaches can be replaced, but it does not excuse the new node's firewall", () => {
  const staying = ["n1", "n2", "n4"];
  assert.equal(joinBlocked(blocked("n1>n3 n2>n3 n4>n3"), ["n4"], staying), undefined);
  assert.equal(joinBlocked(blocked("n4>n3"), ["n4"], staying)?.rule, "S28");
  assert.equal(joinBlocked(blocked("n1>n3 n3>n4"), ["n4"], staying)?.rule, "S28");
});

Deno.test("the members share a subnet only if it contains all their addresses", () => {
  const shown = "1: lo    inet 127.0.0.1/8 scope host\n2: eth0    inet 10.0.0.11/24 brd\n" +
    "3: eth1    inet 172.29.7.11/24 brd\n3: eth1    inet6 fd00::11/64 scope global\n";
  assert.equal(sharedSubnet(shown, ["172.29.7.11", "172.29.7.12"]), "172.29.7.11/24");
  assert.equal(sharedSubnet(shown, ["fd00::11", "fd00::12"]), "fd00::11/64");
  assert.equal(sharedSubnet(shown, ["172.29.7.11", "172.29.8.12"]), undefined);
  assert.equal(sharedSubnet(shown, ["172.29.7.11", ""]), undefined);
});

Deno.test("a voter behind a firewall may still vote, so it is not removed while another one is down", () => {
  const removal = (over?: Parameters<typeof seen>[2]) => {
    const now = seen("n1 n2 n3 n4 n5", blocked("n1>n4 n2>n4 n3>n4"), over);
    return forbidsEffect(now, { does: "removes", member: idOf(now, "n4") })?.rule;
  };
  assert.equal(removal(), undefined);
  assert.equal(removal(crashed("n5")), "S7");
});

Deno.test("the endpoints of all services are read, and a wildcard is none", () => {
  const urls = [
    "https://a.example:2380",
    "[fd00::1]:2888:3888",
    "v2:10.0.0.1:3300/0",
    "0.0.0.0:2888:3888",
    "x://n1",
  ];
  assert.deepEqual(urls.map(endpointIn), [
    { host: "a.example", ports: [2380] },
    { host: "fd00::1", ports: [2888, 3888] },
    { host: "10.0.0.1", ports: [3300] },
    undefined,
    undefined,
  ]);
});

Deno.test("a voter is tested at its recorded hosts, of which one has to be reachable", () => {
  const { nodes: [a, b] } = target("n1 n2");
  const [first, second] = seen("n1 n2", []).members;
  assert.ok(a && b && first && second);
  const service = {
    ports: () => [{ port: 1, use: "peer" } as const],
    claims: ({ id }: { id: string }) => id === first.id,
  };
  const paths = pathsBetween(service, [
    { node: a, member: first },
    { node: b, member: { ...second, peerUrls: ["x:2", "y:2"] } },
  ]);
  assert.deepEqual(paths.map((p) => [p.to, p.address, p.port, p.configured]), [
    ["n1", a.address, 1, undefined],
    ["n2", "x", 2, b.address],
    ["n2", "y", 2, b.address],
  ]);
  const failed = paths.slice(1).map((p) => ({ ...p, why: "timed out" }));
  assert.deepEqual([withoutAlternatives(paths, failed.slice(1)), withoutAlternatives(paths, failed)], [
    [],
    failed,
  ]);
});

Deno.test("a follower that cannot reach the leader's recorded endpoint is not stopped, but that leader is", () => {
  const now = seen("n1 n2 n3", blocked("n2>n1 n3>n1").map((p) => ({ ...p, configured: "10.0.0.1" })));
  const stop = forbidsEffect(now, { does: "restarts", node: "n2" });
  assert.match(
    stop?.unblock ?? "",
    /^make n1:2380 lead to n1 from n2, or set 10\.0\.0\.1 as the advertised address of n1, which needs a restart;/,
  );
  assert.equal(forbidsEffect(now, { does: "restarts", node: "n1", elects: true }), undefined);
});
