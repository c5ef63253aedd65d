/**
 * Works out what `recover` or `restore` would do (S19), without locks or changes.
 *
 * @module
 */
import { afterStopOf, judgeNewCluster, lacksCertificate } from "../../classify/no_quorum/recovery.ts";
import type { Change } from "../../model/runs/change.ts";
import { strandingText } from "../../model/network/client_text.ts";
import type { Happening } from "../../model/runs/event.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import { withLineage } from "../../classify/no_quorum/lineage.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { PlannedChange, PlannedStep } from "../../model/runs/plan.ts";
import { distinct, type Refusal } from "../../model/problems/refusal.ts";
import { planChange } from "../../plan/steps.ts";
import type { Consequences, Surveyed } from "../../playbook/contract/plugin.ts";
import { strandedByRecovery } from "../../rules/clients/s31_last_address.ts";
import { stoppedJoiners } from "../../rules/identity/s03_stopped_joiner.ts";
import { type MemberDatabase, memberDatabases } from "../../rules/recovery/s19_member_database.ts";
import type { Recovery } from "../../rules/recovery/s19_recover_newest_disk.ts";
import type { Restore } from "../../rules/recovery/s19_restore.ts";
import { StateError } from "../../state/state_error.ts";
import type { End, Held } from "../locks/run_lock.ts";
import type { ServiceRun } from "../outside.ts";
import { type View, viewOf } from "../view/view.ts";
import type { SnapshotSight } from "../../playbook/contract/snapshot.ts";
import type { FromDisk } from "../../playbook/survey/source.ts";
import { behindOf } from "../../playbook/survey/lost_writes.ts";
import { type Loads, withLoads } from "./recovery_loads.ts";
import { votersOf } from "../../model/quorum/voters.ts";
import { withStoredMembers } from "../../rules/recovery/s19_stored_member_list.ts";
import type { Lineage } from "../../model/history/old_cluster.ts";
import { situationOf } from "../decision/situation.ts";

export { recoveryChange, restoreChange } from "../../classify/no_quorum/recovery.ts";

/** The node and the data from which the new cluster starts. */
export type Begins = Recovery | Restore;

/** What the operator is asked to confirm. */
export interface Proposal {
  readonly begins: Begins;
  readonly change: Change;
  readonly seen: Observation;
  /** Where the survey estimates that the log of each disk ends, as `NODE=INDEX`. */
  readonly logs: readonly string[];
  readonly consequences: Consequences;
  /**
   * How the new cluster relates to the old one. Omitted if the hosts outside the config were not checked, as when a
   * recovery is resumed.
   */
  readonly succession?: Lineage;
  /** The service has loaded the disks, and its results differ from what the operator has confirmed. */
  readonly isRevised?: true;
  readonly planned: PlannedChange;
  /** The TLS files that are written first, one line each. */
  readonly certificates: readonly string[];
  readonly certificateSteps: readonly PlannedStep[];
}

/**
 * Decides whether the new cluster replaces the old one or is a copy of it. It knows the old cluster's hosts that are
 * not in the config.
 */
export interface SuccessionJudge {
  judge(seen: Observation): Promise<Lineage | Refusal>;
  /** Resolves the operator's `--gone` arguments to names of nodes, or of the given voters. */
  goneNames(voters: readonly string[], succession?: Lineage): readonly string[];
  /** Stores which hosts the operator has given up. Throws the file system's error. */
  record(succession: Lineage): Promise<void>;
}

/** What differs between `recover` and `restore`, and how a run talks to the operator. */
export interface RecoveryMethod {
  /** Chooses the source of the new cluster, or refuses. `gone` overrides the operator's `--gone` arguments. */
  readonly judge: (
    seen: Observation,
    surveyed: Readonly<Record<string, Surveyed>>,
    gone?: readonly string[],
  ) => Begins | readonly Refusal[];
  readonly change: (begins: Begins, token: string) => Change;
  /** If omitted, the new cluster replaces the old one, and no host outside the config is known. */
  readonly succession?: SuccessionJudge | undefined;
  /** The snapshot of a restore. */
  readonly snapshot?: SnapshotSight | undefined;
  /** Tests the tools, paths and permissions on these nodes. */
  readonly obstacles?: (
    seen: Observation,
    on: Pick<Begins, "node" | "others">,
  ) => Promise<readonly Refusal[]>;
  /** Renews the certificates before the recovery. Omitted if Quorate does not issue this service's certificates. */
  readonly certificates?: {
    /** The certificate files that would be written, and the refusals for those that cannot be. */
    due(
      seen: Observation,
    ): Promise<Pick<Proposal, "certificates" | "certificateSteps"> & { refusals: readonly Refusal[] }>;
    /** Writes the certificates on the nodes that were reached. Returns the end of the run if that fails. */
    install(
      seen: Observation,
      held: Held,
      emit: (event: Happening) => void,
      stop: AbortSignal,
    ): Promise<Omit<End, "changed"> | undefined>;
  } | undefined;
  /** Reports how long the run will check that the quorum stays lost. */
  readonly watching: (ms: number) => void;
  /** Reports that the run waits for this other run. */
  readonly waiting?: (other: string) => void;
  /** Asks the operator for confirmation. */
  readonly confirm: (proposal: Proposal) => Promise<boolean>;
}

