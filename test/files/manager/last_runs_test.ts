/** What the reports show after runs that have failed. The runs are real, and write a real journal. */
import assert from "node:assert/strict";
import type { Composition } from "../../../src/manager/compose.ts";
import { urgencyOf } from "../../../src/model/problems/urgency.ts";
import { examine } from "../../../src/manager/examination/examine.ts";
import { ASSESSED, type Event } from "../../../src/model/runs/event.ts";
import type { Policy } from "../../../src/model/facts/observation.ts";
import type { Refusal } from "../../../src/model/problems/refusal.ts";
import { firstScreen } from "../../../src/report/first_screen.ts";
import { ink } from "../../../src/report/lines.ts";
import { fileJournal, recorder } from "../../../src/state/journal.ts";
import { lockFile } from "../../../src/state/lock_file.ts";
import { servicePaths } from "../../../src/state/paths.ts";
import { management, nothing, preflightOn, run, sh, step } from "../../../mod.ts";
import type { Step } from "../../../src/playbook/dsl/step.ts";
import { node } from "../../../src/playbook/dsl/where.ts";
import { REFUSES } from "../../../src/engine/steps/failed_preflight.ts";
import { host, target } from "../../unit/core_samples.ts";
import { exited, World } from "../../unit/engine/world.ts";
import { fakeService } from "../../unit/fake_service.ts";
import { failedRunsIn } from "../../../src/classify/assessment/failed_runs.ts";
import { planService } from "../../../src/plan/plan.ts";
import { BACKUP } from "../../../src/playbook/standard/backup.ts";
import { planSummary, planText } from "../../../src/report/plan_text.ts";
import { joinBlocked } from "../../../src/rules/quorum/s28_network.ts";

const GATE = step("gate", run(sh`gate`), { on: management, effect: nothing, idempotent: true });

/** A cluster of three whose config has the members `desired`. Each change begins with the step `first`. */
class Site implements Disposable {
  readonly dir = Deno.makeTempDirSync();
  readonly world: World;
  isClosed = true;
  policy: Partial<Policy> = {};
  #runs = 0;

  constructor(public desired: string, first: Step = GATE) {
    const steps: typeof fakeService.steps = (...args) => [first, ...fakeService.steps(...args)];
    this.world = new World(target(desired, "n1 n2 n3 n4"), "n1 n2 n3", { ...fakeService, steps });
  }

  get run(): Composition {
    const { run } = this.world;
    const here = () => Promise.resolve(this.isClosed ? exited(1, "", "ticket is not approved") : exited(0));
    const { desired } = target(this.desired, "n1 n2 n3 n4");
    return {
      ...run,
      target: { ...run.target, desired, policy: { ...run.target.policy, ...this.policy } },
      outside: { ...run.outside, here },
      configPath: "/quorate.yaml",
    };
  }

  async apply(afterMs = 60_000): Promise<string> {
    this.world.now += afterMs;
    const { outcome } = await this.world.apply(this.run);
    const record = recorder(fileJournal(this.dir));
    const time = new Date(this.run.outside.clock.wall()).toISOString();
    const about = { time, run: `${++this.#runs}`, service: "kv" };
    record({ ...about, event: "runStarted", config: "/quorate.yaml", version: "1" });
    for (const event of this.world.events) record({ ...about, ...event });
    return outcome;
  }

  async examine(run = this.run, isPlan = false) {
    const machine = { root: this.dir, sh: () => Promise.resolve("") };
    return await examine(run, { depth: "report", dir: this.dir, machine, isPlan });
  }

  async screen(): Promise<string> {
    return ink(firstScreen(await this.examine()), false).replaceAll(/\s+/g, " ");
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.dir, { recursive: true });
  }
}

Deno.test("the first screen says why, how often and since when the due change has failed, and advises the cure", async () => {
  using site = new Site("n1 n2");
  assert.match(await site.screen(), /Next quorate apply kv/);
  for (let runs = 0; runs < 3; runs++) assert.equal(await site.apply(), "failed");
  const screen = await site.screen();
  assert.match(
    screen,
    /Problem The last run could not remove n3: its step gate failed on the management node: ticket is not/,
  );
  assert.match(screen, /3 runs have failed to remove n3 since \S+ \S+ UTC, the last one 0 s ago/);
  assert.match(screen, /Next Fix that error on the management node\. Then run: quorate apply kv/);
  const { assessment, verdict } = await site.examine();
  assert.equal(urgencyOf({ assessment }), "needsOperator");
  assert.equal(verdict.kind, "change", "the next run still tries the change");
});

