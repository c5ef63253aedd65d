/** Tests what an interrupted upgrade leaves on a node, and how the next run handles it. */
import assert from "node:assert/strict";
import { zookeeper } from "../../../../plugins/zookeeper/mod.ts";
import { ownSettings } from "../../../../plugins/zookeeper/settings/drift.ts";
import type { Step } from "../../../../mod.ts";
import type { Memory, Policy, Target } from "../../../../src/model/facts/observation.ts";
import { classify } from "../../../../src/classify/classify.ts";
import { zookeeperOptions } from "../../../sim/subject.ts";
import { cluster, input, type Over, target, view } from "../../core_samples.ts";
import { text } from "../../classify/judge.ts";

const base = target("n1 n2 n3");
const archives = Object.fromEntries(
  ["3.8.0", "3.9.3", "3.9.6"].map((v) => [v, `${"0".repeat(64)}  /srv/libzookeeper-java_${v}.deb`]),
);
const service = zookeeper.bind({
  name: "kv",
  options: { ...zookeeperOptions, archives },
  nodes: base.nodes,
});

type Node = NonNullable<Over["nodes"]>[string];
/** `running` has the versions of n1, n2 and n3, with `-` for an unhealthy server. */
function next(
  running: string,
  n2: Node,
  version = "3.9.6",
  { policy = base.policy, memory = { attempts: {} }, desired = base.desired }: {
    readonly policy?: Policy;
    readonly memory?: Memory;
    readonly desired?: Target["desired"];
  } = {},
): readonly [string, readonly Step[]] {
  const members = Object.fromEntries(
    running.split(" ").map((version, index) => [
      `n${index + 1}`,
      version === "-" ? { health: "unhealthy", version: undefined } as const : { version },
    ]),
  );
  const t = { ...base, version, policy, desired };
  const [, own = ""] = running.split(" ");
  const plain = cluster(t, "n1 n2 n3", { members, nodes: { n2 } });
  const facts = plain.nodes.n2 ?? assert.fail();
  const said = own === "-" ? undefined : view("a2", { version: own });
  const settings = { ...ownSettings(zookeeperOptions), ...facts.settings };
  const seen = { ...plain, nodes: { ...plain.nodes, n2: { ...facts, settings, view: said } } };
  const judge = {
    drift: service.drift,
    forbids: service.forbids,
    upgrades: service.upgrades ?? assert.fail(),
    exchanged: service.exchanged ?? assert.fail(),
  };
  const verdict = classify(input(t, seen, { judge, memory }));
  const steps = verdict.kind !== "change"
    ? []
    : service.steps(verdict.change, { seen, desired: t.desired, backup: true, joinTimeoutMs: 60_000 });
  return [text(verdict), steps];
}
const ids = (steps: readonly Step[]) => steps.map((s) => s.id).join(" ");

Deno.test("a version that an interrupted run installed but never started is reverted first", () => {
  const left: Node = { installed: "3.9.6", details: { former: "3.8.0" } };
  for (const version of ["3.8.0", "3.9.6"]) {
    const [, steps] = next("3.8.0 3.8.0 3.8.0", left, version);
    assert.match(ids(steps), /^bring:n2 take-back:n2/, version);
  }
  const [, half] = next("3.9.6 3.8.0 3.8.0", left);
  assert.match(ids(half), /^bring:n2 take-back:n2/);
});

Deno.test("an unstarted version is also reverted on a leaving server, so that others can be restarted", () => {
  const left: Node = { installed: "3.9.6", details: { former: "3.8.0" } };
  for (const desired of [base.desired.filter((n) => n.name !== "n2"), target("n4", "n1 n2 n3 n4").desired]) {
    const [verdict, steps] = next("3.8.0 3.8.0 3.8.0", left, "3.9.6", { desired });
    assert.equal(verdict, "repairConfig n2 latch");
    assert.match(ids(steps), /^bring:n2 take-back:n2/);
  }
});

Deno.test("a server that works with its new version is recorded, also if the run ended before", () => {
  for (const others of ["3.8.0", "3.9.6"]) {
    const [, steps] = next(`${others} 3.9.6 ${others}`, {
      installed: "3.9.6",
      details: { former: "3.8.0", age: "4000" },
    });
    assert.match(ids(steps), /^works:n2/, others);
  }
});

Deno.test("a crash after a recorded upgrade does not restore the former version", () => {
  const [verdict, steps] = next("3.9.6 - 3.9.6", { process: "no", installed: "3.9.6" });
  assert.equal(verdict, "repairCrashed n2");
  assert.equal(steps.some((s) => s.undo !== undefined), false);
});

Deno.test("an interrupted revert is finished, even if the server hangs", () => {
  const details = { former: "3.8.0", age: "4000", back: "3.9.6 000000000000" };
  const [verdict, steps] = next("3.8.0 - 3.8.0", { process: "yes", installed: "3.8.0", details });
  assert.equal(verdict, "repairCrashed n2");
  assert.equal(ids(steps), "bring:n2 start:n2 wait-all");
  const start = steps.find((s) => s.id === "start:n2") ?? assert.fail();
  assert.match(JSON.stringify(start.action), /zk_put_back/);
  assert.equal(start.unless, undefined);
  assert.ok(start.onlyIf, "a server that is healthy by then is not restarted");
});

Deno.test("no other server is restarted if the former version cannot be reinstalled", () => {
  const left: Node = { installed: "3.9.6", details: { former: "3.8.0" } };
  const tried = { attempts: { "repairConfig:n2": { count: 9, lastMs: 0 } } };
  assert.deepEqual(next("3.8.0 3.8.0 3.8.0", left, "3.9.6", { memory: tried }), ["refused S8 S26", []]);
});

Deno.test("a pause before the last server holds for another minor version, and not for a patch", () => {
  const pause = { ...base.policy, upgrade: { pause: "before-last" } } as const;
  assert.equal(next("3.9.6 3.8.0 3.9.6", {}, "3.9.6", { policy: pause })[0], "refused S23");
  assert.equal(next("3.9.6 3.9.3 3.9.6", {}, "3.9.6", { policy: pause })[0], "upgrade n2 to 3.9.6");
  const [, steps] = next("3.9.6 3.8.0 3.9.6", {});
  assert.match(steps.find((s) => s.id === "restart:n2")?.title ?? "", /the last server/);
});

Deno.test("an upgrade can be given up as long as one server runs the former version", () => {
  const policy = { ...base.policy, upgrade: { downgrade: true, pause: "before-last" } } as const;
  for (const running of ["3.8.0 3.9.6 3.8.0", "3.8.0 3.9.6 3.9.6"]) {
    const [verdict, steps] = next(running, {}, "3.8", { policy });
    assert.equal(verdict, "downgrade n2 to 3.8.0");
    assert.match(ids(steps), /install:n2 restart:n2 wait-all works:n2$/);
    assert.match(JSON.stringify(steps.find((s) => s.id === "restart:n2")?.undo), /3\.9\.6/);
    assert.equal(next(running, {}, "3.8")[0], "refused S22", "the config may just be old");
  }
  assert.equal(next("3.9.6 3.9.6 3.9.6", {}, "3.8", { policy })[0], "refused S22");
});
