import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import type { HostNode, NodeFacts, PossibleCopy, RecordedMember } from "../../../src/model/facts/node.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { rosterOf } from "../../../src/model/quorum/roster.ts";
import { asPossibleCopy, movedData } from "../../../src/observe/moved_data.ts";
import { observe } from "../../../src/observe/observe.ts";
import { forbidsEffect } from "../../../src/rules/steps/effects.ts";
import { empty, input, sick, target, view } from "../core_samples.ts";
import { changed, latched, machine, unrecorded } from "./samples.ts";

const THREE = "n1 n2 n3";
const healthy = latched(unrecorded(THREE));
const member = healthy.members[2] ?? assert.fail();
const claims = ({ peerUrls }: RecordedMember, { address }: HostNode): boolean =>
  peerUrls.some((url) => url.includes(`/${address}:`));
const judge = { claims, drift: () => ({ settings: {} }), forbids: () => undefined };

/** The config gives these nodes other addresses than their members have. */
function configWithMoved(moved: string) {
  const config = target(THREE);
  const nodes = config.nodes.map((node) =>
    moved.includes(node.name) ? { ...node, address: node.address.replace("0.0.", "0.9.") } : node
  );
  return { ...config, nodes, desired: nodes };
}

const stopped = (facts: Partial<NodeFacts>, before = healthy): Observation =>
  changed(before, "n3", { process: "no", ...facts }, sick);
const sharedIds = latched(changed(unrecorded(THREE), "n2", { machine: machine("n3") }));

const cases = [
  { node: "the recorded machine", seen: stopped({}), original: "silent", isCopy: false },
  { node: "the recorded machine", seen: stopped({}), original: "answers", isCopy: true },
  { node: "the recorded machine", seen: stopped({}), original: "untested", isCopy: true },
  { node: "another machine", seen: stopped({ machine: machine("x") }), original: "silent", isCopy: true },
  { node: "a machine with a shared id", seen: stopped({}, sharedIds), original: "silent", isCopy: true },
  {
    node: "a wiped clone",
    seen: stopped({ ...empty, machine: machine("x") }),
    original: "silent",
    isCopy: true,
  },
  {
    node: "a machine with a shared id behind NAT",
    seen: stopped({}, sharedIds),
    moved: THREE,
    original: "silent",
    isCopy: false,
  },
  {
    node: "another machine at the recorded address",
    seen: stopped({ machine: machine("x") }),
    moved: "",
    original: "answers",
    isCopy: false,
  },
] as const;

for (const { node, seen, original, isCopy, ...rest } of cases) {
  Deno.test(`${node} ${isCopy ? "may be" : "is not"} a copy if the recorded address is "${original}"`, () => {
    const { nodes } = configWithMoved("moved" in rest ? rest.moved : "n3");
    const moved = movedData(judge, nodes, seen).find(({ node }) => node.name === "n3");
    assert.equal(
      moved !== undefined && asPossibleCopy(judge, nodes, seen, moved, original) !== undefined,
      isCopy,
    );
  });
}

Deno.test("movedData() does not take a machine that 0.6.0 recorded by its placeholder for another one", () => {
  const seen = stopped({ machine: { ...machine("system"), placeholderId: "n3" } });
  assert.deepEqual(movedData(judge, configWithMoved("n3").nodes, seen).map(({ machine }) => machine), [
    "unknown",
  ]);
});

const copy = (original: PossibleCopy["original"]): PossibleCopy => ({
  clusterId: healthy.clusterId ?? "",
  memberId: member.id,
  recordedAt: "10.0.0.3",
  machine: "other",
  original,
});
const withCopy = (original: PossibleCopy["original"]): Observation =>
  stopped({ machine: machine("x"), possibleCopy: copy(original) });

Deno.test("classify() removes the member of a copy whose original is silent, where the service has new ids", () => {
  const verdict = classify(
    input(configWithMoved("n3"), withCopy("silent"), { judge: { ...judge, newIds: () => "always" } }),
  );
  assert.ok(verdict.kind === "change" && verdict.change.case === "remove");
  assert.equal(verdict.change.diskMayReturn, true);
});

Deno.test("classify() asks for a rebuild of a copy where the service has no new ids", () => {
  const verdict = classify(input(configWithMoved("n3"), withCopy("silent"), { judge }));
  assert.ok(verdict.kind === "refused");
  assert.deepEqual(verdict.refusals[0]?.remedies, [{ do: "quorate", args: ["rebuild", "kv", "n3"] }]);
});

Deno.test("classify() refuses the rebuild of a copy while its original answers", () => {
  const request = { do: "rebuild", node: "n3" } as const;
  const verdict = classify(input(configWithMoved("n3"), withCopy("answers"), { judge, request }));
  assert.ok(verdict.kind === "refused");
  assert.equal(verdict.refusals[0]?.reason?.kind, "possibleCopy");
});

Deno.test("forbidsEffect() lets no playbook start a copy, or give it the member's address", () => {
  const effects = [
    { does: "starts", node: "n3", as: "itself" },
    { does: "updatesPeerUrl", member: member.id, peerUrl: "http://10.0.9.3:2380" },
  ] as const;
  for (const effect of effects) {
    assert.equal(forbidsEffect(stopped({}), effect), undefined);
    assert.equal(forbidsEffect(withCopy("silent"), effect)?.reason?.kind, "possibleCopy");
  }
});

Deno.test("rosterOf() keeps the machine of the original", () =>
  assert.equal(rosterOf(withCopy("silent")).find(({ node }) => node === "n3")?.machine, "n3"));

Deno.test("observe() finds no quorum if only a copy reports one", () => {
  const serving = {
    ...healthy.nodes.n3 ?? assert.fail(),
    view: view(member.id, { members: healthy.members }),
  };
  const reader = { name: "kv", claims, caughtUp: () => "no" as const };
  const nodes = configWithMoved("n3").nodes.slice(2);
  const answers = { facts: { n3: serving }, peers: {}, at: 0 };
  assert.equal(observe(reader, nodes, answers).state, "held");
  const seen = observe(reader, nodes, { ...answers, copies: { n3: copy("silent") } });
  assert.notEqual(seen.state, "held");
  assert.equal(seen.conflicts[0]?.reason?.kind, "possibleCopy");
});
