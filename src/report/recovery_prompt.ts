/**
 * Shows what `recover` or `restore` will do: which data it starts from, which nodes it fences, and what is lost.
 *
 * @module
 */
import type { Begins } from "../engine/recovery/recovery_proposal.ts";
import { causesIn } from "../model/problems/causes.ts";
import { duration } from "../model/text/duration.ts";
import { type Observation, replacedClusters } from "../model/facts/observation.ts";
import type { Consequences } from "../playbook/contract/plugin.ts";
import type { SnapshotSight } from "../playbook/contract/snapshot.ts";
import { meetsEveryMajority } from "../model/quorum/quorum.ts";
import {
  droppedData,
  hasEveryWrite,
  intactVoters,
  nodesAhead,
  noLossText,
} from "../playbook/survey/lost_writes.ts";
import type { FromDisk } from "../playbook/survey/source.ts";
import type { Survivor } from "../playbook/survey/survivors.ts";
import { isStoppedJoiner, stoppedJoinerText } from "../model/quorum/stopped_joiner.ts";
import { hang, type Line, type Style } from "./lines.ts";

/** The snapshot of a restore. */
export interface ChosenSnapshot extends SnapshotSight {
  /** The cluster id in the manifest of a backup. */
  readonly clusterId?: string | undefined;
  /** The snapshot's path or the URL of its copy, and its age in milliseconds. */
  readonly source?: {
    readonly file: string;
    readonly ageMs: number;
    /** `ageMs` comes from the file's modification time, which copying it or a failed start resets. */
    readonly isFileTime?: boolean;
  };
}

export const logText = ({ log }: Survivor): string => log.called ?? `term ${log.term}, index ${log.index}`;
const revisionText = (snapshot: ChosenSnapshot | undefined): string | undefined =>
  snapshot?.called ?? (snapshot?.revision === undefined ? undefined : `revision ${snapshot.revision}`);
const names = (list: readonly { readonly name: string }[]): string => list.map((n) => n.name).join(", ");

function ageText({ ageMs, isFileTime }: NonNullable<ChosenSnapshot["source"]>): string {
  const age = duration(Math.max(0, ageMs));
  return isFileTime ? `last modified ${age} ago; its data may be older` : `${age} old`;
}

/** Names the snapshot's file and its age. */
export const sourceLines = (snapshot: ChosenSnapshot | undefined): readonly Line[] =>
  snapshot?.source === undefined ? [] : hang(
    "  snapshot     ",
    `${snapshot.source.file}, ${ageText(snapshot.source)}`,
    "bold",
  );

/** The data that a recovery starts from, and what it loses. */
export const dataAndLoss = (begins: Begins, snapshot?: ChosenSnapshot): readonly Line[] => [
  ...hang("  begins with  ", beginning(begins, snapshot), "bold"),
  ...sourceLines(snapshot),
  ...hang("  may be lost  ", lost(begins, snapshot), "yellow"),
];

/** The full text that an operator confirms. `seen` may show why the old cluster has no quorum. */
export function statement(
  begins: Begins,
  snapshot?: ChosenSnapshot,
  seen?: Observation,
  consequences: Consequences = {},
): readonly Line[] {
  const causes = seen && causesIn(seen);
  const caveat = begins.kind === "disk" ? chosenDisk(begins)?.caveat : snapshot?.caveat;
  const lines: Line[] = [];
  const add = (label: string, text: string, style?: Style): void => {
    lines.push(...hang(`  ${label.padEnd(13)}`, text, style));
  };

  if (causes !== undefined) {
    const risk = "A new cluster may lose its quorum for the same reason when its second member joins";
    add("known cause", `${causes.evidence}. ${risk}`, "yellow");
    add("try first", causes.cure, "bold");
  }
  lines.push(...dataAndLoss(begins, snapshot));
  if (begins.kind === "disk" && begins.laterBackup !== undefined) {
    add("snapshot", laterBackupText(begins.laterBackup), "bold");
  }
  for (const text of droppedData(consequences)) add("not kept", text, "yellow");
  for (const facts of Object.values(seen?.nodes ?? {}).filter(isStoppedJoiner)) {
    add("not used", stoppedJoinerText(facts), "yellow");
  }
  for (const text of consequences.clients ?? []) add("clients", text, "yellow");
  if (caveat !== undefined) add("note", caveat, "yellow");
  for (const { node, gap } of begins.kind === "disk" ? begins.survivors : []) {
    if (gap !== undefined) add("damaged", `the log on ${node.name}: ${gap}`, "yellow");
  }
  if (begins.kind === "snapshot" && begins.votersUnknown) add("unconfirmed", VOTERS_UNKNOWN, "yellow");
  const { others, gone } = begins;
  const former = replacedClusters(begins.former);
  if (former.length > 0) add("replaced", `cluster ${former.join(", ")}: ${REPLACED}`);
  if (others.length > 0) add("fenced", `${names(others)}: ${FENCED}`);
  if (gone.length > 0) add("gone", `${gone.join(", ")}, as you specified. ${KEEP_OFF}`, "yellow");
  return lines;
}

function laterBackupText({ name, called, revision, isProven }: NonNullable<FromDisk["laterBackup"]>): string {
  const end = revision === undefined ? "" : `, which ends at ${called ?? `revision ${revision}`},`;
  return isProven
    ? `${name}${end} has later writes than this disk. \`quorate restore\` keeps them`
    : `${name}${end} may have later writes than this disk. Quorate cannot prove which of the two is newer`;
}

const VOTERS_UNKNOWN = "no disk or identity record lists the members of the old cluster. " +
  "If it had members that are not under `nodes:`, check first that they do not serve";