Deno.test("a refused preflight is the first problem and the next action, as on the screen of its run", async () => {
  const n4 = host("n4");
  const preflight = step("try", run(sh`try`), { on: node(n4), effect: preflightOn(n4), idempotent: true });
  using site = new Site("n1 n2 n3 n4", preflight);
  const says = `${REFUSES}\nits file is missing on n4\nrestore the file on n4`;
  site.world.luck = (command) => command.endsWith("try") ? { says, code: 1 } : undefined;
  for (let runs = 0; runs < 2; runs++) assert.equal(await site.apply(), "refused");
  const end = site.world.events.findLast((event) => event.event === "runEnded")?.[ASSESSED] ?? assert.fail();
  const { problems, ways } = (await site.examine()).assessment;
  assert.equal(problems[0]?.evidence, end.assessment.problems[0]?.evidence);
  assert.equal(ways[0]?.text, end.assessment.ways[0]?.text);
  assert.match(
    await site.screen(),
    /file is missing.* 2 runs have failed to add n4 .* Next Restore the file/,
  );
});

Deno.test("a change that has failed with an approval is not advised again while it awaits the next one", async () => {
  using site = new Site("n1 n2");
  await site.apply();
  site.policy = { allow: [] };
  assert.equal(await site.apply(), "refused");
  assert.match(
    await site.screen(),
    /ticket is not approved.* 1 run has failed .* Next Fix that error .* quorate apply kv --allow remove/,
  );
});

Deno.test("a failure is not shown if its change is done, or is not due any more", async () => {
  using site = new Site("n1 n2");
  await site.apply();
  for (const desired of ["n1 n2 n3", "n1 n3"]) {
    site.desired = desired;
    assert.doesNotMatch(await site.screen(), /ticket|failed/);
  }
  site.desired = "n1 n2";
  site.isClosed = false;
  assert.equal(await site.apply(), "converged");
  assert.doesNotMatch(await site.screen(), /ticket|failed/);
});

Deno.test("a later run with nothing to do ends a failure, but a run in progress does not", async () => {
  using site = new Site("n1 n2");
  await site.apply();
  const { lock } = servicePaths(site.dir, "kv");
  const later = new Date(Math.max(Date.now(), site.run.outside.clock.wall()) + 60_000);
  Deno.mkdirSync(`${site.dir}/locks`);
  {
    await using _held = lockFile(lock).take();
    Deno.utimeSync(lock, later, later);
    assert.match(await site.screen(), /ticket/);
  }
  Deno.utimeSync(lock, later, later);
  assert.doesNotMatch(await site.screen(), /ticket/);
});

Deno.test("a killed run ends a failure if it has passed the step that failed", () => {
  const runAbout = { time: "2030-01-01T00:00:00Z", run: "1", service: "kv" };
  const step = { id: "gate", title: "gate", index: 1, total: 2 };
  const begin = { ...runAbout, event: "changeStarted", case: "add", subject: "n4", steps: [] } as const;
  const started = { ...runAbout, event: "stepStarted", step, on: "n4" } as const;
  const refusals = [{ rule: "S12", evidence: "no file", unblock: "restore it" }] as const;
  const refused: readonly Event[] = [begin, started, { ...runAbout, event: "refused", refusals }];
  const countAfter = (...killed: readonly Event[]) =>
    failedRunsIn([refused, killed], { kind: "change", change: { case: "add", node: host("n4") } })?.count;
  assert.equal(countAfter(begin, started), 1);
  assert.equal(countAfter(begin, started, { ...runAbout, event: "stepDone", step, ms: 1 }), undefined);
});

