/** S19: the advice for the operator when the quorum is lost. */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import {
  cluster,
  clusterId,
  empty,
  holds,
  input,
  latch,
  masked,
  target,
  unreachable,
  view,
} from "../core_samples.ts";

const id = (node: string) => ({ clusterId, memberId: `a${node.slice(1)}` });
const stopped = (node: string, voters: string): Partial<NodeFacts> => ({
  process: "no",
  fenced: "yes",
  ...holds(id(node)),
  ...latch(id(node), voters),
  view: undefined,
});
const wiped = (node: string, voters: string) => ({ ...empty, ...latch(id(node), voters), view: undefined });

function told(
  voters: string,
  nodes: (voters: string) => Readonly<Record<string, Partial<NodeFacts>>>,
): string {
  const t = target(voters);
  const verdict = classify(input(t, cluster(t, "", { nodes: nodes(voters), state: "lost" })));
  assert.equal(verdict.kind, "quorumLost");
  return verdict.kind === "quorumLost" ? verdict.refusal.unblock : "";
}

Deno.test("the advice for hosts that are off is to boot them, and to recover only if they are gone", () => {
  const last = (gone: readonly string[], lost: string): string =>
    ": `quorate apply` does the rest. If that is impossible for good, start a new cluster from the " +
    `newest disk: \`quorate recover kv --gone ${gone.join(" --gone ")} --dry-run\` ` +
    `(only if ${gone.join(" and ")} are gone for good). That loses any write that reached only ${lost}`;
  const ofThree = told("n1 n2 n3", (v) => ({ n1: stopped("n1", v), n2: unreachable, n3: unreachable }));
  assert.equal(ofThree, `bring n2 or n3 back${last(["n2", "n3"], "n2 or n3")}`);
  assert.equal(
    told("n1 n2 n3 n4 n5", (view) => ({
      n1: stopped("n1", view),
      n2: wiped("n2", view),
      n3: wiped("n3", view),
      n4: unreachable,
      n5: unreachable,
    })),
    `bring n4 and n5 back${last(["n4", "n5"], "n2 or n3 or n4 or n5")}`,
  );
});

Deno.test("a member that hangs is named first: its data is there, and a restart of it may be all that is needed", () => {
  const t = target("n1 n2 n3");
  const says = (node: string, local: "no" | "unknown") => ({
    view: view(id(node).memberId, { linearizable: "no", local }),
  });
  const lost = (n3: Partial<NodeFacts>) => {
    const nodes = { n1: says("n1", "no"), n2: says("n2", "unknown"), n3 };
    const verdict = classify(input(t, cluster(t, "n1 n2 n3", { nodes, state: "lost" })));
    assert.ok(verdict.kind === "quorumLost");
    return verdict.refusal;
  };
  const look = "find out why the service on n2 does not answer (`quorate explain n2`), and restart it";
  assert.match(lost(unreachable).evidence, /; n2 runs but does not answer$/);
  assert.ok(lost(unreachable).unblock.startsWith(`repair n2 or n3 (${look}; bring n3 back): `));
  assert.equal(lost(says("n3", "no")).unblock, look);
  assert.deepEqual(lost(says("n3", "no")).remedies?.[0], { do: "unit", node: "n2", verb: "restart" });
});

Deno.test("if too many disks are lost, the advice is not to bring their hosts back", () =>
  assert.equal(
    told("n1 n2 n3", (v) => ({ n1: stopped("n1", v), n2: wiped("n2", v), n3: wiped("n3", v) })),
    "too many disks are gone or damaged, so start a new cluster from the newest disk: `quorate recover kv --dry-run`. " +
      "That loses any write that reached only n2 or n3",
  ));

// https://ceph.io/en/news/blog/2026/mon-recovery-from-osds/
Deno.test("the plugin's own recovery procedure is advised only if no member has data", () => {
  const voters = "n1 n2 n3";
  const t = target(voters);
  const advice = (n1: Partial<NodeFacts>) => {
    const nodes = { n1, n2: wiped("n2", voters), n3: wiped("n3", voters) };
    const i = input(t, cluster(t, "", { nodes, state: "lost" }));
    const verdict = classify({ ...i, judge: { ...i.judge, withoutData: "Ask the OSDs" } });
    return verdict.kind === "quorumLost" ? verdict.refusal.unblock : assert.fail(verdict.kind);
  };
  assert.match(
    advice(wiped("n1", voters)),
    /^no member has usable data\. Ask the OSDs\. Otherwise .*`quorate restore kv/,
  );
  assert.doesNotMatch(advice(stopped("n1", voters)), /OSDs/);
});

Deno.test("the advice for a member that an operator has stopped is to let its unit run", () => {
  const nodes = (voters: string) => ({
    n1: { ...stopped("n1", voters), fenced: "no" as const },
    n2: { ...stopped("n2", voters), fenced: "no" as const, ...masked },
  });
  assert.match(
    told("n1 n2", nodes),
    /^repair n1 and n2 \(.*; unmask the unit on n2 with `systemctl unmask`\): /,
  );
});

Deno.test("while enough members run, the advice is to find the cause, and names no new cluster", () => {
  const nodes = (voters: string) => {
    const cut = view("a1", { linearizable: "no", local: "no" });
    const runs = (node: string) => ({ ...stopped(node, voters), process: "yes" as const, view: cut });
    return { n1: runs("n1"), n2: runs("n2"), n3: wiped("n3", voters) };
  };
  assert.match(
    told("n1 n2 n3", nodes),
    /^unless the members are still loading data, find the cause with `quorate explain n1`$/,
  );
});
