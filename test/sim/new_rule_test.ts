/** On a simulated cluster, every command obeys a rule that is added to the list of rules. */
import assert from "node:assert/strict";
import { applyService } from "../../src/engine/apply.ts";
import { forgetCluster } from "../../src/engine/recovery/forget.ts";
import type { ServiceRun } from "../../src/engine/outside.ts";
import { checkReadOnly } from "../../src/engine/decision/read_only_check.ts";
import { proposeRecovery, restoreChange } from "../../src/engine/recovery/recovery_proposal.ts";
import { runHostWork } from "../../src/engine/steps/host_work.ts";
import { examine } from "../../src/manager/examination/examine.ts";
import { takeBackup } from "../../src/features/backup/take.ts";
// Import this module early, because the audit loads it on demand and simulated time would run out meanwhile.
import "../../src/features/diagnosis/diagnose.ts";
import { checkReadiness } from "../../src/features/readiness/readiness.ts";
import type { Happening } from "../../src/model/runs/event.ts";
import type { Refusal } from "../../src/model/problems/refusal.ts";
import type { Request } from "../../src/model/runs/request.ts";
import { Acceptances } from "../../src/model/problems/risk.ts";
import { planService } from "../../src/plan/plan.ts";
import { judgeRestore } from "../../src/rules/recovery/s19_restore.ts";
import type { Rule } from "../../src/rules/rule.ts";
import { rules } from "../../src/rules/rules.ts";
import { runCommand } from "../../src/sim/command_line.ts";
import { switchOff } from "../../src/sim/faults/random_faults.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import { World } from "../../src/sim/world.ts";
import { planAndRenew } from "./certs_schedule.ts";
import { applyIn, finished, newRun } from "./runs.ts";
import { etcdOnFive } from "./subject.ts";

const FREEZE: Refusal = { rule: "S6", evidence: "a change freeze is in effect", unblock: "end the freeze" };
const { signal } = new AbortController();

function listed(rule: Rule): Disposable {
  rules.push(rule);
  return { [Symbol.dispose]: () => void rules.pop() };
}

type Command = (run: ServiceRun, emit: (event: Happening) => void) => Promise<unknown>;
type Fault = (world: World) => void;

/** An adopted cluster on n1 to n3 after a fault. Returns a function that runs a command against it. */
async function cluster(fault?: Fault) {
  const { service, target, model } = etcdOnFive();
  const manager = new SimulatedManager("manager");
  const world = new World(new Random(1), target.nodes, model, "3.5.33", service.dataDir);
  const start = () => newRun(world, manager, new Random(2), target);
  world.cluster.form(target.desired);
  await world.settle(30_000);
  assert.equal(await finished(world, applyIn(start(), { service, target })), "converged");
  fault?.(world);
  await world.settle(60_000);
  return async (command: Command) => {
    const process = start();
    process.history.rebuilds = "n2";
    const events: Happening[] = [];
    const result = await finished(
      world,
      command({ service, target, outside: process.outside() }, (event) => {
        process.follow(event);
        events.push(event);
      }),
    );
    assert.equal(world.violation, undefined);
    return {
      output: Deno.inspect([result, events], { depth: 10, iterableLimit: Infinity }),
      refusals: events.flatMap((event) => event.event === "refused" ? event.refusals : []),
      steps: events.flatMap((event) => event.event === "stepDone" ? event.step.id : []),
    };
  };
}

const wiped = (...nodes: readonly string[]): Fault => (world) => {
  for (const host of nodes.map((node) => world.host(node))) {
    world.end(host, "success");
    host.own.disk = undefined;
  }
};
const majorityOff: Fault = (world) => ["n2", "n3"].forEach((node) => switchOff(world, world.host(node)));

const apply = (request?: Request): Command => (run, emit) => applyService({ ...run, request }, emit, signal);
const maintain = apply({ do: "maintain", node: "n2", forMs: 60_000, token: "a", by: "operator", why: "" });
const report = (depth: "report" | "deep"): Command => async (run) =>
  (await examine({ ...run, configPath: "" }, { depth })).assessment.problems;
