/**
 * The repair option `restore`: a new cluster starts from a snapshot, or from the database of a member that cannot
 * start.
 *
 * @module
 */
import { Descent } from "../../model/history/descent.ts";
import { plain, type Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import type { StoredBackup } from "../../model/history/stored_backups.ts";
import { memberDatabases, restoreArgs } from "../../rules/recovery/s19_member_database.ts";
import { recoverFrom } from "../../rules/recovery/s19_recover_not_needed.ts";
import { judgeRestore } from "../../rules/recovery/s19_restore.ts";
import { dataSources, writesOnlyInBackups } from "../no_quorum/data_sources.ts";
import { type Input, lacks } from "../input.ts";
import { judgeNewCluster, restoreChange } from "../no_quorum/recovery.ts";
import type { Attempt, CandidateWay } from "./candidate.ts";
import { type Copies, hostsToGiveUp, surveyOf, withoutDryRun } from "./copies.ts";
import { lossOfDatabase, SINCE_SNAPSHOT, withDroppedData } from "./loss.ts";

const AT_MOST_SNAPSHOT = "any write that the chosen disk or snapshot lacks";
const ANY_SNAPSHOT = { path: "", sha256: "" } as const;

/** Checks `restore` against the rules: from each member's database, and then from the newest snapshot. */
export function restores(input: Input, copies: Copies): readonly Attempt[] {
  const { target, seen, memory, judge } = input;
  if (lacks(judge, "cannotRestore")) return [];
  const surveyed = surveyOf(input, copies);
  const gone = hostsToGiveUp(input, copies, "restore");
  const restore = judgeRestore(target, seen, surveyed, { gone, known: memory });
  if (!("kind" in restore)) return [{ rung: "restore", objections: restore }];

  const { objections, consequences } = judgeNewCluster(input, restoreChange(restore, "", ANY_SNAPSHOT), {
    surveyed,
  });
  if (objections.length > 0) return [{ rung: "restore", objections }];

  const fromDatabases = memberDatabases(seen, surveyed, gone, memory.former).map((
    database,
  ): CandidateWay => ({
    ...restoreWith(restoreArgs(target.service, gone, database.file)),
    node: database.node,
    source: "database",
    loses: withDroppedData(lossOfDatabase(input, copies, database), consequences),
  }));
  // If a disk has later writes, `restore` accepts the newest snapshot only if it is named explicitly.
  const [newest] = dataSources(input).backups;
  const byDefault = newest?.revision === undefined
    ? undefined
    : { ...newest, revision: BigInt(newest.revision) };
  const isDefault = "kind" in judgeRestore(target, seen, surveyed, { gone, known: memory }, byDefault);
  const args = restoreArgs(target.service, gone, isDefault ? undefined : newest?.name);
  const limit = newest && limitOfPlugin(input, newest, restore.node.name);
  if (limit !== undefined) return [...fromDatabases, { rung: "restore", objections: [limit] }];
  const fromSnapshot = snapshotWay(input, copies, args);
  return [...fromDatabases, {
    ...fromSnapshot,
    source: "snapshot",
    loses: withDroppedData(
      fromSnapshot.action.kind === "surveyDisks" ? AT_MOST_SNAPSHOT : lossOfNewestBackup(input),
      consequences,
    ),
  }];
}

/** Why the plugin does not restore this backup, as far as its manifest shows. */
function limitOfPlugin({ judge, seen }: Input, { counts }: StoredBackup, node: string): Refusal | undefined {
  const facts = seen.nodes[node];
  if (counts === undefined || facts === undefined) return undefined;
  const objection = judge.cannotRestore?.({
    revision: undefined,
    hash: undefined,
    damage: undefined,
    details: counts,
  }, facts);
  return objection?.isLimit ? plain(objection) : undefined;
}

function lossOfNewestBackup(input: Input): string {
  const sources = dataSources(input);
  const [newest] = sources.backups;
  if (newest === undefined) return SINCE_SNAPSHOT;
  const isReplaced = new Descent(input.memory, input.seen.nodes).mayBeAfterReplacement(newest);
  return [
    `all writes since snapshot ${newest.name}`,
    ...isReplaced ? [`all writes since a recovery replaced cluster ${newest.clusterId}`] : [],
    ...writesOnlyInBackups(sources, undefined),
  ].join(", and ");
}

const restoreWith = (args: readonly string[]): Omit<CandidateWay, "loses"> => ({
  rung: "restore",
  action: { kind: "newCluster", args, toLift: [] },
  preconditions: [],
  remedies: [quorate(...args)],
  command: withoutDryRun(args),
});

function snapshotWay(input: Input, copies: Copies, args: readonly string[]): Omit<CandidateWay, "loses"> {
  const way = restoreWith(args);
  // Damaged data may have a usable log or database, and `restore` then refuses the snapshot. Only a survey shows that.
  const nodes = Object.values(input.seen.nodes).filter(({ data }) => data.state === "damaged").map((
    { node },
  ) => node);
  if (nodes.length > 0 && copies.surveyed === undefined && !lacks(input.judge, "survey")) {
    const command = recoverFrom(input.target.service, undefined, hostsToGiveUp(input, copies, "recover"));
    return {
      ...way,
      action: { kind: "surveyDisks", args: command, nodes },
      remedies: [quorate(...command)],
      command,
    };
  }
  if (copies.hasSnapshot !== false) return way;
  return {
    ...way,
    action: { kind: "findSnapshot" },
    preconditions: [{ kind: "snapshot" }],
  };
}
