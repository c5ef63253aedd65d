/** The hooks beforeStop, afterStart and afterChange, and optional steps, in runs that fail or are interrupted. */
import assert from "node:assert/strict";
import { type Hooks, management, node, nothing, run, sh, type Step, step, stepsOf, withHooks } from "quorate";
import type { ServiceRun } from "../../../src/engine/outside.ts";
import { hooksState } from "../../../src/features/hooks/protection.ts";
import { caseNames } from "../../../src/model/runs/change.ts";
import type { FailedHook, FailedHooks } from "../../../src/model/runs/failed_hook.ts";
import type { Memory } from "../../../src/model/facts/observation.ts";
import { restarts } from "../../../src/playbook/dsl/effect.ts";
import { type Cases, isCases } from "../../../src/playbook/dsl/playbook.ts";
import { cluster, clusterId } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { World, world } from "./world.ts";

const command = (verb: string, subject: string, optional = false): Step =>
  step(verb, run(sh`${verb} ${subject}`), { on: management, effect: nothing, idempotent: true, optional });

const balancer = (optional: boolean): Hooks<unknown> => ({
  beforeStop: ({ name }) => [command("drain", name, optional)],
  afterStart: ({ name }) => [command("enable", name, optional)],
});

const RESTART = { request: { do: "restart", sinceMs: 0 } } as const;

/** A cluster of n1 to n3, led by n1. The commands that match `failing` fail. */
class BalancedWorld extends World {
  entries: readonly FailedHook[] = [];
  failing = /^$/;
  failedHooks: FailedHooks = {
    read: () => this.entries,
    write: (hooks) => Promise.resolve(void (this.entries = hooks)),
  };

  constructor(readonly hooks: Hooks<unknown>, desired = "n1 n2 n3") {
    super(world(desired).target, "n1 n2 n3");
    this.luck = (text) => this.failing.test(text) ? { says: "connection refused" } : undefined;
  }

  override get run(): ServiceRun {
    const { target, outside } = super.run;
    const steps: typeof fakeService.steps = (change, context) => {
      const base = Object.fromEntries(
        caseNames.map((name) => [name, () => fakeService.steps(change, context)]),
      );
      assert.ok(isCases(base));
      const cases: Cases<unknown> = {
        ...base,
        restartMember: ({ node: host }) => [
          step(`restart:${host.name}`, run(sh`restart ${host.name}`), {
            on: node(host),
            effect: restarts(host, { elects: true }),
            idempotent: true,
          }),
        ],
      };
      return stepsOf(withHooks(cases, this.hooks), change, { ...context, service: "kv", options: {} });
    };
    return {
      service: { ...fakeService, steps, hooks: Object.keys(this.hooks) },
      target,
      outside: { ...outside, failedHooks: this.failedHooks },
    };
  }

  async outcome(more: Partial<ServiceRun> = {}): Promise<string> {
    return (await this.apply({ ...this.run, ...more })).outcome;
  }

  /** The commands of the last run, without their nodes. */
  get commands(): string {
    return this.log.map((line) => line.replace(/^\S+ /, "")).join(", ");
  }

  get warnings(): string {
    return this.events.flatMap((event) => event.event === "warned" ? [event.text] : []).join("\n");
  }

  get status(): string {
    const { problems = [] } = hooksState(this.run, { seen: cluster(this.target, this.names) });
    return problems.map(({ evidence }) => evidence).join("\n");
  }

  /** The next run on the same cluster, with these entries in its state directory. */
  successor(entries = this.entries): BalancedWorld {
    return Object.assign(new BalancedWorld(this.hooks), { entries });
  }
}

Deno.test("a rolling restart enables each member before it drains the next", async () => {
  const site = new BalancedWorld(balancer(false));
  assert.equal(await site.outcome(RESTART), "converged");
  const expected = ["n2", "n3", "n1"].map((name) => `drain ${name}, restart ${name}, enable ${name}`);
  assert.deepEqual([site.commands, site.entries, site.warnings], [expected.join(", "), [], ""]);
});

Deno.test("a run that is killed during beforeStop has recorded the member, and the next run enables it", async () => {
  const site = new BalancedWorld(balancer(false));
  let atKill: readonly FailedHook[] = [];
  site.onRun = (text) => atKill = text === "drain n2" ? site.entries : atKill;
  await site.outcome(RESTART);
  const next = site.successor(atKill);
  assert.match(next.status, /^n2 may still be drained/);
  assert.deepEqual([await next.outcome(), next.commands, next.status], ["steady", "enable n2", ""]);
});

Deno.test("a run that gets SIGTERM after beforeStop names the drained member", async () => {
  const site = new BalancedWorld(balancer(false));
  site.onRun = () => site.stop.abort();
  assert.deepEqual([await site.outcome(RESTART), site.commands], ["unfinished", "drain n2"]);
  assert.match(site.warnings, /^n2 may still be drained/);
  assert.match(site.status, /^n2 may still be drained/);
});