export const POLL_MS = 1_000;

/** The proposal for a dry run. */
export async function proposeRecovery(
  run: ServiceRun,
  method: RecoveryMethod,
): Promise<Proposal | readonly Refusal[]> {
  const view = viewOf(run);
  return await propose(run, method, view, "<token>");
}

/** The proposal for a cluster that still serves, as if the operator had stopped it. It is only shown, and never carried out. */
export function proposeRollback(
  run: ServiceRun,
  method: RecoveryMethod,
): Promise<Proposal | readonly Refusal[]> {
  const view = viewOf(run);
  const observe = async (): Promise<Observation> => {
    const seen = await view.observe();
    return afterStopOf(seen, Object.values(seen.nodes).filter(({ process }) => process === "yes"));
  };
  return propose(run, method, { observe, forget: () => view.forget() }, "<token>");
}

type NodeChecks = Pick<View, "observe" | "forget">;

/**
 * Surveys the disks, chooses the source of the new cluster, and asks the rules. `isFirst`: no certificate has been
 * issued and no data has been prepared yet.
 */
export async function propose(
  run: ServiceRun,
  method: RecoveryMethod,
  view: NodeChecks,
  token: string,
  isFirst = true,
  loads: Loads = new Map(),
): Promise<Proposal | readonly Refusal[]> {
  const seen = await betweenRestarts(run, view);
  const estimates = await survey(run, seen, !isFirst);
  const surveyed = withLoads(run.service, estimates, loads);
  const { begins, succession } = await judgeWithSuccession(run, method, seen, surveyed);
  if (isRefused(begins)) {
    // If the cluster still serves, the refusal tells the operator to stop it. Report the other obstacles first, so that
    // nobody stops a cluster for a restore that would then fail.
    const [node] = run.target.desired;
    const isHeld = begins[0]?.reason?.kind === "quorumHeld";
    if (!isHeld || node === undefined) return [...begins, ...stoppedJoiners({ seen, target: run.target })];
    return [...await method.obstacles?.(seen, { node, others: [] }) ?? [], ...begins];
  }
  const change = withDisks(run, method.change(begins, token), begins, surveyed, loads);
  const { certificates = [], certificateSteps = [], refusals = [] } = await method.certificates?.due(seen) ??
    {};
  // The rules for a recovery do not use the stored memory. They get an empty one, so that an unreadable file cannot
  // block the recovery.
  const { consequences, objections: raised } = judgeNewCluster(
    situationOf(run, seen),
    change,
    {
      surveyed,
      snapshot: method.snapshot,
      issuesCertificates: isFirst && certificates.length > 0 && refusals.length === 0,
      mayHavePreparedData: !isFirst,
    },
  );
  const objections = distinct([
    ...raised.some(lacksCertificate) ? refusals : [],
    ...raised,
    ...isFirst && begins.kind !== "decided" ? await method.obstacles?.(seen, begins) ?? [] : [],
  ]);
  if (objections.length > 0) return objections;
  const { planned } = planChange(run.service, run.target, seen, change, true);
  return {
    begins,
    change,
    seen,
    logs: logsOf(begins, seen, estimates),
    consequences: isFirst ? await withStrandedClients(run, seen, consequences) : consequences,
    ...succession && { succession },
    planned,
    certificates,
    certificateSteps,
  };
}

/** Chooses the source of the new cluster, and marks the new cluster if it is only a copy (S33). */
async function judgeWithSuccession(
  { target }: ServiceRun,
  method: RecoveryMethod,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
): Promise<{ readonly begins: Begins | readonly Refusal[]; readonly succession?: Lineage }> {
  // If the cluster still serves on the config's nodes, the recovery is refused anyway, so its other hosts need no
  // check.
  if (method.succession === undefined || seen.state === "held") {
    return { begins: method.judge(seen, surveyed) };
  }
  const withMembers = withStoredMembers(target, seen, surveyed, undefined);
  const succession = await method.succession.judge(withMembers);
  if (!("kind" in succession)) return { begins: [succession] };

  const judged = method.judge(seen, surveyed, method.succession.goneNames(votersOf(withMembers), succession));
  if (isRefused(judged) || judged.kind === "decided") return { begins: judged };
  const gone = judged.gone.filter((name) =>
    !isAbout(succession, name) || target.nodes.some((node) => node.name === name)
  );
  const former = withLineage(judged.former, succession);
  // Drop `votersUnknown`, because the description of `succession` already says what is known about the old cluster's
  // hosts.
  const { votersUnknown: _, ...source } = { votersUnknown: undefined, ...judged };
  return { begins: withOtherDisks({ ...source, gone, former }, succession), succession };
}

/** The disks may have a rehearsal of the old cluster. They then lack all its later writes, whatever their revision. */
function withOtherDisks(begins: Restore | FromDisk, { oldId }: Lineage): Begins {
  const survivors = begins.survivors.filter(({ clusterId }) => clusterId === (oldId ?? clusterId));
  if (begins.kind === "snapshot") return { ...begins, survivors };
  if (oldId === undefined || survivors.length > 0) return begins;
  return { ...begins, later: begins.later ?? { is: "other", clusterId: oldId } };
}

