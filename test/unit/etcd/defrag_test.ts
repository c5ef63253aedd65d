/** When etcd's members are defragmented, and when that is refused. */
import assert from "node:assert/strict";
import { defragTasks } from "../../../plugins/etcd/tasks/defrag.ts";
import { readManifest } from "../../../plugins/etcd/kubeadm/manifest.ts";
import { MIB } from "../../../plugins/etcd/tasks/space.ts";
import { etcd } from "../../../plugins/etcd/mod.ts";
import { DEFRAG_DEFAULTS, type DefragPolicy } from "../../../src/model/policy/defrag_thresholds.ts";
import { sampleCluster } from "../../../src/plan/sample.ts";
import type { ServiceTask } from "../../../src/playbook/dsl/task.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import { options } from "./options.ts";

/** Sizes are in MiB, and the same on all members. */
const USUAL = {
  size: 200,
  inUse: 100,
  free: 1000,
  version: "3.5.30",
  at: "12:00",
  members: "n1 n2 n3",
  manifest: "",
};

/** Why the task is due on n1, or its refusal. */
function verdict(given: Partial<typeof USUAL>, policy: Partial<DefragPolicy>, name: string) {
  const { size, inUse, free, version, at, members, manifest } = { ...USUAL, ...given };
  const { target } = bound({ plugin: etcd, members: members.split(" ") });
  const sample = sampleCluster(target, target.desired);
  const all = { ...sample, members: sample.members.map((m) => ({ ...m, version })) };
  const pod = { manifest: readManifest(manifest) };
  const space = { size: size * MIB, inUse: inUse * MIB, quota: 256 * MIB };
  const disk = { freeBytes: free * MIB, totalBytes: 2000 * MIB, readOnly: false };
  const nodes = Object.fromEntries(
    Object.entries(all.nodes).map(([node, f]) => [node, { ...f, disk, details: { space, pod } }]),
  );
  const task = defragTasks({ ...DEFRAG_DEFAULTS, ...policy }).find((one) => one.name === name);
  const bindings = { options: { etcd: manifest === "" ? options : { ...options, manifest: "/etcd.yaml" } } };
  return (task as Pick<ServiceTask, "due">).due({
    ...bindings,
    seen: { ...all, nodes },
    member: all.members[0]!,
    node: target.desired[0]!,
    host: nodes["n1"]!,
    output: undefined,
    nowMs: Date.parse(`2027-01-01T${at}Z`),
    completedMs: () => -Infinity,
    isPlanned: () => false,
  });
}

/** Why the task is due on n1, or the rule and evidence of its refusal. */
function due(given: Partial<typeof USUAL>, policy: Partial<DefragPolicy> = {}, name = "defrag"): string {
  const why = verdict(given, policy, name);
  return typeof why === "object" ? `${why.rule}: ${why.evidence}` : why ?? "";
}

const DUE = "100 MiB of 200 MiB are unused";

Deno.test("a member of three is defragmented when its file is large and enough of it is unused", () => {
  assert.equal(due({}), DUE);
  assert.equal(due({ inUse: 111 }), "");
  assert.equal(due({ size: 99, inUse: 1 }), "");
  assert.equal(due({ members: "n1 n2" }), "");
});

Deno.test("a version whose defragmentation can corrupt data is refused, also on request and during NOSPACE", () => {
  for (const version of ["3.4.38", "3.5.23", "3.6.5", "3.7.0"]) assert.equal(due({ version }), DUE);
  for (const version of ["3.4.37", "3.5.22", "3.6.4"]) {
    assert.match(due({ version }), /^S22: .* can corrupt data/);
    assert.match(due({ version }, { requestedMs: 1 }), /^S22/);
    assert.match(due({ version }, { compact: true }, "defrag-full"), /^S22/);
  }
  assert.match(due({ version: "" }), /^S24/);
});

Deno.test("a data disk without room for a second file is refused with the figures", () => {
  assert.equal(due({ free: 175 }), DUE);
  assert.match(due({ free: 173 }), /needs 174 MiB on its data disk, but only 173 MiB are free/);
  assert.match(due({ free: 173 }, { compact: true }, "defrag-full"), /needs 174 MiB/);
});