Deno.test("a member that still serves after a failed restart is enabled in the same run", async () => {
  const site = new BalancedWorld(balancer(false));
  site.failing = /^restart/;
  assert.equal(await site.outcome(RESTART), "failed");
  assert.deepEqual([site.commands, site.entries], ["drain n2, restart n2, enable n2", []]);
});

Deno.test("a member that is down after its restart stays drained until a run has repaired it", async () => {
  const site = new BalancedWorld(balancer(false));
  site.onRun = (text) => text === "restart n2" ? site.kill("n2") : undefined;
  assert.deepEqual([await site.outcome(RESTART), site.commands], ["failed", "drain n2, restart n2"]);
  assert.match(site.warnings, /n2 may still be drained/);
  assert.deepEqual([await site.outcome(), site.commands], ["converged", "start n2, enable n2"]);
});

Deno.test("a failed beforeStop keeps the member running, unless its step is optional", async () => {
  for (const [optional, outcome, restartCount] of [[false, "failed", 0], [true, "converged", 3]] as const) {
    const site = new BalancedWorld(balancer(optional));
    site.failing = /^drain/;
    assert.equal(await site.outcome(RESTART), outcome);
    assert.equal(site.commands.split("restart").length - 1, restartCount);
    assert.equal(/optional step drain:n2 did not succeed: connection refused/.test(site.warnings), optional);
  }
});

Deno.test("no second member is drained while a required afterStart fails", async () => {
  const site = new BalancedWorld(balancer(false));
  site.failing = /^enable/;
  assert.equal(await site.outcome(RESTART), "failed");
  assert.deepEqual([await site.outcome(RESTART), site.commands], ["refused", "enable n2"]);
  assert.match(JSON.stringify(site.told("refused")), /does not drain n3, because n2 may still be drained/);
  site.failing = /^$/;
  assert.equal(await site.outcome(RESTART), "converged");
  assert.match(site.commands, /^enable n2, drain n3, restart n3, enable n3, drain n1/);
});

Deno.test("while an optional afterStart fails, the other members are restarted without a drain", async () => {
  const site = new BalancedWorld(balancer(true));
  site.failing = /^enable/;
  assert.equal(await site.outcome(RESTART), "converged");
  assert.deepEqual(site.commands.match(/(drain|restart) n\d/g), [
    "drain n2",
    "restart n2",
    "restart n3",
    "restart n1",
  ]);
  assert.match(site.status, /^n2 may still be drained.*connection refused$/m);
  assert.equal(await site.outcome({ request: { do: "retry" } }), "failed");
  site.failing = /^$/;
  assert.deepEqual([await site.outcome(), site.entries], ["steady", []]);
});

Deno.test("a paused service is not enabled, and says so", async () => {
  const site = new BalancedWorld(balancer(false));
  site.entries = [{ hook: "afterStart", node: "n2", why: "", atMs: 0 }];
  await site.outcome({ target: { ...site.target, policy: { ...site.target.policy, paused: true } } });
  assert.equal(site.commands, "");
  assert.match(site.warnings, /^n2 may still be drained/);
});

Deno.test("no member is enabled while another manager holds the locks", async () => {
  const site = new BalancedWorld(balancer(false));
  site.entries = [{ hook: "afterStart", node: "n2", why: "", atMs: 0 }];
  for (const name of ["n1", "n2", "n3"]) site.busy.set(name, "other:1");
  assert.deepEqual([await site.outcome(), site.commands, site.entries.length], ["steady", "", 1]);
});

Deno.test("no member is drained if that cannot be recorded", async () => {
  const site = new BalancedWorld(balancer(false));
  site.failedHooks = { read: () => [], write: () => Promise.reject(new Error("full")) };
  assert.deepEqual([await site.outcome(RESTART), site.commands], ["refused", ""]);
});

Deno.test("a dead member is replaced although its optional beforeStop fails", async () => {
  const site = new BalancedWorld(balancer(true), "n1 n2 n4");
  site.kill("n3");
  site.failing = /^(drain|enable)/;
  assert.deepEqual([await site.outcome(), site.names, site.status], ["converged", "n1 n2 n4", ""]);
  assert.match(site.warnings, /optional step drain:n3/);
});

Deno.test("a removed member gets only beforeStop, and afterStart when its node has joined again", async () => {
  const site = new BalancedWorld(balancer(false), "n1 n2 n4");
  assert.equal(await site.outcome(), "converged");
  assert.deepEqual([site.commands.match(/(drain|enable) n\d/g), site.status], [["drain n3"], ""]);
  assert.equal(await site.outcome({ target: world("n1 n2 n3 n4").target }), "converged");
  assert.deepEqual([site.commands.match(/(drain|enable) n\d/g), site.entries], [["enable n3"], []]);
});

Deno.test("the entry of a removed member is deleted when its node has left the config", async () => {
  const site = new BalancedWorld(balancer(false));
  site.entries = [{ hook: "afterStart", node: "gone", why: "", atMs: 0 }];
  assert.deepEqual([await site.outcome(), site.commands, site.entries], ["steady", "", []]);
});

