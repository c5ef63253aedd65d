/** Tests which member is upgraded next, and what blocks an upgrade. */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import type { Input, Judge } from "../../../src/classify/input.ts";
import { memberOn } from "../../../src/model/facts/observation.ts";
import { cluster, input, type Over, sick, target } from "../core_samples.ts";
import { text } from "./judge.ts";

/** Returns an `upgrades` hook which reports that these nodes run an older version. */
const old = (...names: readonly string[]): Judge["upgrades"] => (_, seen) =>
  names.flatMap((name) => {
    const [member, node] = [memberOn(seen, name), target(name).nodes[0]];
    return member === undefined || node === undefined ? [] : [{ member, node, from: "1.0", to: "1.1" }];
  });

function judged(desired: string, names: string[], over: Over = {}, more: Partial<Input> = {}): string {
  const t = { ...target(desired, "n1 n2 n3 n4"), version: "1.1" };
  const seen = cluster(t, "n1 n2 n3", over);
  const upgrades = old(...names) ?? assert.fail();
  const judge = { drift: () => ({ settings: {} }), forbids: () => undefined, upgrades, ...more.judge };
  return text(classify(input(t, seen, { ...more, judge })));
}
const three = "n1 n2 n3";

Deno.test("members are upgraded one at a time, the leader last", () => {
  assert.equal(judged(three, ["n1", "n2", "n3"]), "upgrade n2 to 1.1");
  assert.equal(judged(three, ["n1"]), "upgrade n1 to 1.1");
  assert.equal(judged(three, []), "steady");
});

Deno.test("members change before their version does", () => {
  assert.equal(judged(`${three} n4`, ["n2"]), "add n4");
});

Deno.test("S26: no member is upgraded while another is unhealthy or joining", () => {
  const said = judged(three, ["n1", "n2"], { members: { n3: sick } });
  assert.match(said, /^refused .*S26/);
  assert.equal(said.split("S26").length, 2, "once, not for each member");
  const joins = { members: { n3: { role: "learner" } } } as const;
  assert.match(judged("n1 n2 n3", ["n2"], joins), /S26|add n3/);
});

Deno.test("an objection to one member's upgrade blocks all upgrades", () => {
  const forbids: Judge["forbids"] = (change) =>
    change.case === "upgrade" && change.node.name === "n3"
      ? { rule: "S22", evidence: "e", unblock: "u", reason: { kind: "unsupported", what: "setting" } }
      : undefined;
  const judge = { drift: () => ({ settings: {} }), forbids };
  assert.equal(judged(three, ["n2", "n3"], {}, { judge }), "refused S22");
});

Deno.test("failed upgrades to one version do not delay another version", () => {
  const tried = (to: string) =>
    judged(three, ["n2", "n3"], {}, {
      memory: { attempts: { [`upgrade:n2 to ${to}`]: { count: 9, lastMs: 0 } } },
    });
  assert.equal(tried("1.1"), "refused S8");
  assert.equal(tried("1.0.9"), "upgrade n2 to 1.1");
});

Deno.test("the upgrade of a two-member cluster needs an operator, because each restart stops the service", () => {
  const t = { ...target("n1 n2"), version: "1.1" };
  const upgrades = old("n2") ?? assert.fail();
  const judge = { drift: () => ({ settings: {} }), forbids: () => undefined, upgrades };
  const verdict = classify(input(t, cluster(t, "n1 n2"), { judge }));
  assert.ok(verdict.kind === "refused");
  assert.match(verdict.refusals[0]?.evidence ?? "", /n2 needs a restart to apply version 1\.1/);
  assert.match(verdict.refusals[0]?.unblock ?? "", /quorate explain upgrade --node n2/);
});

Deno.test("S23: the config can pause an upgrade before the last member", () => {
  const t = { ...target(three), version: "1.1" };
  const verdict = (last: boolean, pause: boolean) => {
    const upgrades: Judge["upgrades"] = (version, seen) => {
      const due = old("n2")?.(version, seen, false) ?? [];
      return "rule" in due || !last ? due : due.map((one) => ({ ...one, last: true }));
    };
    const policy = { ...t.policy, ...(pause ? { upgrade: { pause: "before-last" as const } } : {}) };
    const judge = { drift: () => ({ settings: {} }), forbids: () => undefined, upgrades };
    return text(classify(input({ ...t, policy }, cluster(t, three), { judge })));
  };
  assert.equal(verdict(true, true), "refused S23");
  assert.equal(verdict(false, true), "upgrade n2 to 1.1");
  assert.equal(verdict(true, false), "upgrade n2 to 1.1");
});

Deno.test("a new binary that hangs unnoticed by systemd is repaired like a crash", () => {
  const t = target(three);
  const hangs = (exchanged: boolean, mayWait: boolean) => {
    const judge = { drift: () => ({ settings: {} }), forbids: () => undefined, exchanged: () => exchanged };
    const seen = cluster(t, three, { members: { n2: sick }, nodes: { n2: { process: "yes" } } });
    return text(classify(input(t, seen, { judge, mayWait })));
  };
  assert.equal(hangs(true, false), "repairCrashed n2");
  assert.match(hangs(true, true), /^wait/, "it may load its data");
  assert.equal(hangs(false, false), "refused S5");
});
