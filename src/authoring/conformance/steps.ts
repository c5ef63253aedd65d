/**
 * The steps from which scenarios are written. An argument `roles` lists roles with spaces between them. In a command line or
 * a pattern, `$ROLE` stands for the host of that role, and `$service` for the service.
 *
 * @module
 */
import assert from "node:assert/strict";
import { mismatches } from "./effects.ts";
import { type Scenario, type ScenarioStep, type Scene, WrongResult } from "./scene.ts";
import type { InjectedFault, More, TestbedResult } from "./testbed.ts";
import type { OptionalFeature } from "./traits.ts";

export { type Scenario, type ScenarioStep, WrongResult };

/** Scenarios by name. Each name begins with a key and a colon, as in "backup: …". */
export type Scenarios = Readonly<Record<string, Scenario>>;

export const scenario = (...steps: readonly ScenarioStep[]): Scenario => ({ steps });
export const inTurn = (...steps: readonly ScenarioStep[]): ScenarioStep => async (scene) => {
  for (const step of steps) await step(scene);
};

export const ifOnHosts = (step: ScenarioStep): ScenarioStep => (scene) => scene.bed.isReal && step(scene);

// ---- the config -------------------------------------------------------------------------------------------------------

export const members = (roles: string): ScenarioStep => (scene) =>
  scene.configure(scene.hosts(roles), scene.more);
/** Replaces all keys of the service but `members`. */
export const config =
  ({ spares, ...more }: Omit<More, "spares"> & { readonly spares?: string }): ScenarioStep => (scene) =>
    scene.configure(scene.members, { ...more, ...spares && { spares: scene.hosts(spares) } });

export const mayReplaceDeadHost: ScenarioStep = (scene) =>
  scene.configure(scene.members, { ...scene.more, options: scene.suite.adapter.toReplaceDeadHost ?? {} });

// ---- faults -----------------------------------------------------------------------------------------------------------

const faultSteps = new WeakSet<ScenarioStep>();
/** Marks a step that causes a fault. */
const asFault = (step: ScenarioStep): ScenarioStep => (faultSteps.add(step), step);
export const isFault = (step: ScenarioStep): boolean => faultSteps.has(step);

const HARMLESS: readonly InjectedFault[] = [
  "startedByHand",
  "startsLate",
  "unmanaged",
  "latchLost",
  "marksLost",
  "oldData",
];

/** Injects a fault on these hosts. If a majority still serves, it then makes a write that these hosts miss. */
export const fault = (kind: InjectedFault, roles: string): ScenarioStep => asFault(causes(kind, roles));
const causes = (kind: InjectedFault, roles: string): ScenarioStep => async (scene) => {
  const hosts = scene.hosts(roles);
  await Promise.all(hosts.map((host) => scene.bed.cause(kind, host)));
  if (HARMLESS.includes(kind) || scene.ids.size === 0) return;
  hosts.forEach((host) => scene.down.add(host));
  const serving = scene.members.filter((host) => !scene.down.has(host));
  if (serving.length > scene.members.length / 2) return await scene.write();
  // Until the others have noticed the fault, they report a quorum.
  for (const host of serving) await scene.bed.until("writes stop", async () => !await scene.bed.write(host));
};

export const faultEnds = (kind: InjectedFault, roles: string): ScenarioStep => async (scene) => {
  for (const host of scene.hosts(roles)) {
    await scene.bed.end(kind, host);
    scene.down.delete(host);
  }
};

export const anotherManager: ScenarioStep = (scene) => scene.bed.switchManager();
/** Kills `apply` when this step is done, and at once cuts the hosts of `cutOff` off from the network. */
export const killedAfter = (step: string, cutOff = ""): ScenarioStep => async (scene) => {
  assert.ok(scene.bed.killAfter, "this testbed cannot kill a run");
  await scene.bed.killAfter(scene.fill(step));
  for (const host of scene.hosts(cutOff)) await scene.bed.cause("cutOff", host);
};
/** Gives the role `leader` to the host that leads now. */
export const findLeader: ScenarioStep = async (scene) => {
  const [before, now] = [scene.host("leader"), await scene.bed.leader(scene.members)];
  for (const [role, host] of scene.roles) if (host === now) scene.roles.set(role, before);
  scene.roles.set("leader", now);
};

