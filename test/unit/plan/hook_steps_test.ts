/** Where the hooks beforeStop, afterStart and afterChange are inserted. */
import assert from "node:assert/strict";
import * as q from "quorate";
import { etcd, etcdPlaybook } from "quorate/plugins/etcd";
import { planCase } from "quorate/testing";
import { variantsOf } from "../../../src/authoring/load/samples.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import { caseNames, type Change } from "../../../src/model/runs/change.ts";
import { type Observation, stepContext } from "../../../src/model/facts/observation.ts";
import { withCopyName } from "../../../src/model/policy/unconfirmed_copy.ts";
import { stepsFor } from "../../../src/plan/requests.ts";
import { sampleCase } from "../../../src/plan/sample.ts";
import { flawOf } from "../../../src/playbook/dsl/validate_step.ts";

const PLAIN = { on: q.management, effect: q.nothing, idempotent: true } as const;
const named = (id: string) => () => [q.step(id, q.run(q.sh`true`), PLAIN)];
const hooks = { beforeStop: named("drain"), afterStart: named("enable") };

function idsOf(playbook: q.Cases<never>, change: Change, seen: Observation): string {
  const { service, target } = bound({ plugin: etcd, playbook });
  return stepsFor(service, target, change, stepContext(target, seen)).map(({ id }) => id).join(" ");
}

const { service: builtIn, target } = bound({ plugin: etcd });
const samples = caseNames.flatMap((kind) => variantsOf(builtIn, target, kind));

Deno.test("beforeStop precedes each planned stop and each removal, and afterStart follows only a return", () => {
  const found = samples.flatMap(({ about, change, seen }) => {
    const ids = idsOf(q.withHooks(etcdPlaybook, hooks), change, seen);
    const around = ids.match(/drain:n3 \S+|enable\S+$/g);
    return around === null ? [] : [[about.replace(/ (of|with).*/, ""), around.join(", ")] as const];
  });
  const leaves = "drain:n3 hand-over:n3";
  const returns = `${leaves}, enable:n3`;
  assert.deepEqual([...new Set(found.map((pair) => pair.join(": ")))], [
    `remove: ${leaves}`,
    `replace: ${leaves}`,
    `repairConfig: ${returns}`,
    `upgrade: ${returns}`,
    `downgrade: ${returns}`,
    `restartMember: ${returns}`,
    `stopMember: ${leaves}`,
  ]);
});

Deno.test("afterChange is the last step of every change, but follows no backup, reboot or refusal", () => {
  const playbook = q.withHooks(etcdPlaybook, { afterChange: named("tell") });
  const without = samples.filter(({ change, seen }) => !/tell:\S+$/.test(idsOf(playbook, change, seen)));
  assert.deepEqual(without.map(({ about }) => about), ["backup", "rebootHost", "runOnHost", "quorumLost"]);
});

Deno.test("afterChange does not keep the snapshot of an urgent join from being postponed", () => {
  const playbook = q.withHooks(etcdPlaybook, { afterChange: named("tell") });
  const { ids } = planCase({ plugin: etcd, playbook }, "repairWiped");
  assert.deepEqual(ids.slice(-3), ["snapshot", "fetch-snapshot", "tell"]);
});

Deno.test("the recovery that creates a copy of a cluster has no hook, unless the config confirms that copy", () => {
  const playbook = q.withHooks(etcdPlaybook, {
    beforeJoin: named("open"),
    afterJoin: named("register"),
    afterChange: named("tell"),
  });
  const { service } = bound({ plugin: etcd, playbook });
  for (const kind of ["recover", "restore"] as const) {
    const { change, seen } = sampleCase(target, kind);
    assert.ok(change.case === kind);
    const hookIds = (copyName: string | undefined, confirmedCopy: string): string => {
      const configured = { ...target, policy: { ...target.policy, confirmedCopy } };
      const creation = { ...change, former: withCopyName(change.former, copyName) };
      const ids = stepsFor(service, configured, creation, stepContext(target, seen)).map(({ id }) => id);
      return ids.join(" ").match(/\b(open|register|tell|skip-hooks)\b/g)?.join(" ") ?? "";
    };
    assert.deepEqual(
      [hookIds("c2", "c1"), hookIds("c1", "c1"), hookIds(undefined, "c1")],
      ["skip-hooks", "open register tell", "open register tell"],
    );
  }
});

