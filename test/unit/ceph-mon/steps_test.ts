/** Tests the state in which the steps of each case leave a node if they are interrupted at any point. */
import assert from "node:assert/strict";
import type { Case, Change } from "../../../mod.ts";
import { cephMon } from "../../../plugins/ceph-mon/mod.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { samplesOf } from "../../../src/plan/sample.ts";
import { host, target } from "../core_samples.ts";

const nodes = ["n1", "n2", "n3", "n4"].map(host);
const t = target("n1 n2 n3", "n1 n2 n3 n4");
const service = cephMon.bind({
  name: "storage",
  options: { ids: {}, createCluster: true, port: 3300, legacyPort: 6789 } as never,
  nodes,
});

/**
 * Returns the commands of the case, in order. If `joins` is set, the node was about to join a cluster with
 * that many monitors.
 */
function commandsOf(kind: Case, state: "empty" | "blank" = "empty", joins = 0): readonly string[] {
  const [sample] = samplesOf(t, kind);
  assert.ok(sample);
  const { change, seen } = sample;
  const name = nodeOf(change);
  const facts = name === undefined ? undefined : seen.nodes[name];
  const over = facts === undefined || name === undefined ? {} : {
    [name]: { ...facts, data: { ...facts.data, state }, ...(joins > 0 ? { joining: true as const } : {}) },
  };
  const members = joins > 0 ? seen.members.slice(0, joins) : seen.members;
  const steps = service.steps(change, {
    seen: { ...seen, members, nodes: { ...seen.nodes, ...over } },
    desired: t.desired,
    backup: false,
    joinTimeoutMs: 1,
  });
  return steps.flatMap(({ action }) =>
    action.do === "run" ? [renderCommand(action.command, () => "LATE")] : []
  );
}
const nodeOf = (change: Change): string | undefined =>
  "node" in change && change.node !== undefined ? change.node.name : undefined;

for (const kind of ["add", "replace", "repairWiped"] as const) {
  Deno.test(`${kind}: a joining node's unit is marked as disabled by Quorate before its fence is lifted`, () => {
    const commands = commandsOf(kind, "blank");
    const lifts = commands.filter((text) => text.includes("ceph_stage"));
    assert.equal(lifts.length, 1);
    assert.match(lifts[0] ?? "", /^quorate_mark storage joining && ceph_stage /);
  });
}

Deno.test("a bootstrap of monitors writes no mark of a join", () => {
  const commands = commandsOf("bootstrap");
  assert.ok(commands.some((text) => text.includes("ceph_stage")));
  assert.deepEqual(commands.filter((text) => text.includes("joining")), []);
});

Deno.test("the proof that a member's data was there stays until its latch is written", () => {
  const unmarked = (kind: Case) =>
    commandsOf(kind).filter((text) => /quorate_unmark[^&]*started/.test(text)).length;
  assert.equal(unmarked("repairWiped"), 0);
  assert.equal(unmarked("add"), 1, "of a bootstrap that went on without it");
});

Deno.test("a stopped joining monitor is restarted if the only other monitor cannot serve without it", () => {
  const starts = (joins: number) =>
    commandsOf("retire", "blank", joins).filter((text) => text.includes("quorate_start")).length;
  assert.deepEqual([starts(1), starts(2), starts(0)], [1, 0, 0]);
});

Deno.test("rebuild stops the monitor, then renames its data", () => {
  assert.deepEqual(commandsOf("rebuild").map((text) => text.split(" ")[0]), [
    "quorate_fence",
    "quorate_set_aside",
  ]);
});
