import assert from "node:assert/strict";
import { type Hooks, management, nothing, run, sh, type Step, step, stepsOf, withHooks } from "quorate";
import type { ServiceRun } from "../../../src/engine/outside.ts";
import { hooksState } from "../../../src/features/hooks/protection.ts";
import { caseNames } from "../../../src/model/change.ts";
import { type FailedHook, type FailedHooks, hookText, isObsolete } from "../../../src/model/failed_hook.ts";
import { isCases } from "../../../src/playbook/dsl/playbook.ts";
import { cluster } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { World, world } from "./world.ts";

const command = (name: string): Step =>
  step(name, run(sh`${name}`), { on: management, effect: nothing, idempotent: true });
const RETRY = { request: { do: "retry" } } as const;

/** A cluster of n1 to n3 with hooks, in which the command `failing` fails. */
class HookedWorld extends World {
  failed: readonly FailedHook[] = [];
  hooks: Hooks<unknown> = {
    afterJoin: () => [command("announce"), command("balance")],
    beforeLeave: () => [command("drain")],
    afterLeave: ({ name }) => [command(`drop-${name}`)],
  };
  failedHooks: FailedHooks = {
    read: () => this.failed,
    write: (hooks) => Promise.resolve(void (this.failed = hooks)),
  };

  constructor(desired: string, public failing: string) {
    super(world(desired).target, "n1 n2 n3");
    this.luck = (text) => text === this.failing ? { says: "HTTP 503" } : undefined;
  }

  override get run(): ServiceRun {
    const steps: typeof fakeService.steps = (change, context) => {
      const base = Object.fromEntries(
        caseNames.map((name) => [name, () => fakeService.steps(change, context)]),
      );
      assert.ok(isCases(base));
      return stepsOf(withHooks(base, this.hooks), change, { ...context, service: "kv", options: {} });
    };
    const { target, outside } = super.run;
    return {
      service: { ...fakeService, steps },
      target,
      outside: { ...outside, failedHooks: this.failedHooks },
    };
  }

  async outcome(more: Partial<ServiceRun> = {}): Promise<string> {
    return (await this.apply({ ...this.run, ...more })).outcome;
  }

  get status(): string {
    const { problems = [] } = hooksState(this.run, { seen: cluster(this.target, this.names) });
    return problems.map(({ evidence }) => evidence).join("\n");
  }
}

Deno.test("status shows a failed afterJoin until apply --retry has run it successfully", async () => {
  const site = new HookedWorld("n1 n2 n3 n4", "announce");
  assert.equal(await site.outcome(), "failed");
  assert.deepEqual([await site.outcome(), site.log], ["steady", []]);
  assert.equal(await site.outcome(RETRY), "failed");
  assert.match(site.status, /^the hook afterJoin for n4 .* announce:n4 failed: HTTP 503$/);
  site.failing = "";
  assert.equal(await site.outcome(RETRY), "converged");
  assert.deepEqual([site.log, site.status], [["here: announce", "here: balance"], ""]);
});

Deno.test("apply --retry takes the steps from the corrected playbook, also for a node that left the config", async () => {
  const site = new HookedWorld("n1 n2 n4", "announce");
  await site.outcome();
  assert.match(site.status, /afterLeave for n3 .* did not run/);
  site.hooks = { ...site.hooks, afterJoin: ({ node }) => [command(`corrected-${node.name}`)] };
  const nodes = site.target.nodes.filter(({ name }) => name !== "n3");
  await site.outcome({ ...RETRY, target: { ...site.target, nodes } });
  assert.deepEqual([site.log, site.failed], [["here: corrected-n4", "here: drop-n3"], []]);
});

Deno.test("apply --dismiss-hooks forgets earlier failures without a command, but not one of its own run", async () => {
  const site = new HookedWorld("n1 n2 n3 n4", "balance");
  await site.outcome({ dismissesHooks: true });
  assert.match(site.status, /balance:n4 failed/);
  await site.outcome({ dismissesHooks: true });
  assert.deepEqual([site.log, site.status], [[], ""]);
});

Deno.test("a replacement that ends after its join leaves only afterJoin outstanding", async () => {
  const site = new HookedWorld("n1 n2 n4", "drain");
  assert.equal(await site.outcome(), "failed");
  assert.deepEqual(site.failed.map(hookText), ["afterJoin for n4"]);
});

Deno.test("status shows the afterJoin of a run that was killed during the promotion", async () => {
  const site = new HookedWorld("n1 n2 n3 n4", "");
  let atKill: readonly FailedHook[] = [];
  site.onRun = (text) => atKill = text.startsWith("promote") ? site.failed : atKill;
  assert.deepEqual([await site.outcome(), site.failed], ["converged", []]);
  site.failed = atKill;
  assert.match(site.status, /^the hook afterJoin for n4 .* since the step promote:n4$/);
  await site.outcome(RETRY);
  assert.deepEqual([site.log, site.status], [["here: announce", "here: balance"], ""]);
});

Deno.test("the afterJoin of a member that is still a learner is not due", () => {
  const seen = cluster(world("n1 n2 n3").target, "n1 n2 n3");
  const members = seen.members.map((member) => ({ ...member, role: "learner" as const }));
  const call = { hook: "afterJoin", node: "n3" } as const;
  assert.deepEqual([isObsolete(call, seen), isObsolete(call, { ...seen, members })], [false, true]);
});

Deno.test("a join that fails leaves no hook outstanding", async () => {
  const site = new HookedWorld("n1 n2 n3 n4", "register n4");
  assert.deepEqual([await site.outcome(), site.failed], ["failed", []]);
});

Deno.test("a hook is neither shown nor repeated once the membership contradicts it", async () => {
  const site = new HookedWorld("n1 n2 n3", "");
  site.failed = [{ hook: "afterJoin", node: "n4", why: "", atMs: 0 }, {
    hook: "afterLeave",
    node: "n3",
    why: "",
    atMs: 0,
  }];
  assert.equal(site.status, "");
  assert.deepEqual([await site.outcome(RETRY), site.log, site.failed], ["steady", [], []]);
});

Deno.test("an unusable record of hooks causes a warning, and stops no change", async () => {
  const site = new HookedWorld("n1 n2 n3 n4", "");
  site.failedHooks = { read: () => assert.fail("damaged"), write: () => Promise.reject(new Error("full")) };
  assert.equal(await site.outcome(), "converged");
  assert.match(JSON.stringify(site.told("warned")), /damaged.*was not saved: full/);
});

Deno.test("apply --dismiss-hooks clears a damaged record", async () => {
  const site = new HookedWorld("n1 n2 n3", "");
  site.failed = [{ hook: "afterJoin", node: "n1", why: "", atMs: 0 }];
  site.failedHooks = { ...site.failedHooks, read: () => assert.fail("damaged") };
  await site.outcome({ dismissesHooks: true });
  assert.deepEqual(site.failed, []);
});
