/** `quorate simulate` for a plugin that has no model of its own. */
import assert from "node:assert/strict";
import * as q from "quorate";
import metad from "../../examples/metad/metad.ts";
import type { Metad } from "../../examples/metad/options.ts";
import { simulate } from "../../src/cli/commands/simulate.ts";
import { applyService } from "../../src/engine/apply.ts";
import { forgetCluster } from "../../src/engine/recovery/forget.ts";
import type { Service } from "../../src/playbook/contract/plugin.ts";
import { onDefaultModel } from "../../src/sim/raft/declared_effects.ts";
import { erase } from "../../src/sim/host.ts";
import { Run, SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import { playSchedule } from "../../src/sim/scenario.ts";
import { World } from "../../src/sim/world.ts";
import { bound } from "../../src/authoring/testing/subject.ts";
import { Author, configOf } from "../files/authoring/load/author.ts";
import { etcdOnFive } from "./subject.ts";

const example = new URL("../../examples/metad/", import.meta.url).pathname;

/** Simulates metad with the steps that this expression makes of each `step` of its playbook. */
async function simulated(steps: string, seeds: number) {
  const files = [...Deno.readDirSync(example)].filter(({ name }) => name.endsWith(".ts"));
  using author = new Author({
    ...Object.fromEntries(files.map(({ name }) => [name, Deno.readTextFileSync(example + name)])),
    "plugin.ts": `import metad from "./metad.ts";
export default { ...metad, bind(...args) {
  const service = metad.bind(...args);
  return { ...service, steps: (change, context) => service.steps(change, context).flatMap((step) => ${steps}) };
} };`,
    "q.yaml": configOf(undefined, "./plugin.ts"),
  });
  return await author.says((cli, flags) => simulate(cli, { ...flags, seeds }), "q.yaml");
}

Deno.test("metad passes, and the output says what the default model cannot prove", async () => {
  const { code, out, err } = await simulated("step", 40);
  assert.equal(code, 0, out + err);
  assert.match(out, /every invariant held\n\s+40 {2}schedules\n\s+\d{3} {2}changes/);
  assert.match(out, /note: the model cannot prove that a command does what it declares/);
});

const without = (does: string): string => `step.effect.does === "${does}" ? [] : step`;
const wrong: readonly (readonly [name: string, steps: string, invariant: RegExp])[] = [
  ["never promotes a learner", without("promotes"), /reaches the config|config is reached/],
  ["removes the leader without a transfer", without("movesLeaderFrom"), /the leader hands over first/],
  [
    "does not start a crashed member",
    `change.case === "repairCrashed" && step.effect.does === "starts" ? [] : step`,
    /keeps failing/,
  ],
  ["leaves a failed join in place", "({ ...step, undo: undefined })", /a join that failed is taken back/],
];
for (const [name, steps, invariant] of wrong) {
  Deno.test(`a playbook that ${name} fails`, async () => {
    const { code, out, err } = await simulated(steps, 100);
    assert.equal(code, 1, out + err);
    assert.match(/^seed \d+: .*/m.exec(out)?.[0] ?? out, invariant);
  });
}

const { service: etcd, target } = etcdOnFive();

/** Plays the first seeds, most of which must end with the configured members, and returns their traces. */
async function traceOf(service: Service, seeds: number): Promise<string> {
  const subject = onDefaultModel(service, target);
  let trace = "";
  let steady = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    const played = await playSchedule(subject, seed);
    assert.equal(played.violation, undefined, `seed ${seed}\n${played.trace.slice(-30).join("\n")}`);
    trace += played.trace.join("\n");
    if (played.outcome === "steady") steady++;
  }
  assert.ok(steady > 0.7 * seeds, `${steady} of ${seeds} end as desired`);
  return trace;
}

