import assert from "node:assert/strict";
import { type Hooks, management, node, nothing, run, sh, type Step, step, stepsOf, withHooks } from "quorate";
import type { ServiceRun } from "../../../src/engine/outside.ts";
import { hooksState } from "../../../src/features/hooks/protection.ts";
import { caseNames } from "../../../src/model/runs/change.ts";
import {
  type FailedHook,
  type FailedHooks,
  hookText,
  isObsolete,
  isOverdue,
} from "../../../src/model/runs/failed_hook.ts";
import { restarts } from "../../../src/playbook/dsl/effect.ts";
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
      service: { ...fakeService, steps, hooks: Object.keys(this.hooks) },
      target,
      outside: { ...outside, failedHooks: this.failedHooks },
    };
  }

  async outcome(more: Partial<ServiceRun> = {}): Promise<string> {
    return (await this.apply({ ...this.run, ...more })).outcome;
  }

  /** Runs `apply`, and returns the commands of its hooks. */
  async hookCommands(more: Partial<ServiceRun> = {}): Promise<string> {
    await this.outcome(more);
    return this.log.flatMap((line) => /^here: (.*)/.exec(line)?.[1] ?? []).join(", ");
  }

  /** Runs `apply`, and then sets the record back to what a kill during the command `prefix` would have left. */
  async killedAt(prefix: string): Promise<void> {
    let atKill: readonly FailedHook[] = [];
    this.onRun = (text) => atKill = text.startsWith(prefix) ? this.failed : atKill;
    assert.deepEqual([await this.outcome(), this.failed], ["converged", []]);
    this.failed = atKill;
  }

  /** Makes the recorded failures older. */
  age(ms: number): void {
    this.failed = this.failed.map((entry) => ({ ...entry, atMs: entry.atMs - ms }));
  }

  get status(): string {
    const { problems = [] } = hooksState(this.run, { seen: cluster(this.target, this.names) });
    return problems.map(({ evidence }) => evidence).join("\n");
  }
}

