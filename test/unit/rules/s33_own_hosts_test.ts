import assert from "node:assert/strict";
import type { FormerHost, NodeFacts } from "../../../src/model/facts/node.ts";
import { copyMark, formerClusters, type Observation } from "../../../src/model/facts/observation.ts";
import { judgeSuccession, withLineage } from "../../../src/classify/no_quorum/lineage.ts";
import type { Lineage, OldCluster, OldHost } from "../../../src/model/history/old_cluster.ts";
import { foreignHost } from "../../../src/rules/identity/s33_own_hosts.ts";
import { isUnconfirmedCopy, nameOfCopy } from "../../../src/model/policy/unconfirmed_copy.ts";
import { clusterId, holds, host, idOf, recorded, target, view } from "../core_samples.ts";
import { changed, latched, unrecorded } from "../machines/samples.ts";

const cluster = latched(unrecorded("n1 n2 n3"));
const member = { clusterId, memberId: idOf(cluster, "n3"), machine: "n3", isGivenUp: false };
const removed = { ...cluster, members: cluster.members.slice(0, 2) };

function withFormer(...former: readonly string[]): Observation {
  const { latch } = cluster.nodes.n1 ?? assert.fail();
  assert.ok(typeof latch === "object");
  return changed(cluster, "n1", { latch: { ...latch, former } });
}

const ofOldCluster = { ...member, clusterId: "old" };
const oldData: Partial<NodeFacts> = { ...holds(ofOldCluster), latch: "none" };
const ownQuorum = { view: view(member.memberId, { members: [recorded(member.memberId, "n3")] }) };

const hosts: readonly { host: string; former: FormerHost; seen: Observation; why?: RegExp }[] = [
  { host: "a member in the roster", former: member, seen: cluster },
  { host: "a removed member in the roster", former: member, seen: removed },
  {
    host: "a host that only the manager knows",
    former: { ...member, machine: "x" },
    seen: cluster,
    why: /no record/,
  },
  {
    host: "a member of another cluster",
    former: member,
    seen: changed(cluster, "n3", oldData),
    why: /another cluster/,
  },
  {
    host: "a host whose unit uses other data",
    former: member,
    seen: changed(cluster, "n3", {
      data: { state: "unknown", identity: member, place: undefined, isElsewhere: true },
    }),
    why: /other data/,
  },
  {
    host: "a removed member that serves",
    former: member,
    seen: changed(removed, "n3", ownQuorum),
    why: /another quorum/,
  },
  {
    host: "a host that was given up",
    former: { ...ofOldCluster, isGivenUp: true },
    seen: changed(withFormer("old"), "n3", oldData),
  },
  { host: "a host of the predecessor", former: ofOldCluster, seen: withFormer("old"), why: /no operator/ },
  {
    host: "a host that an aborted recovery has given up",
    former: { ...ofOldCluster, isGivenUp: true },
    seen: cluster,
    why: /no record/,
  },
  {
    host: "a host of the original",
    former: { ...ofOldCluster, isGivenUp: true },
    seen: withFormer("old", copyMark("old")),
    why: /only a copy/,
  },
];

for (const { host: title, former, seen, why } of hosts) {
  Deno.test(`foreignHost() ${why ? "protects" : "permits"} ${title}`, () => {
    const config = target("n1 n2");
    const nodes = [...config.nodes, { ...host("n3"), former }];
    assert.match(
      foreignHost({ ...config, nodes }, seen, ["n1", "management", "n3"])?.evidence ?? "",
      why ?? /^$/,
    );
  });
}

Deno.test("foreignHost() protects a host that the run does not know", () =>
  assert.equal(foreignHost(target("n1 n2"), cluster, ["n3"])?.rule, "S33"));

Deno.test("formerClusters() counts the original of a copy only while the recovery has fenced all its data", () => {
  const copy = withFormer("old", copyMark("old"));
  assert.ok(formerClusters(changed(copy, "n4", { ...oldData, decider: "n1" }).nodes).has("old"));
  assert.ok(!formerClusters(changed(copy, "n4", oldData).nodes).has("old"));
  assert.ok(formerClusters(changed(withFormer("old"), "n4", oldData).nodes).has("old"));
});

