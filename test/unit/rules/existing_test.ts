/** A config that `init --from` wrote without a quorum, on hosts that have no latches. */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { observe } from "../../../src/observe/observe.ts";
import { cluster, clusterId, empty, holds, input, target, unreachable } from "../core_samples.ts";

const reader = { name: "kv", claims: () => false, caughtUp: () => "no" as const };
const STATES = {
  data: (node: string) => holds({ clusterId, memberId: `a${node}` }),
  empty: () => empty,
  off: () => unreachable,
  unreadable: (): Partial<NodeFacts> => ({
    ...empty,
    data: { state: "unknown", identity: "unknown", place: undefined },
  }),
};
type State = keyof typeof STATES;

function verdictOf(states: readonly State[], existing: boolean) {
  const names = states.map((_, at) => `n${at + 1}`).join(" ");
  const t = target(names, names, existing ? { existing } : {});
  const nodes = Object.fromEntries(states.map((state, at) => [`n${at + 1}`, STATES[state](`n${at + 1}`)]));
  return classify(
    input(t, observe(reader, t.nodes, { facts: cluster(t, "", { nodes }).nodes, peers: {}, at: 0 })),
  );
}

Deno.test("policy.existing forbids any bootstrap, and no data is called disposable", () => {
  const each = Object.keys(STATES) as State[];
  const pairs = each.flatMap((a) => each.map((b) => [a, b]));
  for (
    const states of [
      ...each.map((a) => [a]),
      ...pairs,
      ...pairs.flatMap((two) => each.map((c) => [...two, c])),
    ]
  ) {
    const verdict = verdictOf(states, true);
    const text = `${states}: ${JSON.stringify(verdict)}`;
    if (verdict.kind === "change") assert.equal(verdict.change.case, "restart", text);
    assert.doesNotMatch(text, /nobody needs|data aside/);
    if (states.filter((state) => state === "off").length === 2 && states.includes("data")) {
      assert.match(text, /"quorumUnknown"/);
    } else if (states.includes("data")) assert.match(verdict.kind, /^(change|quorumLost)$/, text);
  }
});

Deno.test("without policy.existing, empty hosts are bootstrapped, and one disk of two may be a stray one", () => {
  assert.match(JSON.stringify(verdictOf(["empty", "empty"], false)), /"case":"bootstrap"/);
  assert.match(JSON.stringify(verdictOf(["data", "empty"], false)), /"rule":"S1"/);
});