Deno.test("status shows a failed afterJoin until apply --retry has run it successfully", async () => {
  const site = new HookedWorld("n1 n2 n3 n4", "announce");
  assert.equal(await site.outcome(), "failed");
  assert.deepEqual([await site.outcome(), site.log], ["steady", ["here: announce"]]);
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
  await site.killedAt("promote");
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

Deno.test("a failed hook is reported as that, and its change as done", async () => {
  const site = new HookedWorld("n1 n2 n3 n4", "announce");
  assert.deepEqual([await site.outcome(), site.told("changeDone").length], ["failed", 1]);
  assert.match(JSON.stringify(site.told("runEnded")), /"why":"the hook afterJoin for n4 failed: /);
});

Deno.test("later runs repeat only the unfinished steps of afterJoin: at once, and then with a back-off", async () => {
  const site = new HookedWorld("n1 n2 n3 n4", "balance");
  assert.equal(await site.hookCommands(), "announce, balance");
  const tries = async (): Promise<number> => {
    assert.equal(await site.outcome(), "steady");
    return site.told("stepStarted").length;
  };
  assert.deepEqual([await tries(), await tries()], [1, 0]);
  site.age(10_000);
  assert.deepEqual([await tries(), await tries()], [1, 0]);
  site.age(10_000);
  assert.equal(await tries(), 0);
  site.age(10_000);
  site.failing = "";
  assert.deepEqual([await site.hookCommands(), site.failed], ["balance", []]);
});

Deno.test("an optional step of afterJoin is repeated without the steps that have succeeded after it", async () => {
  const site = new HookedWorld("n1 n2 n3 n4", "balance");
  site.hooks = { afterJoin: () => [{ ...command("balance"), optional: true }, command("announce")] };
  assert.equal(await site.outcome(), "converged");
  site.failing = "";
  assert.deepEqual([await site.hookCommands(), site.failed], ["balance", []]);
});

Deno.test("the run after a kill finishes afterJoin and afterLeave, without the steps that had succeeded", async () => {
  for (
    const [prefix, commands] of [
      ["remove", "announce, balance, drop-n3"],
      ["balance", "balance, drop-n3"],
      ["drop-n3", "drop-n3"],
    ] as const
  ) {
    const site = new HookedWorld("n1 n2 n4", "");
    await site.killedAt(prefix);
    assert.deepEqual([await site.hookCommands(), site.failed], [commands, []], prefix);
  }
});

Deno.test("an interrupted replacement enables the new member before it drains the old one", async () => {
  const site = new HookedWorld("n1 n2 n4", "drain");
  await site.outcome();
  site.failing = "";
  site.memory = { attempts: {} };
  assert.deepEqual([await site.hookCommands(), site.failed], ["announce, balance, drain, drop-n3", []]);
});

const entry = (hook: FailedHook["hook"], name: string, member?: string): FailedHook => (
  { hook, node: name, why: "it has failed", atMs: 0, repeat: { done: [], tries: 1, member } }
);

Deno.test("no hook is repeated under paused or readOnly, or while another manager holds the locks", async () => {
  const site = new HookedWorld("n1 n2 n3", "");
  site.failed = [entry("afterJoin", "n3"), entry("afterLeave", "n4")];
  for (const limit of [{ paused: true }, { readOnly: "managed by hand" }]) {
    const target = { ...site.target, policy: { ...site.target.policy, ...limit } };
    assert.equal(await site.hookCommands({ target }), "");
    assert.equal(await site.hookCommands({ target, request: { do: "resume", node: "n1" } }), "");
  }
  for (const name of ["n1", "n2", "n3"]) site.busy.set(name, "other:1");
  assert.equal(await site.hookCommands(), "");
  site.busy.clear();
  assert.equal(await site.hookCommands(), "announce, balance, drop-n4");
});

Deno.test("afterJoin is not repeated while its member is down", async () => {
  const site = new HookedWorld("n1 n2 n3", "");
  site.failed = [entry("afterJoin", "n3")];
  site.kill("n3");
  site.silent.add("n3");
  assert.deepEqual([await site.hookCommands(), site.failed.length], ["", 1]);
});

Deno.test("afterLeave is not repeated for a member, also if its node has got another name", async () => {
  const site = new HookedWorld("n1 n2 n3", "");
  const renamed = entry("afterLeave", "old", site.idOf("n1"));
  site.failed = [entry("afterLeave", "n3"), renamed];
  assert.deepEqual([await site.hookCommands(), site.failed], ["", [renamed]]);
});

Deno.test("only apply --retry repeats a failure that 0.7.0 has recorded", async () => {
  const site = new HookedWorld("n1 n2 n3", "");
  site.failed = [{ hook: "afterJoin", node: "n3", why: "it has failed", atMs: 0 }];
  assert.equal(await site.hookCommands(), "");
  assert.equal(await site.hookCommands(RETRY), "announce, balance");
});

Deno.test("a hook that restarts a member is not repeated automatically", async () => {
  const restarting: Hooks<unknown> = {
    afterJoin: ({ node: host }) => [
      command("announce"),
      step("bounce", run(sh`restart ${host.name}`), {
        on: node(host),
        effect: restarts(host),
        idempotent: true,
      }),
    ],
  };
  for (const isAddedLater of [false, true]) {
    const site = new HookedWorld("n1 n2 n3 n4", "announce");
    if (!isAddedLater) site.hooks = restarting;
    assert.equal(await site.outcome(), "failed");
    Object.assign(site, { hooks: restarting, failing: "" });
    await site.outcome();
    assert.deepEqual([site.log, site.failed.map(({ repeat }) => repeat)], [[], [undefined]]);
  }
});

Deno.test("a node that was prepared by beforeJoin gets afterJoin once it serves, and not earlier", async () => {
  const site = new HookedWorld("n1 n2 n3 n4", "open");
  site.hooks = {
    beforeJoin: () => [command("disable"), command("open")],
    afterJoin: () => [command("enable")],
  };
  assert.equal(await site.hookCommands(), "disable, open");
  assert.deepEqual([await site.hookCommands(RETRY), site.status], ["disable, open", ""]);

  // n4 has become a member without this manager.
  const later = new HookedWorld("n1 n2 n3 n4", "");
  await later.outcome();
  Object.assign(later, { hooks: site.hooks, failed: site.failed });
  assert.deepEqual([await later.hookCommands(), later.failed], ["enable", []]);
});

Deno.test("an afterJoin that was recorded in advance is not reported while its member is down", () => {
  const seen = cluster(world("n1 n2 n3").target, "n1 n2 n3");
  const down = {
    ...seen,
    members: seen.members.map((member) => ({ ...member, health: "unhealthy" as const })),
  };
  const failed = entry("afterJoin", "n3");
  const ahead = { ...failed, repeat: { done: [], tries: 0 } };
  assert.deepEqual([isOverdue(ahead, down), isOverdue(ahead, seen), isOverdue(failed, down)], [
    false,
    true,
    true,
  ]);
});
