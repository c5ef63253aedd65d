/** Tests which monitors are upgraded to another Ceph release, by which steps, and what blocks an upgrade. */
import assert from "node:assert/strict";
import { cephMon } from "../../../../plugins/ceph-mon/mod.ts";
import type { Observation, Policy } from "../../../../src/model/facts/observation.ts";
import { classify } from "../../../../src/classify/classify.ts";
import { cephOptions } from "../../../sim/subject.ts";
import { text } from "../../classify/judge.ts";
import { cluster, host, input, type Over, target, view } from "../../core_samples.ts";

const t = target("n1 n2 n3");
const packages = (...versions: readonly string[]) =>
  Object.fromEntries(versions.map((v) => [v, `${"0".repeat(64)}  /srv/ceph-mon_${v}.deb`]));
const ALL = packages("16.2.15", "17.2.9", "18.2.4", "18.2.7", "20.2.4");
const bound = (archives = ALL) =>
  cephMon.bind({ name: "storage", options: { ...cephOptions, archives }, nodes: t.nodes });
type Node = NonNullable<Over["nodes"]>[string];
const seenAs = (running: string, n2: Node = {}) => {
  const [first, second, third] = running.split(" ");
  const members = { n1: { version: first }, n2: { version: second }, n3: { version: third } };
  return cluster(t, "n1 n2 n3", { members, nodes: { n2 } });
};

function way(running: string, wanted: string, archives = ALL, details = {}): string {
  const due = bound(archives).upgrades?.(wanted, seenAs(running, { details }), true) ?? [];
  if (!("rule" in due)) return due.map(({ node, to }) => `${node.name} ${to}`).join(", ");
  return due.reason?.kind === "unsupported" ? due.reason.what : "";
}

Deno.test("monitors are upgraded by at most two releases, or between patches", () => {
  assert.equal(way("16.2.15 16.2.15 16.2.15", "18.2"), "n1 18.2.7, n2 18.2.7, n3 18.2.7");
  assert.equal(way("16.2.15 16.2.15 16.2.15", "17.2"), "n1 17.2.9, n2 17.2.9, n3 17.2.9");
  assert.equal(way("18.2.7 18.2.7 18.2.7", "20.2"), "n1 20.2.4, n2 20.2.4, n3 20.2.4");
  assert.equal(way("16.2.15 16.2.15 16.2.15", "20.2"), "path");
  const no = bound().upgrades?.("20.2", seenAs("16.2.15 16.2.15 16.2.15"), false);
  assert.equal(no !== undefined && "rule" in no && no.unblock, 'set `version:` to "18.2" first');
  assert.equal(way("18.2.4 18.2.7 18.2.4", "18.2"), "", "any 18.2 will do");
  assert.equal(way("18.2.4 18.2.7 18.2.4", "18.2.7"), "n1 18.2.7, n3 18.2.7");
});

Deno.test("monitors are never downgraded, even if one still runs the former release", () => {
  assert.equal(way("18.2.7 18.2.7 18.2.7", "16.2"), "downgrade");
  assert.equal(way("18.2.7 16.2.15 16.2.15", "16.2"), "downgrade");
  assert.equal(way("18.2.7 18.2.7 18.2.7", "18.2.4"), "downgrade");
});

Deno.test("without the packages of both releases, or after one that could not serve, no upgrade begins", () => {
  assert.equal(way("16.2.15 16.2.15 16.2.15", "18.2", packages("16.2.15")), "noProgram");
  assert.equal(way("16.2.15 16.2.15 16.2.15", "18.2", packages("18.2.7")), "noFormer");
  const failed = { failed: `18.2.7 ${"0".repeat(12)}` };
  assert.equal(way("16.2.15 16.2.15 16.2.15", "18.2", ALL, failed), "failedBefore");
});

function verdictOf(seen: Observation, version: string, policy: Policy = t.policy) {
  const { upgrades, forbids, drift } = bound();
  const judge = { upgrades: upgrades ?? assert.fail(), forbids, drift };
  return classify(input({ ...t, version, policy }, seen, { judge }));
}
/** Returns the next verdict for an upgrade from the versions in `running` to `version`. */
const next = (running: string, version: string, n2: Node = {}) =>
  text(verdictOf(seenAs(running, n2), version));

Deno.test("a LevelDB store on any monitor blocks the upgrade of all", () => {
  const leveldb = { details: { leveldb: true } };
  assert.equal(next("16.2.15 16.2.15 16.2.15", "18.2", leveldb), "refused S22");
  assert.match(next("16.2.15 16.2.15 16.2.15", "18.2"), /^upgrade n\d to 18\.2\.7$/);
});

Deno.test("no monitor is restarted on a disk with which it would not start", () => {
  const disk = { freeBytes: 4e9, totalBytes: 1e11, readOnly: false };
  assert.equal(next("18.2.7 16.2.15 18.2.7", "18.2", { disk }), "refused S22");
});

Deno.test("a monitor that has the new release installed comes first, also if it leads", () => {
  for (const n of ["n1", "n2", "n3"]) {
    const members = Object.fromEntries(["n1", "n2", "n3"].map((one) => [one, { version: "16.2.15" }]));
    const seen = cluster(t, "n1 n2 n3", { members, nodes: { [n]: { installed: "18.2.7" } } });
    assert.equal(
      text(verdictOf(seen, "18.2")),
      `upgrade ${n} to 18.2.7`,
    );
  }
});

Deno.test("a pause before the last monitor promises no way back", () => {
  const policy = { ...t.policy, upgrade: { pause: "before-last" } } as const;
  const verdict = verdictOf(seenAs("18.2.7 16.2.15 18.2.7"), "18.2", policy);
  assert.equal(text(verdict), "refused S23");
  const said = JSON.stringify(verdict, (_, value) => typeof value === "bigint" ? String(value) : value);
  assert.doesNotMatch(said, /downgrade|abandon the upgrade/);
});

Deno.test("nothing undoes the restart of an upgrade: the former release cannot read the store", () => {
  const seen = seenAs("16.2.15 16.2.15 16.2.15");
  const member = seen.members[1] ?? assert.fail();
  const change = { case: "upgrade", member, node: host("n2"), from: "16.2.15", to: "18.2.7" } as const;
  const steps = bound().steps(change, { seen, desired: t.desired, backup: true, joinTimeoutMs: 1 });
  assert.ok(steps.some((s) => s.id === "restart:n2") && steps.every((s) => s.undo === undefined));
});

Deno.test("the files of an upgrade are deleted once the monitor runs the installed release", () => {
  const steps = (installed: string) => {
    const n2 = { installed, details: { former: "16.2.15" } };
    const plain = seenAs("16.2.15 18.2.7 16.2.15", n2);
    const facts = plain.nodes.n2 ?? assert.fail();
    const seen = {
      ...plain,
      nodes: { ...plain.nodes, n2: { ...facts, view: view("a2", { version: "18.2.7" }) } },
    };
    const member = seen.members[1] ?? assert.fail();
    const change = { case: "repairConfig", node: host("n2"), member, latchOnly: true } as never;
    return bound().steps(change, { seen, desired: t.desired, backup: true, joinTimeoutMs: 1 }).map((s) =>
      s.id
    );
  };
  assert.ok(steps("18.2.7").includes("works:n2"));
  assert.ok(!steps("20.2.4").includes("works:n2"));
});