// ---- commands ---------------------------------------------------------------------------------------------------------

async function run(scene: Scene, line: string): Promise<TestbedResult> {
  const result = await scene.bed.run(
    [...scene.fill(line).matchAll(/'(.*?)'|\S+/g)].map(([word, quoted]) => quoted ?? word),
  );
  for (const event of result.events) {
    if (event.event === "changeDone") scene.suite.seen.cases.add(event.case);
    if (event.event === "quorumLost") scene.suite.seen.cases.add("quorumLost");
  }
  return result;
}

function expect(scene: Scene, result: TestbedResult, code: number, patterns: readonly string[]): void {
  if (result.code !== code) throw new WrongResult(`exited with ${result.code}, not with ${code}`, result);
  const missing = patterns.map((pattern) => scene.fill(pattern)).find((pattern) =>
    !new RegExp(pattern, "s").test(result.text)
  );
  if (missing !== undefined) throw new WrongResult(`printed nothing that matches ${missing}`, result);
}

/** The command exits with this code, and its output matches each pattern. */
export const exits =
  (code: number, line: string, ...patterns: readonly string[]): ScenarioStep => async (scene) =>
    expect(scene, await run(scene, line), code, patterns);

/** The same, and it changes nothing on any host. */
export const leavesAlone =
  (code: number, line: string, ...patterns: readonly string[]): ScenarioStep => async (scene) => {
    const before = await scene.bed.fingerprint();
    await exits(code, line, ...patterns)(scene);
    assert.equal(await scene.bed.fingerprint(), before, `\`${scene.fill(line)}\` has changed a host`);
  };

/** `apply` refuses by this rule, and changes nothing. */
export const refuses = (rule: string, evidence: string): ScenarioStep =>
  leavesAlone(rule === "S19" ? 4 : 3, "apply", `"rule":"${rule}"`, evidence);

/** If the plugin lacks this feature, the command is refused as its adapter declares. `cleanUp` then ends the scenario. */
export const needs =
  (feature: OptionalFeature, line: string, ...cleanUp: readonly ScenarioStep[]): ScenarioStep =>
  async (scene) => {
    const [code, message] = scene.suite.adapter.lacks[feature] ?? [];
    if (code === undefined || message === undefined) return;
    await inTurn(leavesAlone(code, line, message), ...cleanUp)(scene);
    scene.suite.seen.refused.add(feature);
    scene.isOver = true;
  };

function mustBeCases(scene: Scene, done: readonly string[], expected: readonly string[], text: string): void {
  // These cases may occur in any scenario: a static ensemble restarts for its new member list, and old data is pruned. A
  // replacement may also be completed as an `add` or a `remove`.
  const incidental = ["repairConfig", "prune", ...expected.includes("replace") ? ["add", "remove"] : []];
  if (expected.includes("bootstrap") && scene.suite.adapter.growsFromOne) incidental.push("add");
  // A member that keeps running without its vote loses its latch in a change of its own.
  if (scene.suite.adapter.mustBeReleased) incidental.push("retire");
  // A replacement does not wait for the slow host of a dead member. That host is then retired in a change of its own.
  if (scene.bed.isReal && scene.down.size > 0 && expected.includes("replace")) incidental.push("retire");
  // Where Quorate issues the certificates, a host gets its own before it joins.
  if (scene.suite.adapter.tls?.isAlwaysIssued) incidental.push("certificates");
  if (scene.suite.adapter.hasTasks) incidental.push("task");
  const relevant = done.filter((kind) => expected.includes(kind) || !incidental.includes(kind));
  const [found, wanted] = [[...new Set(relevant)].join(", "), expected.join(", ")];
  if (found !== wanted) throw new WrongResult(`ran the cases [${found}], not [${wanted}]`, { text });
}
const casesOf = ({ events }: TestbedResult): string[] =>
  events.flatMap((event) => event.event === "changeDone" ? event.case : []);

