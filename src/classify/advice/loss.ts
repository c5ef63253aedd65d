/**
 * Decides which writes a repair option may lose. The loss is unknown unless the facts prove that there is none.
 *
 * @module
 */
import { causesIn } from "../../model/problems/causes.ts";
import { meetsEveryMajority } from "../../model/quorum/quorum.ts";
import type { ReasonKind } from "../../model/problems/reason.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Remedy } from "../../model/advice/remedy.ts";
import { votersOf } from "../../model/quorum/voters.ts";
import type { Way } from "../../model/advice/way.ts";
import type { Consequences } from "../../playbook/contract/plugin.ts";
import {
  droppedData,
  hasEveryWrite,
  intactVoters,
  nodesAhead,
  noLossText,
} from "../../playbook/survey/lost_writes.ts";
import type { MemberDatabase } from "../../rules/recovery/s19_member_database.ts";
import { dispensableVoters, hasIntactData } from "../../rules/recovery/s19_never_started.ts";
import type { Recovery } from "../../rules/recovery/s19_recover_newest_disk.ts";
import { divergedOnDisk } from "../../rules/data/s27_stored_histories.ts";
import { FORMER_CLUSTER } from "../../rules/identity/s01_bootstrap.ts";
import {
  bestOrder,
  dataSources,
  mayBackupBeNewest,
  orderOn,
  writesOnlyInBackups,
} from "../no_quorum/data_sources.ts";
import type { Input } from "../input.ts";
import type { Copies } from "./copies.ts";
import { failedAmong } from "./own_errors.ts";

export const UNKNOWN_LOSS = "unknown";
export const NOT_ON_DISK = "any write that this disk lacks";
export const SINCE_SNAPSHOT = "all writes since that snapshot";
const OTHER_HISTORIES = "the writes of each history that is not kept";

/**
 * The writes that a repair within the same cluster may lose. It loses none if all members have one history, the
 * intact disks meet every majority, and no backup shows later writes.
 */
export function lossInSameCluster(input: Pick<Input, "seen" | "target" | "memory">): Way["loses"] {
  const loss = lossAmongMembers(input);
  if (loss !== null || input.seen.state === "held") return loss;
  const sources = dataSources(input);
  return writesOnlyInBackups(sources, bestOrder(sources)).join(", and ") || null;
}

function lossAmongMembers({ seen, target }: Pick<Input, "seen" | "target">): Way["loses"] {
  if (seen.conflicts.length > 0) return UNKNOWN_LOSS;
  if (seen.divergence !== undefined || divergedOnDisk(seen, Object.keys(seen.nodes)) !== undefined) {
    return OTHER_HISTORIES;
  }
  if (seen.state === "held") return null;
  // A fix that the plugin advises is free text, and may discard data.
  const causes = causesIn(seen);
  if (seen.state !== "lost" || causes !== undefined) return causes?.loses ?? UNKNOWN_LOSS;
  const listed = votersOf(seen);
  const voters = listed.length > 0 ? listed : target.desired.map(({ name }) => name);
  const intact = voters.filter((node) => hasIntactData(seen, node));
  if (meetsEveryMajority(intact.length, voters.length)) return null;
  const dispensable = dispensableVoters(target, seen);
  const unread = voters.filter((node) =>
    (seen.nodes[node]?.data.state ?? "unknown") === "unknown" && !dispensable.includes(node)
  );
  if (unread.length > 0) return `${UNKNOWN_LOSS} until the data on ${unread.join(", ")} can be read`;
  const failed = failedAmong(seen, voters).filter((node) => seen.nodes[node]?.data.state === "present");
  return failed.length === 0
    ? UNKNOWN_LOSS
    : `${UNKNOWN_LOSS} until the service has loaded the data on ${failed.join(", ")}`;
}

/** By command: what it may lose if nothing more is known about its source. */
const COMMAND_LOSSES: ReadonlyMap<string | undefined, string> = new Map([
  ["recover", "any write that the chosen disk lacks"],
  ["restore", "any write that the restored file lacks"],
  ["forget", "all data of the forgotten cluster"],
]);

/** The writes that the first data-discarding remedy may lose. */
const lossOfCommands = (remedies: readonly Remedy[]): string | undefined =>
  remedies.flatMap((remedy) => remedy.do === "quorate" ? COMMAND_LOSSES.get(remedy.args[0]) ?? [] : [])[0];

/** By reason: what the advice of its refusal may lose. */
const REASON_LOSSES: Readonly<Partial<Record<ReasonKind, string>>> = {
  vanished: FORMER_CLUSTER,
  diverged: OTHER_HISTORIES,
};