const [status, audit] = [report("report"), report("deep")];
const plan: Command = async (run) => planService(run.service, run.target, await checkReadOnly(run)).refusals;
const readiness: Command = async (run) => await checkReadiness(run, (await checkReadOnly(run)).seen);
const reboot: Command = (run, emit) =>
  runHostWork(
    run,
    { node: run.target.nodes[4]!, work: { do: "rebootHost", boot: "1" }, isLast: true },
    emit,
    signal,
  );
const backup: Command = (run, emit) =>
  takeBackup(
    run,
    {
      service: run.service.name,
      policy: { keep: 1 },
      folder: "/nonexistent",
      recordFile: "/nonexistent/record",
      lockFile: "/nonexistent/lock",
      ssh: {},
      readSnapshot: () => assert.fail("a snapshot was taken"),
    },
    emit,
    signal,
  );
const recover: Command = (run, emit) => runCommand(run, ["recover", "--gone", "n2", "--gone", "n3"], emit);
const restore: Command = (run) =>
  proposeRecovery(run, {
    judge: (seen, disks) => judgeRestore(run.target, seen, disks, { gone: ["n2", "n3"] }),
    change: (source, token) =>
      source.kind === "snapshot" ? restoreChange(source, token, { path: "", sha256: "" }) : assert.fail(),
    watching: () => {},
    confirm: () => Promise.resolve(true),
  });
const forget: Command = async (run, emit) => {
  const { clusterId = "" } = await run.outside.store.readMemory();
  return await forgetCluster(run, clusterId, () => Promise.resolve(true), emit, signal);
};

const commands: Readonly<Record<string, readonly [Command, Fault?]>> = {
  apply: [apply(), wiped("n2")],
  plan: [plan, wiped("n2")],
  status: [status, wiped("n2")],
  audit: [audit, wiped("n2")],
  restart: [apply({ do: "restart", sinceMs: 0 })],
  rebuild: [apply({ do: "rebuild", node: "n2" })],
  "move-leader": [apply({ do: "moveLeader", sinceMs: 0 })],
  maintain: [maintain],
  reboot: [reboot],
  backup: [backup],
  recover: [recover, majorityOff],
  restore: [restore, majorityOff],
  forget: [forget, wiped("n1", "n2", "n3")],
};

async function assertObeys(rule: Rule, command: Command, fault?: Fault): Promise<void> {
  const run = await cluster(fault);
  using _rule = listed(rule);
  const { output, steps } = await run(command);
  assert.ok(output.includes(FREEZE.evidence), output.slice(0, 1000));
  assert.deepEqual(steps, []);
}

for (const about of ["cluster", "change", "policy"] as const) {
  for (const [name, [command, fault]] of Object.entries(commands)) {
    Deno.test(`${name} obeys a new ${about} rule`, () =>
      assertObeys({ about, check: () => FREEZE }, command, fault));
  }
}

for (const name of ["apply", "plan", "status", "restart", "rebuild", "maintain", "recover", "restore"]) {
  Deno.test(`${name} obeys a new node rule`, () =>
    assertObeys({ about: "node", check: () => FREEZE }, ...commands[name]!));
}

for (const about of ["node", "change"] as const) {
  Deno.test(`readiness predicts a new ${about} rule`, () =>
    assertObeys({ about, check: () => FREEZE }, readiness));
}

Deno.test("the renewal of certificates and its plan obey a new rule", async () => {
  assert.match((await planAndRenew(1)).trace.join("\n"), /install:n/);
  using _rule = listed({
    about: "change",
    check: (_, change) => change.case === "task" ? FREEZE : undefined,
  });
  const { plan, trace } = await planAndRenew(1);
  assert.doesNotMatch(trace.join("\n"), /install:n/);
  assert.deepEqual(plan.refusals[0], FREEZE);
});

Deno.test("a new rule with a risk is passed once the operator has accepted it", async () => {
  const run = await cluster();
  using _rule = listed({
    about: "policy",
    risk: "outage",
    check: (_, change) => change.case === "task" && change.disturbs ? FREEZE : undefined,
  });
  const { refusals: [refusal] } = await run(maintain);
  assert.ok(refusal?.risk);
  const accepted = new Acceptances();
  accepted.add(refusal.risk);
  const { refusals, steps } = await run((service, emit) => maintain({ ...service, accepted }, emit));
  assert.deepEqual(refusals, []);
  assert.notDeepEqual(steps, []);
});