const REPLACED =
  "it is stopped only on the hosts that Quorate reaches; its data there is renamed, not deleted";
const FENCED = "those under `members:` join the new cluster with empty disks";
const KEEP_OFF = "Keep these hosts powered off. If enough of them come back, they run the old cluster. " +
  "If they are under `nodes:`, apply fences them when they return";

const chosenDisk = ({ node, survivors }: Pick<FromDisk, "node" | "survivors">): Survivor | undefined =>
  survivors.find((survivor) => survivor.node === node);

/** The possible loss in a few words, for the prompt. */
export function lossInShort(begins: Begins, snapshot?: ChosenSnapshot): string {
  if (begins.kind === "decided") return "the writes that the interrupted recovery listed as lost";
  if (begins.kind === "snapshot") return `every write since ${revisionText(snapshot) ?? "the snapshot"}`;
  return [lossAmongDisks(begins), ...begins.onlyInBackups ?? []].join(", and ");
}

function lossAmongDisks(begins: FromDisk): string {
  if (hasEveryWrite(begins)) return "the writes of any data that does not load";
  const unreceived = `acknowledged writes that ${begins.node.name} never received`;
  return begins.later === undefined ? unreceived : `ALL WRITES since an earlier recovery, and ${unreceived}`;
}

function beginning(begins: Begins, snapshot: ChosenSnapshot | undefined): string {
  const { node } = begins;
  if (begins.kind === "decided") {
    return `the data that an earlier run has prepared on ${node.name}`;
  }
  if (begins.kind === "snapshot") {
    const at = revisionText(snapshot);
    return `the snapshot${at === undefined ? "" : `, ${at}`}, on ${node.name}`;
  }
  const [own, ...others] = [
    ...begins.survivors.filter((survivor) => survivor.node === node),
    ...begins.survivors.filter((survivor) => survivor.node !== node),
  ];
  const rest = others.map((survivor) => `${survivor.node.name} ends at ${logText(survivor)}`).join("; ");
  return `the disk of ${node.name}, whose log ends at ${own === undefined ? "" : logText(own)}` +
    (rest === "" ? "; no other usable log was found" : `; the other logs: ${rest}`);
}

function lost(begins: Begins, snapshot: ChosenSnapshot | undefined): string {
  if (begins.kind === "decided") return "only the writes that the earlier run listed as lost";
  if (begins.kind === "snapshot") {
    const holding = names(
      begins.survivors.map(({ node }) => node).filter(({ name }) => !begins.olderDisks?.includes(name)),
    );
    const clauses = [`every write since ${revisionText(snapshot) ?? "it was taken"}`];
    if (holding !== "") {
      clauses.push(`${holding} may hold some of those writes, which quorate recover would keep`);
    }
    if (begins.ready !== undefined) {
      clauses.push(
        `${begins.ready.name} has the data that an earlier recovery prepared: quorate recover continues with that data`,
      );
    }
    return clauses.join("; ");
  }
  const { node, damaged, damagedAhead } = begins;
  const ahead = nodesAhead(begins);
  const damage = damaged === undefined ? "" : ` (the data on ${damaged.join(", ")} is damaged)`;
  const sentences = [
    hasEveryWrite(begins) && begins.onlyInBackups === undefined
      ? noLossText(begins)
      : lossOfLaterCluster(begins, chosenDisk(begins)?.clusterId) + unreceivedWrites(begins) + damage,
  ];
  if (begins.onlyInBackups !== undefined) {
    sentences.push(`It also loses ${begins.onlyInBackups.join(", and ")}`);
  }
  if (damagedAhead !== undefined) sentences.push(`The damaged data on ${damagedAhead.join(", ")} HOLDS MORE`);
  if (ahead.length > 0) sentences.push(`${ahead.join(", ")} HOLDS MORE, but you chose another disk`);
  sentences.push(
    `The log of ${node.name} is replayed to its readable end, including writes that were never acknowledged`,
  );
  return sentences.join(". ");
}

/** The writes that a recovery from the disk of `node` loses. */
export function unreceivedWrites(
  { node, survivors, voters, diverged }: Pick<FromDisk, "node" | "survivors" | "voters" | "diverged">,
): string {
  if (diverged) {
    return `ALL WRITES that only other members have accepted since their histories diverged from that of ${node.name}`;
  }
  const own = chosenDisk({ node, survivors });
  const unread = voters.filter((voter) => !survivors.some((survivor) => survivor.node.name === voter));
  const intact = intactVoters({ voters, survivors });
  const mayHaveMore = unread.length > 0 && !meetsEveryMajority(intact.length, voters.length);
  return `writes that were acknowledged and that ${node.name} never received` +
    (own === undefined ? "" : `, all after ${own.log.called ?? `index ${own.log.index}`}`) +
    (mayHaveMore ? `: those that only ${unread.join(", ")} held` : "");
}

/**
 * Describes the loss of a later cluster's writes. It is stated first, because it may cover weeks, while the missing end
 * of a log covers only moments.
 */
function lossOfLaterCluster({ later, node }: FromDisk, clusterId: string | undefined): string {
  if (later === undefined) return "";
  if (later.is === "other") {
    return `ALL WRITES of cluster ${later.clusterId} since its history parted from that of this disk, at an unknown time; and `;
  }
  return later.is === "certain"
    ? `ALL WRITES since cluster ${clusterId} was replaced in an earlier recovery; and `
    : `ALL WRITES since ${node.name} was stopped, if ${later.on} started a new cluster at that time (Quorate could not check this on ${later.on}); and `;
}