Deno.test("a confirmation holds for a copy and its successors, but not for a copy of that copy", () => {
  const confirmed = target("n1", "n1", { confirmedCopy: "first" });
  const copy = { kind: "copy", oldId: "old", copyName: "first", why: "serves", hosts: [] } as const;
  const successor = {
    kind: "successor",
    oldId: "new",
    copyName: "first",
    givenUp: [],
    unfenced: [],
  } as const;
  const former = withLineage([], copy);
  const after = (lineage: Lineage) => {
    const seen = withFormer(...withLineage(former, lineage));
    return [nameOfCopy(confirmed, seen), isUnconfirmedCopy(confirmed, seen)];
  };

  assert.ok(isUnconfirmedCopy(target("n1"), withFormer(...former)));
  assert.ok(isUnconfirmedCopy({ ...target("n1"), recordedCopyName: "first" }));
  assert.deepEqual(after(successor), ["first", false]);
  assert.deepEqual(after({ ...copy, oldId: "new", copyName: "second" }), ["second", true]);
});

Deno.test("a cluster that replaces the original on the hosts of a copy is no copy", () => {
  const former = withLineage(["copy"], {
    kind: "copy",
    oldId: "old",
    copyName: "first",
    why: "serves",
    hosts: [],
  });
  const successor = {
    kind: "successor",
    oldId: "old",
    copyName: undefined,
    givenUp: [],
    unfenced: [],
  } as const;
  assert.deepEqual(withLineage(former, successor), ["copy", "old"]);
});

const outside = (...states: readonly OldHost["state"][]): readonly OldHost[] =>
  states.map((state, at) => ({
    name: `n${at}`,
    addresses: [`10.0.0.${at}`],
    state,
    isVoter: true,
    isRecorded: true,
  }));
const silent = outside("silent", "silent", "silent");

const successions: readonly {
  when: string;
  old: Partial<OldCluster>;
  gone?: readonly string[];
  result: string;
}[] = [
  {
    when: "it serves",
    old: { outside: outside("serves", "silent", "silent") },
    gone: ["n1", "n2"],
    result: "copy",
  },
  {
    when: "a majority answers",
    old: { outside: outside("answers", "answers", "silent") },
    gone: ["n2"],
    result: "copy",
  },
  {
    when: "it serves, and clones have its machine ids",
    old: { outside: outside("serves"), renumbered: ["n1", "n2"] },
    result: "copy",
  },
  {
    when: "it serves, and the config has a member",
    old: { outside: outside("serves", "serves"), ownHosts: ["n2"] },
    result: "S19",
  },
  {
    when: "it serves at an address that is said to be gone",
    old: { outside: outside("serves", "serves") },
    gone: ["10.0.0.1"],
    result: "S19",
  },
  { when: "it is silent", old: { outside: silent }, result: "copy" },
  { when: "nothing lists its voters", old: {}, result: "copy" },
  { when: "a host is given up by its name", old: { outside: silent }, gone: ["n1"], result: "successor n1" },
  {
    when: "names are gone beside clones",
    old: { outside: silent, hasClones: true },
    gone: ["n1"],
    result: "copy",
  },
  {
    when: "an address is gone beside clones",
    old: { outside: silent, hasClones: true },
    gone: ["10.0.0.1"],
    result: "successor n1",
  },
  {
    when: "the config has a member",
    old: { outside: outside("answers", "silent"), ownHosts: ["n2"] },
    result: "successor",
  },
  { when: "its machines were renumbered", old: { renumbered: ["n1", "n2", "n3"] }, result: "successor" },
];

for (const { when, old, gone = [], result } of successions) {
  Deno.test(`judgeSuccession() gives "${result}" for an old cluster if ${when}`, () => {
    const empty = { clusterId: "old", ownHosts: [], renumbered: [], hasClones: false, outside: [] };
    const found = judgeSuccession({ ...empty, ...old }, { gone, token: "token" });
    if (!("kind" in found)) return assert.equal(found.rule, result);
    const givenUp = found.kind === "successor" ? found.givenUp.map(({ name }) => name) : [];
    assert.equal([found.kind, ...givenUp].join(" "), result);
  });
}

Deno.test("a cluster that gets another cluster's snapshot is a copy, even if it gives up one of its own hosts", () => {
  const dead = {
    name: "n3",
    addresses: ["192.0.2.3"],
    state: "silent",
    isVoter: true,
    isRecorded: true,
  } as const;
  const old = {
    clusterId: "staging",
    copyName: undefined,
    ownHosts: ["n1", "n2"],
    renumbered: [],
    hasClones: false,
    getsForeignData: true,
    outside: [dead],
  };
  for (const cluster of [old, { ...old, ownHosts: [], renumbered: old.ownHosts }]) {
    const found = judgeSuccession(cluster, { gone: ["n3"], token: "token" });
    assert.ok("kind" in found && found.copyName !== undefined);
  }
});
