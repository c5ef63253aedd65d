/**
 * S19: a member may be unable to start although its database is intact. `restore` accepts that file as a snapshot, and it is
 * usually newer than any backup.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { commandWords } from "../../model/advice/command_line.ts";
import { formerClusters, type Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import { isAhead, type Survivor } from "../../playbook/survey/survivors.ts";
import { recoverFrom } from "./s19_recover_not_needed.ts";

/** The snapshot that `restore` uses if the operator names none. */
export interface DefaultSnapshot {
  /** The name to pass to `--snapshot`. */
  readonly name: string;
  readonly revision: bigint;
}

export interface MemberDatabase {
  readonly node: string;
  readonly revision: bigint;
  /** `NODE:/PATH`, as `restore --snapshot` takes it. */
  readonly file: string;
  /**
   * The arguments for a dry run of `recover` from this disk. Only set if a recovery can replay the log into the
   * database.
   */
  readonly recovery?: readonly string[];
}

/**
 * The readable databases of members whose data is damaged, the newest first. `gone`: the operator has given up the data
 * of these nodes. `replaced`: the clusters that this manager knows to be replaced, whose revisions prove nothing.
 */
export function memberDatabases(
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  gone: readonly string[],
  replaced: readonly string[] = [],
): readonly MemberDatabase[] {
  const former = new Set([...formerClusters(seen.nodes), ...replaced]);
  return Object.values(seen.nodes).flatMap(({ node, data: { state, identity, place } }) => {
    const { database, revision = 0n, replayable } = surveyed[node] ?? {};
    const isDamagedMember = state === "damaged" &&
      (typeof identity === "string" || !former.has(identity.clusterId));
    if (!isDamagedMember || database === undefined || place === undefined || gone.includes(node)) return [];
    const file = `${node}:${place.dataPath}/${database}`;
    return [{ node, revision, file, ...replayable && { recovery: recoverFrom(seen.service, node, gone) } }];
  }).toSorted((a, b) => Number(b.revision - a.revision));
}

/** The arguments for a dry run of `restore`. They repeat the operator's `--gone` hosts. */
export const restoreArgs = (service: string, gone: readonly string[], file?: string): readonly string[] =>
  commandWords("restore", service, { snapshot: file, gone, dryRun: true });

/**
 * Refuses a recovery that would lose writes which the database of a damaged member still has. `best` is the most
 * advanced disk that a member can start from.
 */
export function behindDatabase(
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  gone: readonly string[],
  best: Survivor,
  replaced?: readonly string[],
): Refusal | undefined {
  const bestRevision = surveyed[best.node.name]?.revision;
  // A database lags behind its log, so a higher revision proves nothing if the log of `best` goes as far.
  const newer = memberDatabases(seen, surveyed, gone, replaced).filter(({ node, revision }) => {
    const { log, gap } = surveyed[node] ?? {};
    return revision > (bestRevision ?? 0n) &&
      (typeof log !== "object" || gap !== undefined || isAhead(log, best.log));
  });
  const [newest] = newer;
  if (newest === undefined) return undefined;
  const restore = restoreArgs(seen.service, gone, newest.file);
  const goneFlags = newer.flatMap(({ node }) => ["--gone", node]);
  return {
    rule: "S19",
    evidence: `${newest.node} cannot start, but its database is readable and ends at revision ` +
      `${newest.revision}; the newest usable disk, that of ${best.node.name}, is behind it` +
      (bestRevision === undefined ? "" : ` (its database ends at revision ${bestRevision})`),
    unblock: advise(
      { to: "keep the newer writes", run: restore, which: "starts from that database" },
      {
        if: "it is unusable, or to give up those writes",
        addFlags: `--gone ${newer.map(({ node }) => node).join(" --gone ")}`,
      },
    ),
    reason: { kind: "newerDatabase", node: newest.node },
    remedies: [quorate(...restore), { do: "again", args: goneFlags }],
  };
}

/** Refuses the default snapshot if it would lose writes that this database has. */
export function olderThan(snapshot: DefaultSnapshot, database: MemberDatabase): Refusal | undefined {
  const { node, revision, file } = database;
  if (database.recovery !== undefined) return logIsUsable(node, database.recovery, snapshot.name);
  if (revision <= snapshot.revision) return undefined;
  return {
    rule: "S19",
    evidence:
      `the newest snapshot ends at revision ${snapshot.revision}, but the database on ${node} ends at revision ${revision}`,
    unblock: advise(
      { to: "keep the newer writes", addFlags: `--snapshot ${file}` },
      {
        if: "that database is unusable, or you want the older data",
        addFlags: `--snapshot ${snapshot.name}`,
      },
    ),
    reason: { kind: "newerDatabase", node },
    remedies: [{ do: "again", args: ["--snapshot", file] }, {
      do: "again",
      args: ["--snapshot", snapshot.name],
    }],
  };
}

/**
 * The refusal that recommends `recover`, which keeps the writes in the member's log, over `restore`, which drops them.
 * `snapshot` is what the operator can restore instead.
 */
export const logIsUsable = (node: string, recovery: readonly string[], snapshot: string): Refusal => ({
  rule: "S19",
  evidence: `${node} cannot start, but its data can be rebuilt from its log, which a restore would drop`,
  unblock: advise(
    { to: "keep the writes in that log", see: recovery },
    { if: "that fails, or to give them up", addFlags: `--snapshot ${snapshot}` },
  ),
  reason: { kind: "newerDatabase", node },
  remedies: [quorate(...recovery), { do: "again", args: ["--snapshot", snapshot] }],
});
