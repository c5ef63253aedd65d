import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import { whyNotReplaced } from "../../../src/classify/membership/replaced_line.ts";
import type { HostNode, RecordedMember } from "../../../src/model/facts/node.ts";
import { memberOn, type Observation } from "../../../src/model/facts/observation.ts";
import { project } from "../../../src/playbook/projection.ts";
import { text } from "../classify/judge.ts";
import { host, idOf, input, masked, sick, target, unreachable } from "../core_samples.ts";
import { changed, latched, machine, unrecorded } from "./samples.ts";

const three = latched(unrecorded("n1 n2 n3"));
const four = latched(unrecorded("n1 n2 n3 n4"));
const dead = changed(three, "n3", {}, sick);
const afterReplacement = latched(project(four, { does: "removes", member: idOf(four, "n4") }));
const moved = { ...host("n3"), address: "10.0.0.9" };

interface Edit {
  readonly edit: string;
  /** The nodes that replace n3 in the config. */
  readonly lines: readonly HostNode[];
  readonly seen?: Observation;
  /** The cluster when the config last had n1, n2 and n3. */
  readonly before?: Observation;
  readonly spares?: readonly HostNode[];
  /** The manager has seen the removal of n3. */
  readonly removed?: object;
  readonly why?: RegExp;
}

const edits: readonly Edit[] = [
  { edit: "a new line", lines: [host("n4")] },
  { edit: "a new line whose host has joined already", lines: [host("n4")], seen: four },
  { edit: "a new address of a dead member", lines: [moved], seen: dead },
  {
    edit: "a new address while a spare votes",
    lines: [moved],
    seen: changed(four, "n3", {}, sick),
    spares: [host("n4")],
  },
  { edit: "a truncated config", lines: [], why: /incomplete/ },
  {
    edit: "a config that is reverted during a replacement",
    lines: [host("n4")],
    seen: four,
    before: four,
    why: /no new host/,
  },
  { edit: "a reverted config", lines: [host("n4")], seen: afterReplacement, why: /n4 has left/ },
  {
    edit: "a reverted config whose address has a new machine",
    lines: [host("n4")],
    seen: changed(afterReplacement, "n4", { machine: machine("new") }),
    why: /n4 has left/,
  },
  {
    edit: "an unreachable address",
    lines: [host("n4")],
    seen: changed(dead, "n4", unreachable),
    why: /can be reached/,
  },
  { edit: "a new address of a working member", lines: [moved], why: /may be a mistake/ },
  {
    edit: "a member that another manager has added again",
    lines: [host("n4")],
    seen: four,
    removed: {},
    why: /joined again/,
  },
];

for (const { edit, lines, seen = three, before = three, spares = [], removed, why } of edits) {
  Deno.test(`whyNotReplaced() ${why ? "rejects" : "accepts"} ${edit}`, () => {
    const desired = [host("n1"), host("n2"), ...lines];
    const claims = ({ peerUrls }: RecordedMember, { address }: HostNode) => peerUrls.join().includes(address);
    const situation = {
      target: { ...target(""), desired, spares, nodes: desired },
      seen: changed(seen, "n3", {}, { node: undefined }),
      service: { claims },
    };
    const last = {
      name: "n3",
      desired: ["10.0.0.1", "10.0.0.2", "10.0.0.3"],
      members: before.members.map(({ id }) => id),
      ...removed && { removed },
    };
    assert.match(whyNotReplaced(situation, memberOn(seen, "n3") ?? assert.fail(), last) ?? "", why ?? /^$/);
  });
}

Deno.test("whyNotReplaced() names the setting with which a removed member may have added itself", () => {
  const service = { claims: () => false, selfJoin: { setting: "auto.join", displaced: () => undefined } };
  const last = { name: "n3", desired: [], members: [], removed: {} };
  const member = memberOn(three, "n3") ?? assert.fail();
  assert.match(
    whyNotReplaced({ target: target(""), seen: three, service }, member, last) ?? "",
    /auto\.join/,
  );
});

Deno.test("classify() removes the member of a former host only with a join, or after it", () => {
  const listed = target("n1 n2 n4");
  const extended = { ...listed, nodes: [...listed.nodes, { ...host("n3"), formerName: "n3" }] };
  const verdictOf = (seen: Observation): string => text(classify(input(extended, seen)));
  const gone = changed(dead, "n3", unreachable);
  assert.equal(verdictOf(gone), "replace n3→n4 dead");
  assert.equal(verdictOf(changed(gone, "n4", masked)), "refused S17 masked");
  assert.equal(verdictOf(four), "remove n3");
});

Deno.test("classify() keeps the data of a former host while a rollback is undecided", () => {
  const rollback = {
    counter: "revision",
    committed: "9",
    committedMs: 0,
    found: "7",
    foundMs: 1,
    hasBackups: true,
  };
  const listed = target("n1 n2 n4");
  const extended = { ...listed, nodes: [...listed.nodes, { ...host("n3"), formerName: "n3" }] };
  const returned = latched(project(four, { does: "removes", member: idOf(four, "n3") }));
  for (const [seen, change] of [[three, "replace n3→n4"], [returned, "retire n3"]] as const) {
    assert.equal(text(classify(input(extended, seen))), change);
    assert.equal(text(classify(input(extended, { ...seen, rollback }))), "refused S32");
  }
});

Deno.test("whyNotReplaced() accepts the replaced line of a voting spare, but not a deleted one", () => {
  const seen = changed(dead, "n3", {}, { node: undefined });
  const desired = ["n1", "n2", "n5", "n3"].map((name) => host(name).address);
  const last = { name: "n3", isSpare: true, desired, members: three.members.map(({ id }) => id) } as const;
  const whyNot = (...spares: readonly HostNode[]): string | undefined => {
    const situation = { target: { ...target("n1 n2 n5"), spares }, seen, service: { claims: () => false } };
    return whyNotReplaced(situation, memberOn(dead, "n3") ?? assert.fail(), last);
  };
  assert.equal(whyNot(host("n4")), undefined);
  assert.match(whyNot() ?? "", /incomplete/);
});
