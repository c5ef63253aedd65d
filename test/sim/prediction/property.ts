/**
 * Prediction: if no fault intervenes, `apply` makes exactly the changes that `plan` has listed, whatever the stored memory.
 *
 * The first change must be the same. The order of the others, and who replaces whom, depend on future elections. `apply`
 * may do more only if the plan says so: it is partial, or it names a wait that may end during the run.
 *
 * `deno run -A test/sim/prediction/property.ts SERVICE FIRST [LAST]` plays a range of seeds.
 */
import { checkReadOnly } from "../../../src/engine/decision/read_only_check.ts";
import { changeTitle, namedChange } from "../../../src/model/runs/change.ts";
import type { ServicePlan } from "../../../src/model/runs/plan.ts";
import type { Refusal } from "../../../src/model/problems/refusal.ts";
import { planService } from "../../../src/plan/plan.ts";
import { switchOff, wipe } from "../../../src/sim/faults/random_faults.ts";
import { type Run, SimulatedManager } from "../../../src/sim/manager.ts";
import { Random } from "../../../src/sim/random.ts";
import type { SimulatedService } from "../../../src/sim/scenario.ts";
import { World } from "../../../src/sim/world.ts";
import { applyIn, finished, newRun } from "../runs.ts";
import { type Subject, subjects } from "../subject.ts";
import { type Config, settingsEdits, type Story, storyOf } from "./story.ts";

export const PREDICTION = "apply makes the changes that plan has listed";

const DEADLINE_MS = 1_800_000;
const PAUSE_MS = 60_000;

export interface Prediction {
  readonly plan: ServicePlan;
  /** The titles of the changes. */
  readonly listed: readonly string[];
  readonly made: readonly string[];
  /** The plan has announced no further changes. */
  readonly isComplete: boolean;
  readonly violation: string | undefined;
  readonly trace: readonly string[];
}

function configured(subject: Subject, { service: name }: Story, config: Config): SimulatedService {
  const { plugin, model, target: { nodes, policy }, fit = (service) => service } = subject;
  const version = config.upgrades ? model.wanted?.at(-1) : undefined;
  const target = {
    ...subject.target,
    desired: nodes.filter((node) => config.members.includes(node.name)),
    ...config.spare !== undefined && { spares: nodes.filter((node) => node.name === config.spare) },
    ...version !== undefined && { version },
    policy: { ...policy, deadlineMs: DEADLINE_MS, ...config.policy },
  };
  const options = { ...subject.options, ...config.editsSettings && settingsEdits[name] };
  return { service: fit(plugin.bind({ name: target.service, options, nodes }), target), target, model };
}

export async function predict(story: Story): Promise<Prediction> {
  const random = new Random(story.seed);
  const subject: Subject = subjects[story.service]();
  const { model, target, service } = configured(subject, story, story);
  const world = new World(random.fork(), target.nodes, model, model.versions[0] ?? "", service.dataDir);
  if (service.newIds !== undefined) world.hosts.forEach((host) => host.machineId = host.name);
  const manager = new SimulatedManager("manager");
  const runOf = (config: SimulatedService): Run => newRun(world, manager, random.fork(), config.target);
  const apply = async (config: SimulatedService, killsAfter = Infinity): Promise<readonly string[]> => {
    const run = runOf(config);
    const titles: string[] = [];
    let steps = 0;
    await finished(
      world,
      applyIn(run, config, (happening) => {
        if (happening.event === "stepDone" && ++steps === killsAfter) run.kill();
        if (happening.event === "changeStarted") titles.push(changeTitle(happening));
      }),
    );
    world.write();
    await world.settle(PAUSE_MS);
    return titles;
  };

  world.cluster.form(target.desired);
  await world.settle(PAUSE_MS);
  await apply({ model, target, service });
  if (story.earlier) await apply(configured(subject, story, story.earlier), story.earlier.killsAfter);
  if (story.fault) await inject(world, story.fault);
  manager.memory = story.remembers?.(manager.memory, manager.clockMs + world.time.now) ?? manager.memory;
  const { memory } = manager;

  const edited = configured(subject, story, story.config);
  const checked = await finished(world, checkReadOnly({ ...edited, outside: runOf(edited).outside() }));
  if (checked === undefined) throw new Error(`The check has not ended: ${JSON.stringify(world.violation)}`);
  if (manager.memory !== memory) world.violate("a report stores nothing", JSON.stringify(manager.memory));
  const plan = planService(edited.service, edited.target, checked);
  const listed = plan.changes.map(({ change }) => changeTitle(namedChange(change)));
  const made = await apply(edited);

  const isComplete = !plan.isPartial && !plan.refusals.some(mayEndDuringRun);
  if (!agree(listed, made, isComplete)) world.violate(PREDICTION, `memory: ${JSON.stringify(memory)}`);
  const violation = world.violation && [
    `[${story.service} ${story.seed}] ${world.violation.invariant}`,
    JSON.stringify(story),
    world.violation.story,
    `plan:  ${[...listed, ...plan.refusals.map(({ evidence }) => `(${evidence})`)].join(", ")}`,
    `apply: ${made.join(", ")}`,
  ].join("\n");
  return { plan, listed, made, isComplete, violation, trace: world.trace };
}

async function inject(world: World, { is, node }: NonNullable<Story["fault"]>): Promise<void> {
  const host = world.host(node);
  if (is === "crashed") world.end(host, "exit-code");
  else if (is === "wiped") wipe(world, host);
  else switchOff(world, host);
  await world.settle(PAUSE_MS);
}

/** A back-off, the probation of a voter, and the wait for a member that runs but does not serve. */
const mayEndDuringRun = ({ reason }: Refusal): boolean =>
  ["triedJustNow", "triedInVain", "justRecovered", "notServing"].includes(reason?.kind ?? "");

function agree(listed: readonly string[], made: readonly string[], isComplete: boolean): boolean {
  if (listed.length > 0 && listed[0] !== made[0]) return false;
  const parts = (titles: readonly string[]): string[] =>
    titles.flatMap((title) => title.replace(/^replace (.+)→(.+)/, "remove $1\nadd $2").split("\n"));
  const further = parts(made);
  for (const part of parts(listed)) {
    if (!further.includes(part)) return false;
    further.splice(further.indexOf(part), 1);
  }
  return further.length === 0 || !isComplete;
}

if (import.meta.main) {
  const [name = "", first = "1", last = first] = Deno.args;
  const service = (Object.keys(settingsEdits) as Story["service"][]).find((one) => one === name);
  if (service === undefined) throw new RangeError(`Name one of ${Object.keys(settingsEdits).join(", ")}`);
  for (let seed = Number(first); seed <= Number(last); seed++) {
    const { violation, trace } = await predict(storyOf(service, seed));
    if (first === last) console.log(trace.join("\n"));
    if (violation === undefined) continue;
    console.log(`${violation}\n`);
    Deno.exitCode = 1;
  }
}