Deno.test("a failed afterChange does not repeat its change, and apply --retry runs it for that change", async () => {
  const site = new BalancedWorld({ afterChange: ({ title }) => [command("tell", title)] });
  site.failing = /^tell 'restart on n2'/;
  assert.equal(await site.outcome(RESTART), "failed");
  assert.equal(await site.outcome(RESTART), "converged");
  assert.doesNotMatch(site.commands, /n2/);
  assert.match(site.status, /^the hook afterChange for "restart on n2" .* connection refused$/);
  site.failing = /^$/;
  assert.equal(await site.outcome({ request: { do: "retry" } }), "converged");
  assert.deepEqual([site.commands, site.status], ["tell 'restart on n2'", ""]);
});

Deno.test("an optional step on an unreachable node does not hold up the replacement of its member", async () => {
  const onOldNode: Hooks<unknown>["beforeStop"] = (facts) =>
    facts.node ? [{ ...command("drain", facts.name, true), on: node(facts.node) }] : [];
  const site = new BalancedWorld({ beforeStop: onOldNode }, "n1 n2 n4");
  site.kill("n3");
  site.silent.add("n3");
  const policy = { ...site.target.policy, deadAfterMs: 0, removeUnfenced: true };
  await site.outcome({ target: { ...site.target, policy } });
  assert.equal(site.names, "n1 n2 n4");
  assert.match(site.warnings, /optional step drain:n3/);
});

Deno.test("an unconfirmed copy of a cluster runs no hook, and says so", async () => {
  const replaceOnCopy = async (confirmedCopy: string) => {
    const hookNamed = (name: string) => [name, () => [command(name.toLowerCase(), "production")]];
    const names = ["beforeStop", "afterChange", "beforeJoin", "afterJoin", "beforeLeave", "afterLeave"];
    const hooks = { ...balancer(false), ...Object.fromEntries(names.map(hookNamed)) };
    const site = new BalancedWorld(hooks, "n1 n2 n4");
    site.entries = [{ hook: "afterStart", node: "n2", why: "it has not run since beforeStop", atMs: 0 }];
    const policy = { ...site.target.policy, confirmedCopy };
    await site.outcome({ target: { ...site.target, policy, recordedCopyName: "c2" } });
    assert.equal(site.names, "n1 n2 n4");
    return site;
  };
  const hasSkipped = ({ events }: BalancedWorld): boolean =>
    events.some((event) => event.event === "stepDone" && /^skip the hooks, .* a copy/.test(event.step.title));
  const unconfirmed = await replaceOnCopy("c1");
  assert.doesNotMatch(unconfirmed.commands, /production|enable/);
  const confirmed = await replaceOnCopy("c2");
  assert.match(confirmed.commands, /^enable n2, beforejoin production/);
  assert.deepEqual([hasSkipped(unconfirmed), hasSkipped(confirmed)], [true, false]);
});

const REPLACED = { attempts: {}, clusterId: "successor", former: [clusterId] };

Deno.test("a replaced cluster gets no outstanding hook, not even with --retry", async () => {
  const site = new BalancedWorld({ ...balancer(false), afterJoin: () => [command("register", "n3")] });
  const entries = site.entries = [
    { hook: "afterStart", node: "n2", why: "it has not run since beforeStop", atMs: 0 },
    { hook: "afterJoin", node: "n3", why: "it has failed", atMs: 0 },
  ];
  site.memory = REPLACED;
  for (const more of [{}, { request: { do: "retry" } }] as const) {
    assert.deepEqual([await site.outcome(more), site.commands, site.entries], ["refused", "", entries]);
  }
  assert.match(site.warnings, /afterJoin .* is not repeated/);
});

Deno.test("the end of a maintenance enables no member of a replaced cluster", async () => {
  const commandsWith = async (memory: Memory): Promise<string> => {
    const site = new BalancedWorld(balancer(false));
    site.memory = memory;
    const hold = { token: "t", by: "ops", why: "", cluster: clusterId, untilMs: Date.UTC(2030, 0) };
    const check: ServiceRun["outside"]["checks"]["check"] = async (_service, checked) => ({
      ...await site.check(checked),
      maintenanceMark: { n2: /quorate_\w*mark/.test(site.commands) ? { seq: 2 } : { seq: 1, hold } },
    });
    const { outside } = site.runWith({ checks: { check } });
    await site.outcome({ outside, request: { do: "resume", node: "n2" } });
    return site.commands;
  };
  assert.match(await commandsWith({ attempts: {} }), /enable n2/);
  assert.doesNotMatch(await commandsWith(REPLACED), /enable n2/);
});

Deno.test("a refused run reports that it has run an outstanding hook", async () => {
  const site = new BalancedWorld(balancer(false), "n1 n2 n3 n4");
  site.silent.add("n4");
  site.entries = [{ hook: "afterStart", node: "n2", why: "it has not run since beforeStop", atMs: 0 }];
  assert.deepEqual([await site.outcome(), site.commands], ["refused", "enable n2"]);
  const end = site.events.at(-1);
  assert.deepEqual(end?.event === "runEnded" && end.sideEffects, ["hook"]);
});
