import assert from "node:assert/strict";
import { management, nothing, run, sh, step, withHooks } from "quorate";
import { etcd, etcdPlaybook } from "../../../plugins/etcd/mod.ts";
import { planCase } from "../../../src/authoring/testing/mod.ts";

const note =
  (id: string) => () => [step(id, run(sh`true`), { on: management, effect: nothing, idempotent: true })];
const hooks = {
  beforeJoin: note("before-join"),
  afterJoin: note("after-join"),
  beforeLeave: note("before-leave"),
  afterLeave: note("after-leave"),
};

Deno.test("hooks run around every join and every leave, and in no other case", () => {
  const playbook = withHooks(etcdPlaybook, hooks);
  const order = (kind: Parameters<typeof planCase>[1]): string =>
    planCase({ plugin: etcd, playbook }, kind).ids.filter((id) =>
      /^(before|after)-|^(promote|remove)$/.test(id)
    ).join(" ");
  assert.equal(order("add"), "before-join promote after-join");
  assert.equal(order("repairWiped"), "before-join remove promote after-join");
  assert.equal(order("replace"), "before-join promote before-leave remove after-join after-leave");
  assert.equal(order("remove"), "before-leave remove after-leave");
  assert.equal(order("retire"), "after-leave");
  assert.equal(order("bootstrap"), "before-join before-join before-join after-join after-join after-join");
  assert.equal(order("restore"), "before-join after-join");
  assert.equal(order("repairCrashed"), "");
});

Deno.test("a misspelt hook is an error, not a step that is left out", () => {
  const misspelt = { ...hooks, onJoin: note("x") };
  assert.throws(() => withHooks(etcdPlaybook, misspelt), /there is no hook onJoin/);
});
