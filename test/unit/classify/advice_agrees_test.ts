/** The advice of the assessment must agree with what the advised command would do, and with the facts. */
import assert from "node:assert/strict";
import { etcd } from "../../../plugins/etcd/mod.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import { assess } from "../../../src/classify/assessment/assess.ts";
import { chooseRecovery, chooseRestore } from "../../../src/classify/no_quorum/recovery.ts";
import { isRefused, propose, restoreChange } from "../../../src/engine/recovery/recovery_proposal.ts";
import { assessmentJson } from "../../../src/report/assessment_json.ts";
import { withoutQuorum } from "../../../src/observe/without_quorum.ts";
import { cluster, clusterId, empty, holds, input, latch, place, target } from "../core_samples.ts";

const three = target("n1 n2 n3");
const memory = { attempts: {}, clusterId };

const idOf = (node: string) => ({ clusterId, memberId: `a${node.slice(1)}` });

function observed(nodes: object) {
  const seen = cluster(three, "", { nodes } as never);
  return { ...seen, ...withoutQuorum({ name: "kv", claims: () => false }, three.nodes, seen.nodes, []) };
}

/** n1 was reinstalled, and n2 and n3 have lost their data. The operator issues the certificates. */
async function adviceAndCommand(details: object) {
  const tls = { ca: "/pki/ca.crt", cert: "/pki/n.crt", key: "/pki/n.key" };
  const { service } = bound({ plugin: etcd, spares: [], options: { tls } });
  const fresh = { ...empty, latch: "none", view: undefined, settings: {}, installed: "3.5.30", details };
  const wiped = (node: string) => ({ ...fresh, ...latch(idOf(node), "n1 n2 n3"), details: {} });
  const seen = observed({ n1: fresh, n2: wiped("n2"), n3: wiped("n3") });
  const disk = { log: "none", answering: [] } as const;
  const surveyed = { n1: disk, n2: disk, n3: disk };
  const { ways } = assess(input(three, seen, { judge: service, memory }), { surveyed, hasSnapshot: true });

  const outside = {
    clock: { wall: () => 0 },
    token: () => "token",
    checks: { survey: () => disk },
    store: { readMemory: () => memory },
  };
  const run = { service, target: three, outside };
  const snapshot = { revision: 7n, hash: "", damage: undefined, version: "3.5.0" };
  const proposal = await propose(
    run as never,
    {
      judge: (now: never, disks: never) =>
        chooseRestore(run, now, disks, { gone: [], known: memory }, snapshot),
      change: (begins: never) => restoreChange(begins, "token", { path: "/s.db", sha256: "" }),
    } as never,
    { observe: () => seen } as never,
    "token",
  );
  return { way: ways[0], refusals: isRefused(proposal) ? proposal : [] };
}

Deno.test("a restore that is advised without a precondition is not refused", async () => {
  for (const details of [{}, { noCertificate: "/pki/n.crt" }]) {
    const { way, refusals } = await adviceAndCommand(details);
    const isOffered = way?.command !== undefined && way.preconditions.length === 0;
    assert.equal(isOffered, refusals.length === 0);
  }
});

Deno.test("a quorum that Quorate could not check is not a proven problem", () => {
  const unqueried = (node: string) => ({ ...cluster(three, "n1 n2 n3").nodes[node], view: undefined });
  const seen = observed({ n1: unqueried("n1"), n2: unqueried("n2"), n3: unqueried("n3") });
  const { problems } = assessmentJson(assess(input(three, seen, { memory })));
  assert.equal(problems.find(({ reason }) => reason?.kind === "quorumUnknown")?.certainty, "unknown");
});

const log = { term: 2n, index: 9n };
const onAll = <Value>(valueOf: (node: string) => Value) => ({
  n1: valueOf("n1"),
  n2: valueOf("n2"),
  n3: valueOf("n3"),
});
const failed = (node: string) => ({
  ...holds(idOf(node)),
  ...latch(idOf(node), "n1 n2 n3"),
  process: "no",
  view: undefined,
  unit: { ...cluster(three, "n1 n2 n3").nodes[node]?.unit, active: "failed" },
  lastError: "cannot load the data",
});

Deno.test("recover offers --from for members that fail, although no run has recorded their start", () => {
  const disks = onAll(() => ({ log, answering: [] }));
  const found = chooseRecovery({ target: three, service: {} }, observed(onAll(failed)), disks, {
    gone: [],
    known: memory,
  });
  assert.ok(isRefused(found));
  assert.deepEqual(found[0]?.remedies?.[0], {
    do: "quorate",
    args: ["recover", "kv", "--from", "n1", "--dry-run"],
  });
});

Deno.test("recover without any data names restore only if the plugin has it", () => {
  const seen = observed(
    onAll((node) => ({ ...failed(node), data: { state: "empty", identity: "none", place } })),
  );
  const disks = onAll(() => ({ log: "none", answering: [] } as const));
  const adviceFor = (cannotRestore?: () => undefined) => {
    const found = chooseRecovery({ target: three, service: { cannotRestore } }, seen, disks, { gone: [] });
    assert.ok(isRefused(found));
    assert.equal(found[0]?.reason?.kind, "noData");
    return JSON.stringify(found);
  };
  assert.match(adviceFor(() => undefined), /quorate restore/);
  assert.doesNotMatch(adviceFor(undefined), /restore|snapshot/);
});

Deno.test("if all databases are behind their logs, no advice names a restore that is refused", () => {
  const seen = observed(
    onAll((node) => ({ ...failed(node), data: { state: "damaged", identity: idOf(node), place } })),
  );
  const state = input(three, seen, { memory });
  const { outage } = assess(state);
  assert.deepEqual(outage?.remedies, [{ do: "quorate", args: ["recover", "kv", "--dry-run"] }]);
  assert.doesNotMatch(outage?.unblock ?? "", /quorate restore/);

  const storedBackups = { found: [{ name: "old.snapshot", takenMs: 0, revision: "1" }], isComplete: true };
  const surveyed = onAll(() => ({ log, answering: [], database: "db", replayable: true } as const));
  const { ways } = assess({ ...state, seen: { ...seen, storedBackups } }, { surveyed });
  assert.deepEqual(ways[0]?.command, ["recover", "kv"]);
  assert.deepEqual(ways.at(-1)?.command, ["restore", "kv", "--snapshot", "old.snapshot"]);
});