/** Makes at most `most` of the due changes, if the testbed checks effects. Returns their cases. */
export async function watchChanges(scene: Scene, most = 30): Promise<readonly string[]> {
  const { adapter: { deviations = [] }, seen } = scene.suite;
  const watched = await scene.bed.watchChanges?.(most) ?? [];
  for (const change of watched) {
    assert.deepEqual(
      mismatches(change).filter((line) => !deviations.some((known) => known.test(line))),
      [],
      change.why,
    );
    seen.cases.add(change.case);
    change.steps.forEach(({ does }) => seen.effects.add(does));
  }
  return watched.map((change) => change.case);
}

/** One `apply` reaches the config by changes of these cases, in this order. Each command has its declared effect. */
export const applies = (...cases: readonly string[]): ScenarioStep => async (scene) => {
  const watched = await watchChanges(scene);
  const result = await run(scene, "apply");
  expect(scene, result, 0, []);
  mustBeCases(scene, [...watched, ...casesOf(result)], cases, result.text);
  scene.members.forEach((host) => scene.down.delete(host));
};

/** Repeats `apply`, as a timer would, until the cluster matches the config. These cases must be among the changes. */
export const converges = (...cases: readonly string[]): ScenarioStep => async (scene) => {
  const done: string[] = [];
  let text = "";
  await scene.bed.until("apply reaches the config", async () => {
    const result = await run(scene, "apply");
    done.push(...casesOf(result));
    text += result.text;
    const isReached = result.events.some((event) =>
      event.event === "runEnded" && /steady|converged/.test(event.outcome)
    );
    return isReached && cases.every((kind) => done.includes(kind));
  }).catch((error: Error) => {
    throw new WrongResult(`did not reach the config: ${error.message}`, { text: text.slice(-4000) });
  });
  scene.members.forEach((host) => scene.down.delete(host));
};

/** Writes these members into the config. `apply` must then reach that config by changes of these cases. */
export const becomes = (roles: string, ...cases: readonly string[]): ScenarioStep =>
  inTurn(members(roles), applies(...cases), serve(roles));

/** Each member is upgraded through all later versions of the adapter, or downgraded through all earlier ones. */
export const changesVersion = (kind: "upgrade" | "downgrade"): ScenarioStep => async (scene) => {
  const versions = scene.suite.adapter.simulator?.versions ?? [];
  const policy = { upgrade: { downgrade: kind === "downgrade" } };
  const ordered = kind === "upgrade" ? versions : versions.toReversed();
  // A plugin without versions must refuse any.
  const path = versions.length < 2 ? ["1.0"] : ordered.slice(1);
  for (const version of path) {
    await inTurn(config({ version, policy }), needs(kind, "apply", config({})))(scene);
    if (scene.isOver) return;
    await applies(kind)(scene);
    for (const host of scene.members) assert.equal(scene.bed.version?.(host), version);
  }
};

// ---- checks -----------------------------------------------------------------------------------------------------------

/** Exactly these hosts have a voter, and each serves. */
export const serve = (roles: string): ScenarioStep => (scene) => scene.bed.mustBe(scene.hosts(roles));
export const steady: ScenarioStep = (scene) => scene.bed.mustBeSteady();
export const writes: ScenarioStep = (scene) => scene.write();

export const leads = (role: string): ScenarioStep => async (scene) =>
  assert.equal(
    await scene.bed.leader(scene.members),
    scene.host(role),
    `${scene.host(role)} is not the leader`,
  );

export const stopped = (role: string): ScenarioStep => async (scene) => {
  assert.equal(
    await scene.bed.process(scene.host(role)),
    undefined,
    `the service still runs on ${scene.host(role)}`,
  );
  scene.down.add(scene.host(role));
};