Deno.test("a change that has failed is reported while it waits for its next window, but is not urgent", async () => {
  using site = new Site("n1 n2");
  await site.apply();
  site.policy = { window: "02:00-05:00" };
  assert.equal(await site.apply(), "steady");
  const { lock } = servicePaths(site.dir, "kv");
  const later = new Date(Math.max(Date.now(), site.run.outside.clock.wall()) + 60_000);
  Deno.mkdirSync(`${site.dir}/locks`);
  Deno.writeTextFileSync(lock, "");
  Deno.utimeSync(lock, later, later);
  assert.match(await site.screen(), /ticket is not approved.* 1 run has failed .* Next Fix that error/);
  assert.equal(urgencyOf(await site.examine()), "none");
});

Deno.test("a due backup hides no failure from a plan", async () => {
  using site = new Site("n1 n2");
  await site.apply();
  site.policy = { allow: [] };
  const backup = { name: BACKUP, everyMs: 1, once: true, due: () => "it is due", steps: () => [] } as const;
  const { run } = site;
  const { verdict, assessment } = await site.examine(
    { ...run, service: { ...run.service, tasks: [backup] } },
    true,
  );
  assert.equal(verdict.kind === "change" && verdict.change.case, "task");
  assert.match(assessment.problems[0]?.evidence ?? "", /ticket is not approved/);
});

Deno.test("a service with a second quorum is not in sync", async () => {
  using site = new Site("n1 n2 n3");
  const secondQuorum: Refusal = { rule: "S3", evidence: "the split", unblock: "end the split" };
  const { run } = site;
  const examination = await examine(run, { depth: "report", known: { secondQuorum } });
  const plan = planService(run.service, run.target, examination);
  const text = ink([...planText(plan), planSummary([plan], false)], false);
  assert.match(text, /nothing to change, but [^]*The split[^]*1 service needs attention/);
});

Deno.test("the failures of an earlier incident are not counted", async () => {
  using site = new Site("n1 n2");
  await site.apply();
  await site.apply(30 * 86_400_000);
  assert.match(await site.screen(), /1 run has failed/);
});

Deno.test("every depth ranks a second quorum first, also beside an obstacle", async () => {
  using site = new Site("n1 n2");
  const refusal = (evidence: string): Refusal => ({ rule: "S3", evidence, unblock: `end ${evidence}` });
  const known = { secondQuorum: refusal("the split"), obstacles: [refusal("the obstacle")] };
  for (const depth of ["causes", "report", "deep"] as const) {
    const { problems, ways } = (await examine(site.run, { depth, known })).assessment;
    assert.deepEqual(problems.slice(0, 2).map(({ evidence }) => evidence), ["the split", "the obstacle"]);
    assert.equal(ways[0]?.text, "end the split");
  }
});

/** The due addition of n4, after runs that have ended with these refusals. */
function afterRefusals(hasBegun: boolean, ...refusals: readonly Refusal[]) {
  const about = { time: "2030-01-01T00:00:00Z", run: "1", service: "kv" };
  const runs = refusals.map((refusal): readonly Event[] => [
    ...hasBegun ? [{ ...about, event: "changeStarted", case: "add", subject: "n4", steps: [] } as const] : [],
    { ...about, event: "refused", refusals: [refusal] },
    { ...about, event: "runEnded", outcome: "refused", changed: 0, ms: 0 },
  ]);
  return failedRunsIn(runs, { kind: "change", change: { case: "add", node: host("n4") } })?.count;
}

Deno.test("a refusal counts only if the present check cannot tell whether it still applies", () => {
  const firewall = (why: string): Refusal =>
    joinBlocked([{ from: "n1", to: "n4", address: "10.0.0.4", port: 2380, use: "peer", why }], ["n4"], [
      "n1",
    ]) ??
      assert.fail();
  for (const hasBegun of [false, true]) {
    assert.equal(afterRefusals(hasBegun, firewall("refused")), 1);
    assert.equal(afterRefusals(hasBegun, firewall("timed out"), firewall("timed out")), undefined);
  }
  const margin: Refusal = { rule: "S6", evidence: "n2 is down", unblock: "start n2" };
  assert.equal(afterRefusals(false, margin, margin), undefined);
  assert.equal(afterRefusals(true, margin), undefined);
  assert.equal(afterRefusals(true, margin, margin), 2);
  assert.equal(afterRefusals(false, { rule: "S20", evidence: "no lease", unblock: "start its store" }), 1);
});