Deno.test("a change that restarts several members drains one at a time", () => {
  const roll = (facts: q.CaseContext<unknown>) =>
    [0, 0, 1, 0].flatMap((at, index) =>
      facts.desired.slice(at, at + 1).map((host) =>
        q.step(`roll${index}:${host.name}`, q.run(q.sh`true`), { ...PLAIN, effect: q.restarts(host) })
      )
    );
  const { change, seen } = sampleCase(target, "add");
  assert.equal(
    idsOf(q.withHooks({ ...etcdPlaybook, add: roll }, hooks), change, seen).replaceAll(/can-return\S+ /g, ""),
    "drain:n1 roll0:n1 roll1:n1 enable:n1 drain:n2 roll2:n2 enable:n2 drain-2:n1 roll3:n1 enable-2:n1",
  );
});

Deno.test("the rebuild of a serving member begins with beforeStop, and the kill of a stalled one does not", () => {
  const playbook = q.withHooks(etcdPlaybook, hooks);
  const { change, seen } = sampleCase(target, "repairConfig");
  assert.ok(change.case === "repairConfig");
  const { member, node } = change;
  assert.match(
    idsOf(playbook, { case: "rebuild", member, node, requested: true }, seen),
    /drain:n3 hand-over/,
  );
  const stalled = { case: "repairCrashed", member, node, stalled: true } as const;
  assert.equal(
    idsOf(playbook, stalled, sampleCase(target, "repairCrashed").seen),
    "kill:n3 start:n3 wait-all",
  );
});

Deno.test("the end of a maintenance has afterStart, whichever management node has begun it", () => {
  const { change, seen } = sampleCase(target, "task");
  assert.ok(change.case === "task");
  const hold = { token: "t", by: "ops", why: "", cluster: "1", untilMs: 0 };
  const marked = { ...seen, maintenance: { n3: { seq: 1, hold, copies: 3 } } };
  const mark = (entry: { seq: number; hold?: typeof hold }): Change => ({
    ...change,
    disturbs: false,
    requested: { do: "mark", on: ["n1"], entries: { n3: entry } },
  });
  const playbook = q.withHooks(etcdPlaybook, hooks);
  assert.equal(idsOf(playbook, mark({ seq: 1, hold }), seen), "drain:n3 mark:n1");
  assert.equal(idsOf(playbook, mark({ seq: 2, hold }), marked), "mark:n1");
  assert.equal(idsOf(playbook, mark({ seq: 2 }), marked), "mark:n1 enable:n3");
});

Deno.test("an afterStart that refuses keeps the member from being drained", () => {
  const afterStart = () => [q.step("refuse", q.refuse("playbook", "it is faulty", "fix it"))];
  const { change, seen } = sampleCase(target, "upgrade");
  assert.equal(idsOf(q.withHooks(etcdPlaybook, { ...hooks, afterStart }), change, seen), "refuse:n3");
});

Deno.test("only a step on which nothing relies can be optional, or be part of a stop hook", () => {
  const [host] = target.desired;
  assert.ok(host !== undefined);
  const optional = { ...PLAIN, optional: true };
  const command = q.run(q.sh`true`);
  assert.equal(flawOf(q.step("a", command, optional)), undefined);
  assert.equal(flawOf(q.step("a", q.wait(q.healthy(host)), { optional: true })), undefined);
  const reliedOn = [
    q.step("a", command, { ...optional, effect: q.restarts(host) }),
    q.step("a", command, { ...optional, effect: q.preflightOn(host) }),
    q.step("a", q.fetch("/a", "snapshot"), optional),
    q.step("a", q.must(q.healthy(host), "why", "fix"), { optional: true }),
  ];
  for (const step of reliedOn) assert.match(flawOf(step) ?? "", /can be optional/);
  const inHook = {
    ...q.step("a", command, { ...PLAIN, effect: q.restarts(host) }),
    hook: { hook: "afterStart" },
  };
  assert.match(flawOf(inHook) ?? "", /afterStart needs the effect nothing/);
});

Deno.test("nothing is added to the sample of a backup, because a backup interrupts no member", () => {
  const backup = samples.find(({ about }) => about === "backup");
  assert.ok(backup !== undefined);
  assert.match(idsOf(q.withHooks(etcdPlaybook, hooks), backup.change, backup.seen), /^snapshot .* clean-up$/);
});