/** The host is fenced, and has data that is set aside. */
export const retired = (role: string): ScenarioStep => async (scene) => {
  const isFenced = inTurn(() => scene.bed.mustBeFenced(scene.host(role)), hasDataAside(role));
  await (scene.suite.adapter.mustBeReleased?.(role) ?? isFenced)(scene);
  scene.ids.delete(scene.host(role));
};

/** More data was set aside on the host during this scenario. */
export const hasDataAside = (role: string): ScenarioStep => async (scene) => {
  const host = scene.host(role);
  const newest = (await scene.bed.setAside(host)).at(-1);
  assert.ok(
    newest !== undefined && newest !== scene.newestAside.get(host),
    `no data was set aside on ${host}`,
  );
};

/** The member has a new id, unless the service keeps ids. */
export const rejoined = (role: string): ScenarioStep => async (scene) => {
  const host = scene.host(role);
  const before = scene.ids.get(host);
  const now = await scene.bed.memberId(host);
  assert.equal(
    now === before,
    scene.suite.adapter.keepsIds ?? now === before,
    `${host} was ${before}, and is ${now}`,
  );
  scene.ids.set(host, now);
};
export const newCluster: ScenarioStep = (scene) => scene.ids.clear();

export const remember: ScenarioStep = async (scene) => {
  for (const host of scene.members) scene.processes.set(host, await scene.bed.process(host));
};

/** Checks that, among the members without a fault, exactly these have a new process since the step `remember`. */
export const restarted = (roles: string): ScenarioStep => async (scene) => {
  for (const host of scene.members.filter((one) => !scene.down.has(one))) {
    const isNew = await scene.bed.process(host) !== scene.processes.get(host);
    assert.equal(isNew, scene.hosts(roles).includes(host), `${host} was ${isNew ? "" : "not "}restarted`);
  }
};

/** Makes an acknowledged write, and checks that it is gone after these steps. */
export const losesAWrite = (...steps: readonly ScenarioStep[]): ScenarioStep => async (scene) => {
  const mustBeLost = await scene.bed.writeToLose?.(scene.host("leader"));
  await inTurn(...steps)(scene);
  await mustBeLost?.();
};

/** After these steps, the member has the same sockets and settings as before, if the testbed can read them. */
export function asBefore(role: string, ...steps: readonly ScenarioStep[]): ScenarioStep {
  const compared: ScenarioStep = async (scene) => {
    const mustBeSame = await scene.bed.noteSettings?.(scene.host(role));
    await inTurn(...steps)(scene);
    await mustBeSame?.();
  };
  return steps.some(isFault) ? asFault(compared) : compared;
}

export const leavesNoBackupFiles: ScenarioStep = async (scene) => {
  for (const host of scene.members) {
    const remains = await scene.bed.backupRemains?.(host);
    assert.ok(remains === "", `the backup has left this on ${host}: ${remains}`);
  }
};

/** The command succeeds with one change on each member, and the former leader comes last. */
export const rollsOver = (line: string): ScenarioStep => async (scene) => {
  const result = await run(scene, line);
  expect(scene, result, 0, []);
  const subjects = result.events.flatMap((event) => event.event === "changeDone" ? event.subject : []);
  const hosts = subjects.map((subject) => subject.split(" ").at(-1));
  if (hosts.toSorted().join() === scene.members.toSorted().join() && hosts.at(-1) === scene.host("leader")) {
    return;
  }
  throw new WrongResult(
    `changed ${hosts.join(", ")}, not each member once with ${scene.host("leader")} last`,
    result,
  );
};

/** `apply` deletes the older of the two directories of the fault `oldData`, and keeps the newest of each cluster. */
export const prunes = (role: string): ScenarioStep => async (scene) => {
  const [, newer, ...own] = await scene.bed.setAside(scene.host(role));
  await applies("prune")(scene);
  assert.deepEqual(await scene.bed.setAside(scene.host(role)), [newer, ...own.slice(-1)]);
};