Deno.test("declared effects alone carry etcd's playbook through every case, also through a recovery", async () => {
  const opaque = (step: q.Step): q.Step =>
    step.action.do === "run" ? { ...step, action: q.run(q.sh`exit 1`) } : step;
  const trace = await traceOf({ ...etcd, steps: (...args) => etcd.steps(...args).map(opaque) }, 40);
  for (const change of ["bootstrap", "add", "remove", "replace", "repairWiped", "rebuild", "recover"]) {
    assert.match(trace, new RegExp(`manager +${change} n`));
  }
});

const layout = () => ({
  service: "service",
  unit: "u.service",
  dataDir: "/data",
  process: "p",
  diskId: "id",
});
const operations = {
  context: (change: q.CaseContext<Metad>) => q.planContext(change, {}),
  layout,
  snapshot: (context: q.PlanContext<object>) =>
    q.snapshotSteps(context, undefined, "copy", () => ({ title: "copy", command: q.sh`copy` })),
  configureNew: (node: q.HostNode) => [q.configureNewStep(node, layout(), q.sh`format --standalone`)],
  configure: (node: q.HostNode) => [q.configureStep(node, layout(), q.sh`format`)],
  remove: (member: q.Member) => [q.removeStep(member, q.sh`remove ${member.id}`, { elects: true })],
};
const serviceWith = (playbook: q.Cases<never>): Service =>
  bound({ plugin: metad, playbook, spares: ["n4", "n5"] }).service;

Deno.test("a service like Kafka's controllers fits: one founder, learners by their start, no transfer", async () => {
  const usual = q.standardPlaybook({
    ...operations,
    promote: (node: q.HostNode) => [q.promoteStep(node, q.sh`add-controller`)],
  });
  const bootstrap: typeof usual.bootstrap = (change) => {
    const first = change.desired.slice(0, 1);
    return usual.bootstrap({ ...change, nodes: first, desired: first });
  };
  assert.match(await traceOf(serviceWith({ ...usual, bootstrap }), 25), / n2 joins: n1 \?\*\n/);
});

Deno.test("a service without learners fits: a member votes by its start, and keeps its id after a wipe", async () => {
  const start = (node: q.HostNode) => [
    q.step(`start-existing:${node.name}`, q.run(q.sh`start`), {
      on: q.node(node),
      effect: q.starts(node, "existing", { votes: true }),
      unless: q.up(node),
    }),
  ];
  const service = serviceWith(
    q.standardPlaybook({
      ...operations,
      start,
      rejoin: (node: q.HostNode) => [q.stageNode(node, layout()), q.startExisting(node, layout())],
    }),
  );
  const trace = await traceOf({ ...service, joinsAs: "voter" }, 20);
  assert.match(trace, / n4 joins: n1 n2 n3 n4\n/);
  assert.match(trace, /repairWiped (n\d)\n.* stage:\1 .*\n.* witnesses:\1 .*\n.*\n.* runs as member/);
});

Deno.test("forget allows a new bootstrap, but only after the last disk is gone", async () => {
  const { service, model } = onDefaultModel(etcd, target);
  const world = new World(new Random(1), target.nodes, model, "1.0", service.dataDir);
  const outside = new Run(world, new SimulatedManager("manager"), new Random(1), "1", target, () => true)
    .outside();
  const run = { service, target, outside };
  const { signal } = new AbortController();
  const played = async <T>(work: Promise<T>): Promise<T> => {
    let ended = false;
    work.finally(() => ended = true);
    assert.ok(await world.pass(600_000, () => ended) && ended, world.trace.slice(-20).join("\n"));
    return await work;
  };
  const apply = async () => (await played(applyService(run, () => {}, signal))).outcome;
  assert.equal(await apply(), "converged");
  const cluster = world.host("n1").own.disk?.clusterId ?? "";
  const results = [];
  for (const { name } of target.desired) world.end(world.host(name), "success");
  for (const { name } of target.desired) {
    erase(world.host(name).own);
    results.push(
      (await played(forgetCluster(run, cluster, () => Promise.resolve(true), () => {}, signal))).kind,
    );
  }
  assert.deepEqual([...results, await apply()], ["refused", "refused", "forgotten", "converged"]);
});