/** Whether the description of `succession` already says what happens to this host. */
const isAbout = (succession: Lineage, name: string): boolean =>
  succession.kind === "copy" || succession.givenUp.some((host) => host.name === name);

/** Adds what is known about the disks to the change of a recovery. */
function withDisks(
  { service }: ServiceRun,
  change: Change,
  begins: Begins,
  surveyed: Readonly<Record<string, Surveyed>>,
  loads: Loads,
): Change {
  if (change.case !== "recover" || begins.kind !== "disk") return change;
  const chosen = begins.node.name;
  const log = surveyed[chosen]?.log;
  const failed = [...loads.keys()].filter((node) => loads.get(node) === undefined);
  const isDue = (node: string): boolean => !loads.has(node) || (node === chosen && failed.includes(node));
  const unconfirmed = [...loads].flatMap(([node, line]) => {
    const disk = surveyed[node];
    return line !== undefined && disk && service.survey?.load?.read(line, disk).log !== undefined ? [] : node;
  });
  return {
    ...change,
    behind: behindOf(begins, surveyed, unconfirmed),
    toLoad: begins.survivors.map(({ node }) => node).filter(({ name }) => isDue(name)),
    diskDetails: Object.fromEntries(Object.entries(surveyed).map(([node, { details }]) => [node, details])),
    ...!isDue(chosen) && typeof log === "object" && { loadedEnd: log },
  };
}

/**
 * Adds the clients that the recovery would leave with too few member addresses. Only the stored memory knows them, and
 * an unreadable memory must not block a recovery.
 */
async function withStrandedClients(
  { service, target, outside }: ServiceRun,
  seen: Observation,
  consequences: Consequences,
): Promise<Consequences> {
  try {
    const memory = await outside.store.readMemory();
    const stranding = strandedByRecovery({ target, judge: service, seen, memory });
    if (stranding === undefined) return consequences;
    return {
      ...consequences,
      clients: [...consequences.clients ?? [], strandingText(target.service, stranding)],
    };
  } catch (error) {
    if (error instanceof StateError) return consequences;
    throw error;
  }
}

/** The databases that `restore` could start from, the newest first. */
export async function findDatabases(
  run: ServiceRun,
  gone: readonly string[],
): Promise<readonly MemberDatabase[]> {
  const seen = await betweenRestarts(run, viewOf(run));
  return memberDatabases(seen, await survey(run, seen), gone);
}

/** A process that rejects its data exits within this time. */
const YOUNG_MS = 5_000;
const MOST_CHECKS = 10;

/**
 * Checks the nodes at a moment when no crashing member has just been restarted. Only an exited process proves damage,
 * so a damaged disk looks usable right after systemd restarts its member.
 */
async function betweenRestarts({ outside: { clock } }: ServiceRun, view: NodeChecks): Promise<Observation> {
  for (let checks = 1;; checks++) {
    const seen = await view.observe();
    if (checks === MOST_CHECKS || !Object.values(seen.nodes).some(isRestarting)) return seen;
    await clock.sleep(POLL_MS);
    view.forget();
  }
}

function isRestarting({ unit, activity, process, lastError }: NodeFacts): boolean {
  if ((unit.restarts ?? 0) === 0) return false;
  if (process === "yes") return (activity?.ageMs ?? Infinity) < YOUNG_MS;
  return unit.active === "activating" && unit.mainPid !== undefined && lastError === undefined;
}

/**
 * Where the log of each usable disk ends. Damaged disks are included, because the proof of their damage disappears
 * during each restart, and that must not look like a change.
 */
function logsOf(
  begins: Begins,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
): readonly string[] {
  if (begins.kind === "decided") return [];
  const isCandidate = (name: string): boolean =>
    seen.nodes[name]?.data.state === "damaged" || begins.survivors.some(({ node }) => node.name === name);
  return Object.entries(surveyed).flatMap(([node, { log }]) =>
    typeof log === "object" && isCandidate(node) ? `${node}=${log.index}` : []
  );
}

/** Asks each reachable node what its disk holds, and whether it can reach the hosts that Quorate cannot. */
export async function survey(
  { service, target, outside }: ServiceRun,
  seen: Observation,
  isConfirmed = false,
): Promise<Readonly<Record<string, Surveyed>>> {
  const reached = target.nodes.filter((node) => seen.nodes[node.name]?.reached === true);
  const silent = target.nodes.filter((node) => !reached.includes(node));
  const unasked = { log: "unknown", why: "it could not be asked", answering: [], ready: "unknown" } as const;
  const answers = reached.map(async (node) =>
    [node.name, await outside.checks.survey(service, node, silent, isConfirmed) ?? unasked] as const
  );
  return Object.fromEntries(await Promise.all(answers));
}

export const isRefused = (found: Begins | Proposal | readonly Refusal[]): found is readonly Refusal[] =>
  Array.isArray(found);