/** The advice for these reasons touches no data. */
const HARMLESS: ReadonlySet<ReasonKind | undefined> = new Set([
  "memberSilent",
  "unreachable",
  "heldByPerson",
  "pathBlocked",
]);

/** The writes that following the advice of a refusal may lose. */
export function lossOfAdvice(input: Input, { loses, reason, remedies = [] }: Refusal): Way["loses"] {
  if (loses !== undefined) return loses;
  if (input.seen.state === "held" && HARMLESS.has(reason?.kind)) return lossInSameCluster(input);
  return lossOfCommands(remedies) ?? (reason && REASON_LOSSES[reason.kind]) ?? UNKNOWN_LOSS;
}

/**
 * What the advice of the objections to a refused command may lose. It shares that command's loss only if it says to
 * repeat the command.
 */
export function lossOfObjections(input: Input, command: string, objections: readonly Refusal[]): string {
  const losses = objections.map((objection) =>
    objection.remedies?.some((remedy) => remedy.do === "again")
      ? COMMAND_LOSSES.get(command)
      : lossOfAdvice(input, objection)
  );
  return [...new Set(losses.flatMap((loss) => loss ?? UNKNOWN_LOSS))].join(", and ");
}

/** What a recovery may lose, including what the plugin drops. */
export function lossOfRecovery(
  input: Input,
  copies: Copies,
  recovery: Recovery,
  consequences: Consequences,
): string {
  if (recovery.kind === "decided") return "any write that the disk of the interrupted recovery lacked";
  const { target, seen } = input;
  // Without a survey, neither the ends of the logs nor the newest member list are known.
  const isSurveyed = copies.surveyed !== undefined;
  const inSnapshot = onlyInSnapshot(input, copies, isSurveyed ? recovery.node.name : undefined);
  if (isSurveyed && hasEveryWrite(recovery) && inSnapshot.length === 0) {
    const dropped = allDropped(consequences).join(", and ");
    return dropped === "" ? noLossText(recovery) : `${dropped}; otherwise ${noLossText(recovery)}`;
  }
  const voters = recovery.voters.length > 0 ? recovery.voters : target.desired.map(({ name }) => name);
  const intact = intactVoters({ ...recovery, voters });
  const excused = [...intact, recovery.node.name, ...dispensableVoters(target, seen, copies.surveyed)];
  const unknown = meetsEveryMajority(intact.length, voters.length)
    ? []
    : voters.filter((voter) => !excused.includes(voter));
  const mayHaveMore = [...new Set([...unknown, ...isSurveyed ? nodesAhead(recovery) : []])].sort();
  const gap = recovery.survivors.find(({ node }) => node.name === recovery.node.name)?.gap;
  const losses: string[] = [];
  if (recovery.later) losses.push("all writes since the earlier recovery");
  if (recovery.diverged) losses.push(OTHER_HISTORIES);
  if (mayHaveMore.length > 0) losses.push(`any write that reached only ${mayHaveMore.join(" or ")}`);
  losses.push(...inSnapshot);
  if (gap) losses.push(`the damaged end of the log (${gap})`);
  return withDroppedData(losses.length === 0 ? NOT_ON_DISK : losses.join(", and "), consequences);
}

export function lossOfDatabase(
  input: Input,
  { surveyed }: Copies,
  { node, revision }: MemberDatabase,
): string {
  const sources = dataSources(input, surveyed);
  const order = sources.disks.find((disk) => disk.node === node)?.ofDatabase;
  return [`all writes after revision ${revision}`, ...writesOnlyInBackups(sources, order)].join(", and ");
}

/** Without `node`, the command chooses the disk. */
function onlyInSnapshot(input: Input, { surveyed }: Copies, node: string | undefined): readonly string[] {
  const sources = dataSources(input, surveyed);
  const order = node === undefined ? bestOrder(sources) : orderOn(sources, node);
  // The end of a run reads no disks, so it names a backup that only a survey could rule out.
  const isOpen = surveyed === undefined && order === "unknown" && mayBackupBeNewest(input);
  return writesOnlyInBackups(sources, isOpen ? "mayBeOlder" : order);
}

const allDropped = (consequences: Consequences): readonly string[] => [
  ...consequences.revokes ?? [],
  ...droppedData(consequences),
];

/** Adds what the plugin says that a new cluster drops or revokes. */
export const withDroppedData = (loss: string, consequences: Consequences): string =>
  [loss, ...allDropped(consequences)].join(", and ");