Deno.test("the window may span midnight, and limits neither a request nor the end of NOSPACE", () => {
  const window = "23:00-02:00";
  assert.deepEqual(
    ["22:59", "23:00", "01:59", "02:00"].map((at) => due({ at }, { window })),
    ["", DUE, DUE, ""],
  );
  assert.equal(due({}, { window, requestedMs: 1 }), "an operator asked for it");
  assert.equal(due({}, { window, compact: true }, "defrag-full"), DUE);
});

Deno.test("the few unused pages of an almost empty database do not delay the end of NOSPACE", () => {
  const tiny = { size: 28 / 1024, inUse: 16 / 1024 };
  assert.equal(due(tiny, { compact: true }, "defrag-full"), "");
  assert.equal(due(tiny, { compact: true }, "disarm"), "all members are below their quota");
});

Deno.test("the history is not compacted if the defragmentation that must follow is refused", () => {
  const during = (name: string, given: Partial<typeof USUAL>) =>
    due({ size: 256, inUse: 256, ...given }, { compact: true }, name);
  assert.equal(during("compact", { free: 100 }), "the alarm NOSPACE is raised");
  for (
    const [given, refusal] of [[{ version: "3.5.21" }, /^S22/], [{ members: "n1" }, /^S6/], [
      { free: 1 },
      /^node/,
    ]] as const
  ) {
    assert.match(during("compact", given), refusal);
    assert.equal(during("disarm", given), "");
    assert.equal(during("compact", { ...given, size: 200 }), "", "the quota was raised");
    assert.equal(during("disarm", { ...given, size: 200 }), "all members are below their quota");
  }
});

Deno.test("the advice to raise the quota names the place where it has an effect", () => {
  const advice = (manifest: string) =>
    JSON.stringify(verdict({ size: 256, inUse: 256, members: "n1", manifest }, { compact: true }, "compact"));
  assert.match(advice(""), /ETCD_QUOTA_BACKEND_BYTES under options\.env/);
  assert.match(advice("kind: Pod\n"), /--quota-backend-bytes in \/etcd\.yaml/);
  assert.doesNotMatch(advice("kind: Pod\n"), /options\.env/);
});

Deno.test("a routine defragmentation that the kubelet may interrupt is refused", () => {
  const probes = (failures: number) =>
    `    livenessProbe:\n      failureThreshold: ${failures}\n      httpGet:\n        path: /livez\n      periodSeconds: 10\n` +
    "      timeoutSeconds: 15\n    startupProbe:\n      failureThreshold: 240\n";
  const large = { size: 8000, inUse: 4000, free: 9000, manifest: probes(8) };
  assert.equal(due({ manifest: probes(8) }), DUE);
  assert.match(due(large), /the kubelet restarts etcd after 120 s/);
  assert.match(due({ ...large, manifest: probes(40) }), /are unused$/);
  assert.match(due(large, { compact: true }, "defrag-full"), /are unused$/);
  assert.equal(due(large, { requestedMs: 1 }), "an operator asked for it");
});

Deno.test("etcdctl pings no more often than ETCD_GRPC_KEEPALIVE_MIN_TIME allows during a defragmentation", () => {
  const { target } = bound({ plugin: etcd });
  const sample = sampleCluster(target, target.desired);
  const stepsWith = (value: string): string => {
    const running = { ETCD_GRPC_KEEPALIVE_MIN_TIME: { value, source: "" } };
    const seen = { ...sample, nodes: { ...sample.nodes, n1: { ...sample.nodes.n1!, running } } };
    const task = defragTasks(DEFRAG_DEFAULTS).find(({ name }) => name === "defrag");
    const facts = { options: { etcd: options }, seen, member: seen.members[0], node: target.desired[0] };
    return JSON.stringify(task?.steps(facts as never));
  };
  assert.match(stepsWith("1m"), /export ETCDCTL_KEEPALIVE_TIME=61s; /);
  assert.doesNotMatch(stepsWith("5s"), /KEEPALIVE/);
});
