/**
 * The examination behind every report: it checks a service, gathers each source of evidence once, and assesses the
 * result. It takes no lock, and no change depends on it.
 *
 * @module
 */
import { assessVerdict } from "../../classify/assessment/assess.ts";
import { copiesOf } from "../../classify/no_quorum/data_copies.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import { type Checked, checkForPlan } from "../../engine/decision/read_only_check.ts";
import { checkForReport } from "../../engine/decision/report_check.ts";
import { withoutBackupTask } from "../../features/backup/shown_in_plan.ts";
import { withRequirements } from "../../features/diagnosis/requirements/mod.ts";
import { startProblems } from "../../features/diagnosis/requirements/start_problems.ts";
import { withRates, withSlowMembers } from "../../features/diagnosis/slow.ts";
import { localMachine } from "../../features/schedule/protection.ts";
import type { Assessment } from "../../model/problems/assessment.ts";
import type { DataCopy } from "../../model/problems/audit.ts";
import { type Diagnosis, withoutSuspect } from "../../model/problems/diagnosis.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { FailedTest } from "../../model/problems/problem.ts";
import { dataDecisionsIn } from "../../model/problems/protection.ts";
import { BACKUP } from "../../playbook/standard/backup.ts";
import type { Composition } from "../compose.ts";
import { DEPTHS, type Evidence, type Inquiry, type Scope } from "./evidence.ts";
import { type EvidenceSource, SOURCES } from "./sources.ts";
import { decide } from "../../classify/decide.ts";

/** All that a report shows of one service. */
export interface Examination extends Checked {
  readonly assessment: Assessment;
  readonly evidence: Evidence;
  /** The diagnoses, with the results of the tests and the rates. */
  readonly diagnoses: readonly Diagnosis[];
  /** The requirements of the members that have failed their tests. */
  readonly unmet: readonly FailedTest[];
  /** The evidence has a cause, a decision, or the contents of disks, which the check alone does not show. */
  readonly hasNews: boolean;
  /** The copies of the data on the nodes. Omitted if the disks were not read. */
  readonly copies?: readonly DataCopy[];
}

/** Examines a service. Throws a `StateError` if its stored state cannot be read. */
export async function examine(run: Composition, scope: Scope): Promise<Examination> {
  const healthy = Promise.withResolvers<Observation>();
  const check = (): Promise<Checked> =>
    scope.isPlan ? checkForPlan(run, healthy.resolve) : checkForReport(asRunSeesIt(run), 0, healthy.resolve);
  const checking = Promise.resolve(scope.checked ?? check());
  const facts = await Promise.race([healthy.promise, checking.then(({ seen }) => seen)]);
  const examining = checking.then((checked) => withoutDueBackup(run, checked));
  const [checked, examined, evidence] = await Promise.all([
    checking,
    examining,
    gather(run, scope, facts, examining),
  ]);
  const examination = conclude(run, scope, examined, evidence);
  // `plan` lists a due backup among its changes, but its problems are those of any other report.
  const listsBackup = examined !== checked && !evidence.obstacles?.length;
  return listsBackup ? { ...examination, verdict: checked.verdict } : examination;
}

/** The check with the verdict that a due backup hides. */
function withoutDueBackup({ request, target }: ServiceRun, checked: Checked): Checked {
  const { verdict } = checked;
  const isBackup = verdict.kind === "change" && verdict.change.case === "task" &&
    verdict.change.task === BACKUP;
  if (!isBackup || request !== undefined) return checked;
  const tasks = checked.input.tasks?.filter(({ name }) => name !== BACKUP);
  const { input, verdict: hidden } = decide({
    ...checked.input,
    target: { ...target, policy: checked.input.target.policy },
    tasks,
  });
  return { ...checked, input, verdict: hidden };
}

/**
 * The service without its backup task. A real run takes a due backup after its repairs. As a pending change, that
 * backup would hide what the run finds, such as a dead member.
 */
export const asRunSeesIt = (run: ServiceRun): ServiceRun => ({
  ...run,
  service: withoutBackupTask(run.service),
});

