import assert from "node:assert/strict";
import { etcd } from "../../../plugins/etcd/mod.ts";
import { kafkaKraft } from "../../../plugins/kafka-kraft/mod.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import { classify } from "../../../src/classify/classify.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { cluster, input, place, sick, target } from "../core_samples.ts";

const t = target("n1 n2 n3", "n1 n2 n3");
/** Returns the advice for a dead member whose data is not found. */
const advice = (n3: (now: NodeFacts) => Partial<NodeFacts>, hasNodeOptions = true): string => {
  const now = cluster(t, "n1 n2 n3").nodes.n3 ?? assert.fail();
  const nodes = { n3: { ...now, process: "no", ...n3(now) } } as const;
  const state = input(t, cluster(t, "n1 n2 n3", { nodes, members: { n3: sick } }));
  const verdict = classify({ ...state, judge: { ...state.judge, hasNodeOptions } });
  return verdict.kind === "refused" ? verdict.refusals[0]?.unblock ?? "" : verdict.kind;
};
const unseen = { state: "unknown", identity: "none", place } as const;

Deno.test("a member whose data is not where the config says is no reason to mount a disk or to remove it", () => {
  const correct =
    "correct the data directory under `options:`; or, if only n3 differs, correct it under `nodeOptions:`";
  const why = "the service uses /a, but the config says /b";
  assert.equal(advice(() => ({ data: { ...unseen, why }, latch: "none", started: "none" })), correct);
  const moved = (now: NodeFacts) =>
    typeof now.latch === "string" ? assert.fail() : { ...now.latch, dataPath: "/elsewhere" };
  assert.equal(advice((now) => ({ data: unseen, latch: moved(now) })), correct);
  assert.match(
    advice(() => ({ data: unseen })),
    /^mount the right disk on n3, or correct the path of its data;/,
  );
});

Deno.test("the advice names `nodeOptions:` only if the plugin accepts that key", () => {
  const hasNodeOptions = [etcd, kafkaKraft].map((plugin) => bound({ plugin }).service.hasNodeOptions);
  assert.deepEqual(hasNodeOptions, [true, false]);
  const text = advice(() => ({ data: unseen, latch: "none", started: "none" }), false);
  assert.match(text, /^correct the data directory under `options:`, or give n3 the same directory/);
});

Deno.test("a joining node with a latch and no data gets advice", () => {
  const joins = target("n1 n2 n3 n4", "n1 n2 n3 n4");
  const other = cluster(t, "n1 n2 n3").nodes.n3 ?? assert.fail();
  const n4 = {
    data: { ...unseen, why: "is a disk not mounted?" },
    latch: other.latch,
    process: "no",
  } as const;
  const verdict = classify(input(joins, cluster(joins, "n1 n2 n3", { nodes: { n4 } })));
  assert.match(
    (verdict.kind === "refused" && verdict.refusals[0]?.unblock) || verdict.kind,
    /If the data is gone for good, follow .*move-file-aside` for \/var\/lib\/quorate\/kv\/latch on n4$/,
  );
});

Deno.test("the advice is to wait if another run may be adding the member", () => {
  const joins = target("n1 n2 n3 n4", "n1 n2 n3 n4");
  const advised = (lock: NodeFacts["lock"]) => {
    const data = { state: "empty", identity: "none", place } as const;
    const n4 = { data, latch: "none", process: "yes", lock } as const;
    const verdict = classify(input(joins, cluster(joins, "n1 n2 n3", { nodes: { n4 } })));
    return (verdict.kind === "refused" && verdict.refusals[0]?.unblock) || verdict.kind;
  };
  assert.match(
    advised("held"),
    /^wait for another run, which may be adding this node\. If nothing changes, identify that process/,
  );
  assert.match(advised({ line: "", freeMs: 1 }), /^identify that process, and stop it on n4$/);
});

// https://github.com/etcd-io/etcd/issues/11410
Deno.test("the advice for a joining node names every mark of its lost data", () => {
  const { latch } = cluster(t, "n1 n2 n3").nodes.n3 ?? assert.fail();
  const joins = target("n1 n2 n3 n4", "n1 n2 n3 n4");
  const said = (latch: NodeFacts["latch"]): string =>
    JSON.stringify(
      classify(
        input(joins, cluster(joins, "n1 n2 n3", { nodes: { n4: { data: unseen, latch, started: place } } })),
      ),
    );
  assert.match(said(latch), /move-file-aside` for \S+\/latch and \S+\/started on n4/);
  assert.match(said("none"), /move-file-aside` for \S+\/started on n4/);
});
