import assert from "node:assert/strict";
import { findRetirees } from "../../../src/classify/membership/retire.ts";
import { findStrandedMembers } from "../../../src/classify/repairs/stranded_members.ts";
import type { HostNode, NodeFacts, RecordedMember } from "../../../src/model/facts/node.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { forbidsSetAside } from "../../../src/rules/data/s15_set_aside.ts";
import { empty, input, masked, sick, target, view } from "../core_samples.ts";
import { changed, dataDisk, latched, machine, rootDisk, unrecorded } from "./samples.ts";

const THREE = "n1 n2 n3";
const FOUR = "n1 n2 n3 n4";
const healthy = changed(latched(unrecorded(THREE)), "n3", { view: view("a300000000000000") });
const { data, latch } = healthy.nodes.n3 ?? assert.fail();
assert.ok(typeof latch === "object");

const cloned = (facts: Partial<NodeFacts> = {}): Observation =>
  changed(healthy, "n4", { data, latch, ...facts });

Deno.test("findRetirees() retires a stopped clone only if it is under members:", () => {
  assert.equal(forbidsSetAside(cloned(), "n4"), undefined);
  assert.equal(findRetirees(input(target(FOUR), cloned()))[0]?.kind, "change");
  assert.deepEqual(findRetirees(input(target(THREE, FOUR), cloned())), []);
});

Deno.test("findRetirees() retires a clone to which an installer has given another id", () => {
  const seen = cloned({ data: { ...data, identity: { clusterId: latch.clusterId, memberId: "4" } } });
  const change = { case: "retire", node: target(FOUR).nodes[3], staleId: "4" };
  assert.deepEqual(findRetirees(input(target(FOUR), seen)), [{ kind: "change", change }]);
});

const doubtfulClones: Readonly<Record<string, Observation>> = {
  "it runs": cloned({ process: "yes" }),
  "it is also a broker": cloned({ sharesProcess: true }),
  "its latch is of another cluster": cloned({ latch: { ...latch, clusterId: "other" } }),
  "it has no latch": cloned({ latch: "none" }),
  "it has the machine id of the original": cloned({ machine: machine("n3") }),
  "its log is on a disk that may be shared": cloned({ machine: machine("n4", [rootDisk, dataDisk]) }),
  "the original is unhealthy": changed(cloned(), "n3", {}, sick),
  "the original has not answered": changed(cloned(), "n3", { view: undefined }),
};

for (const [doubt, seen] of Object.entries(doubtfulClones)) {
  Deno.test(`S15 keeps the data of a clone if ${doubt}`, () => {
    assert.equal(forbidsSetAside(seen, "n4")?.rule, "S15");
    assert.deepEqual(findRetirees(input(target(FOUR), seen)), []);
  });
}

const renumbered = { staleAddress: "10.0.9.3", addresses: { all: ["10.0.0.3"], named: [] } };
const olderData = { ...data, identity: { clusterId: latch.clusterId, memberId: "removed" } };
const rolledBack = { data: olderData, latch: { ...latch, memberId: "removed" } };

const unstarted = (founders: string): Partial<NodeFacts> => ({
  ...empty,
  latch: "none",
  intent: { token: "token", members: founders.split(" ") },
});

interface Case {
  readonly state: string;
  readonly facts: Partial<NodeFacts>;
  /** The nodes whose configured address equals the address of their member. */
  readonly atAddress?: string;
  readonly isRemoved?: true;
}

const cases: readonly Case[] = [
  { state: "has a new address", facts: renumbered, isRemoved: true },
  {
    state: "lacks the address in the config",
    facts: { ...renumbered, addresses: { all: ["10.0.8.3"], named: [] } },
  },
  { state: "is behind NAT, like its peers", facts: renumbered, atAddress: "" },
  { state: "is a copy at a new address", facts: { ...renumbered, machine: machine("other") } },
  { state: "has a new address and a masked unit", facts: { ...renumbered, ...masked } },
  { state: "was rolled back to a removed member", facts: rolledBack, isRemoved: true },
  { state: "missed a bootstrap with other members", facts: unstarted(FOUR), isRemoved: true },
  { state: "can still finish its bootstrap", facts: unstarted(THREE) },
  { state: "has old data, but its present latch", facts: { data: olderData } },
  { state: "is the member's predecessor", facts: { ...rolledBack, machine: machine("other") } },
];

for (const { state, facts, atAddress = "n1 n2", isRemoved } of cases) {
  Deno.test(`findStrandedMembers() ${isRemoved ? "removes" : "keeps"} a member whose machine ${state}`, () => {
    const base = input(target(THREE), changed(healthy, "n3", { process: "no", ...facts }, sick));
    const claims = (_member: RecordedMember, node: HostNode): boolean => atAddress.includes(node.name);
    const found = findStrandedMembers({ ...base, judge: { ...base.judge, claims, newIds: () => "onJoin" } });
    assert.deepEqual(found.map(({ kind }) => kind), isRemoved ? ["change"] : []);
  });
}