async function gather(
  run: Composition,
  scope: Scope,
  seen: Observation,
  checked: Promise<Checked>,
): Promise<Evidence> {
  const started = new Map<string, unknown>(Object.entries(scope.known ?? {}));
  const inquiry: Inquiry = {
    ...scope,
    run,
    seen,
    checked,
    machine: scope.machine ?? localMachine(run.outside.here),
    clusterDir: scope.dir && (run.stateDir ?? scope.dir),
    reaches: (depth) => DEPTHS.indexOf(scope.depth) >= DEPTHS.indexOf(depth),
    isShown: (detail) => scope.shows?.includes(detail) === true,
    need: <Name extends keyof Evidence>(name: Name) =>
      Promise.resolve(started.getOrInsertComputed(name, () => start(SOURCES[name])) as Evidence[Name]),
  };
  const start = (source: EvidenceSource<unknown>): unknown => {
    const isDue = "depth" in source ? inquiry.reaches(source.depth) : inquiry.isShown(source.detail);
    return isDue ? source.gather(inquiry) : undefined;
  };
  const names = Object.keys(SOURCES) as readonly (keyof Evidence)[];
  return Object.fromEntries(await Promise.all(names.map(async (name) => [name, await inquiry.need(name)])));
}

/** Assesses the check with all of the evidence. */
function conclude(run: Composition, scope: Scope, checked: Checked, evidence: Evidence): Examination {
  const { diagnoses = [], requirements = { unmet: [] }, rates = new Map(), disks } = evidence;
  const { areMembersGuessed, refusedCauses = [] } = scope;
  const seen = withNotices(checked.seen, evidence);
  const unmet = [...requirements.unmet, ...startProblems(diagnoses)];
  const known = {
    unmet,
    causes: refusedCauses,
    obstacles: evidence.obstacles ?? [],
    decisions: [...dataDecisionsIn(evidence.protections ?? []), ...[evidence.secondQuorum ?? []].flat()],
    ...evidence.lastRuns,
    ...disks && { surveyed: disks },
    ...areMembersGuessed !== undefined &&
      { areMembersGuessed, hasSnapshot: Boolean(seen.storedBackups?.found.length) },
  };
  const measured = withSlowMembers(seen, rates);
  const assessment = assessVerdict({ ...checked.input, seen: measured }, checked.verdict, known);
  return {
    ...checked,
    seen,
    verdict: assessment.verdict,
    assessment,
    evidence,
    unmet,
    hasNews: unmet.length + known.decisions.length > 0 || disks !== undefined,
    diagnoses: withRates(withRequirements(diagnoses, requirements, seen), rates, seen)
      .map((diagnosis) => scope.isThorough ? diagnosis : withoutSuspect(diagnosis)),
    ...disks && { copies: copiesOf({ ...run, memory: checked.memory }, seen, disks) },
  };
}

function withNotices(seen: Observation, { pluginNotices = {}, keyStores = {} }: Evidence): Observation {
  const nodes = Object.entries(seen.nodes).map(([node, facts]) => {
    const notices = [...facts.notices, ...pluginNotices[node] ?? [], ...keyStores[node] ?? []];
    return [node, { ...facts, notices }] as const;
  });
  return { ...seen, nodes: Object.fromEntries(nodes) };
}

/** The costly sources of an examination that a long-lived process repeats. */
interface Reuse {
  readonly sources: readonly (keyof Evidence)[];
  readonly limitMs: number;
  /** The results are gathered again when this value changes. */
  readonly stamp: unknown;
}

const recent = new Map<
  string,
  { readonly stamp: string; readonly atMs: number; readonly evidence: Evidence }
>();

/** Like `examine`, but takes the results of some sources from the last such examination of this service. */
export async function examineAgain(run: Composition, scope: Scope, reuse: Reuse): Promise<Examination> {
  const key = JSON.stringify([scope.depth, run.stateDir ?? scope.dir, run.service.name]);
  const stamp = JSON.stringify(reuse.stamp);
  const atMs = run.outside.clock.now();
  const last = recent.get(key);
  if (last?.stamp === stamp && atMs - last.atMs < reuse.limitMs) {
    const kept = Object.fromEntries(reuse.sources.map((name) => [name, last.evidence[name]]));
    return await examine(run, { ...scope, known: { ...kept, ...scope.known } });
  }
  const examination = await examine(run, scope);
  recent.set(key, { stamp, atMs, evidence: examination.evidence });
  return examination;
}
