/** The decisions of `check --on` that need no host. */
import assert from "node:assert/strict";
import {
  pluginObjections,
  remainsObjections,
  searchObjections,
} from "../../../src/authoring/on_hosts/emptiness.ts";
import { SCENARIO_KEYS, selected } from "../../../src/authoring/on_hosts/selection.ts";
import { differences } from "../../../src/authoring/conformance/differences.ts";
import { isDueToCommand } from "../../../src/authoring/on_hosts/attribution.ts";
import type { Effect } from "../../../src/playbook/dsl/effect.ts";
import { project } from "../../../src/playbook/projection.ts";
import { forbidsEffect } from "../../../src/rules/steps/effects.ts";
import { TEST_SERVICE } from "../../../src/rules/hosts/test_hosts.ts";
import { cluster, holds, idOf, target, unreachable } from "../core_samples.ts";

const seen = cluster(target("n1 n2 n3", "n1 n2 n3 n4"), "n1 n2 n3");
const member = seen.nodes.n1 ?? assert.fail();
const spare = seen.nodes.n4 ?? assert.fail();

Deno.test("the rules allow the faults of a check only for its own service", () => {
  const effect = { does: "tests", node: "n1" } as const;
  assert.equal(forbidsEffect(seen, effect)?.rule, "playbook");
  assert.equal(forbidsEffect({ ...seen, service: TEST_SERVICE }, effect), undefined);
});

Deno.test("an unfinished search for data does not prove that a host is empty", () => {
  assert.deepEqual(searchObjections({ code: 0, out: "", err: "" }), []);
  assert.equal(searchObjections(undefined).length, 1);
  for (const code of [1, "timedOut"] as const) {
    assert.equal(searchObjections({ code, out: "", err: "" }).length, 1);
  }
});

Deno.test("the plugin has to confirm that a host is empty", () => {
  assert.deepEqual(pluginObjections(spare), []);
  for (
    const facts of [member, holds("unknown"), unreachable, { process: "unknown" } as const, {
      missing: ["x"],
    }]
  ) {
    assert.equal(pluginObjections({ ...spare, ...facts }).length, 1);
  }
});

Deno.test("a cluster that has replaced that of a killed check is not cleaned up", () => {
  assert.deepEqual(remainsObjections(member), []);
  const data = { ...member.data, identity: { clusterId: "real", memberId: "1" } };
  assert.match(remainsObjections({ ...member, data }).join(), /of cluster real/);
});

Deno.test("each scenario of the command is one of the conformance suite, and the bootstrap comes first", () => {
  assert.deepEqual(selected(SCENARIO_KEYS).map(({ key }) => key), SCENARIO_KEYS);
  assert.deepEqual(selected(["recover"]).map(({ key }) => key), ["bootstrap", "recover"]);
});

/** Returns the fields that are reported if a command declares `effect`, but really has the effects `real`. */
function blamed(effect: Effect, ...real: readonly Effect[]): string {
  const now = real.reduce(project, seen);
  return differences(project(seen, effect), now, effect)
    .filter((difference) => isDueToCommand(difference, { effect, on: "n1", before: seen, now }))
    .map(({ field }) => field).join(" ");
}

Deno.test("a command is blamed for a wrong removal, a stop, a missing start, and data before a bootstrap", () => {
  const removal = (node: string): Effect => ({ does: "removes", member: idOf(seen, node) });
  assert.match(blamed(removal("n2"), removal("n3")), /member n3\.recorded/);
  assert.match(blamed({ does: "nothing" }, { does: "fences", node: "n2" }), /n2\.process/);
  const start = { does: "starts", node: "n4", as: "new" } as const;
  assert.match(blamed(start), /n4\.process/);
  assert.match(blamed({ does: "configures", node: "n4", join: "new" }, start), /n4\.data\.state/);
});

Deno.test("a command is not blamed for what happens on another host without a member", () => {
  assert.equal(blamed({ does: "nothing" }, { does: "starts", node: "n4", as: "itself" }), "");
});
