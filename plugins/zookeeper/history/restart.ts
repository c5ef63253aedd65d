/**
 * Tests that a running server would have the same data after a restart (S12). It serves from memory, and reads its files only when it
 * starts. So a planned restart is what turns a flaw of those files into wrong data, which spreads once the server leads.
 *
 * A gap or a damaged record is proven by the server's own files. But they do not show where an epoch has really ended, so the logs of
 * the other healthy voters, the "witnesses", are searched for that. Each may have kept a record that was never committed. So one
 * witness whose history skips a transaction outweighs those that have logged it. Only a snapshot that is named after that
 * transaction, or after a later one of its epoch, weighs more.
 *
 * - The start must skip no transaction that was committed. After a hole, a witness must prove that.
 * - It must replay no transaction that was not committed. Where `forceSnapshotSync` has been in use, a witness must prove that too
 *   (settings/forced_snapshots.ts).
 *
 * In those two cases, a doubt counts against the restart, because a rebuild only sets the data aside, beside a quorum of others.
 *
 * @module
 */
import { type HostNode, type NodeReader, type Observation, type Tri, voters } from "quorate";
import { mayHaveStaleRecords } from "../settings/forced_snapshots.ts";
import { filesOn } from "./files.ts";
import { droppedText, type Files, historyOf, type ServerHistory } from "./history.ts";
import { hasTransaction } from "./search.ts";
import { counterOf, epochOf, zxidText } from "./zxid.ts";

/** A witness whose files cannot be listed proves nothing, but is no reason to refuse. */
const UNREADABLE: Files = {
  all: [],
  currentEpoch: 0n,
  isSealed: () => Promise.resolve(false),
  readLog: () => Promise.resolve({ runs: [], stranded: [], identity: "" }),
};

/** Returns why the files of the server on `node` would not give its present data. */
export async function flawOfStoredData(
  node: HostNode,
  seen: Observation,
  readerOn: (node: string) => NodeReader,
): Promise<string | undefined> {
  const servedOn = (name: string): bigint | undefined => seen.nodes[name]?.view?.index;
  const filesOf = (name: string): Promise<Files> => filesOn(readerOn(name), servedOn(name));
  const others = voters(seen).filter((voter) => voter.health === "healthy" && voter.node !== node.name)
    .flatMap((voter) => voter.node ?? []);
  const [history, witnesses] = await Promise.all([
    filesOf(node.name).then(historyOf),
    Promise.all(others.map((name) => filesOf(name).catch(() => UNREADABLE))),
  ]);
  return await flawOf(history, {
    served: servedOn(node.name),
    witnesses,
    mayBeStale: mayHaveStaleRecords(node.name, seen),
  });
}

interface Evidence {
  /** The last zxid that the server was seen to serve. A later snapshot may be unfinished, so it proves no loss. */
  readonly served: bigint | undefined;
  readonly witnesses: readonly Files[];
  readonly mayBeStale: boolean;
}

export async function flawOf(history: ServerHistory, evidence: Evidence): Promise<string | undefined> {
  const { fault, end, dropped } = history;
  const { served, witnesses } = evidence;
  if (fault !== undefined) return `ZooKeeper would not start on its files: ${fault}`;
  if (dropped.length > 0 && (served === undefined || end < served)) {
    return `its log has a gap after zxid ${zxidText(end)}, before ${droppedText(history)}`;
  }
  if (witnesses.length > 0) {
    return await skippedWrite(history, witnesses) ?? await staleRecord(history, evidence);
  }
  // Any other server would fetch the end of its log from the leader.
  const isShort = served !== undefined && counterOf(served) > 0n && end < served;
  return isShort
    ? `its files end at zxid ${zxidText(end)}, but it has served ${zxidText(served)}`
    : undefined;
}

async function skippedWrite(
  { epochChanges, holes }: ServerHistory,
  witnesses: readonly Files[],
): Promise<string | undefined> {
  for (const { after, next } of epochChanges) {
    const hole = holes.find((found) => found.after === after);
    // A whole epoch may be missing. Its first transaction then usually names a log of a witness.
    const ofLogs = witnesses.flatMap(({ all }) => all)
      .filter(({ kind, zxid }) => kind === "log" && after < zxid && zxid < next)
      .map(({ zxid }) => zxid);
    for (const zxid of new Set([after + 1n, ...hole?.lacks ?? [], ...ofLogs])) {
      const answer = await wasCommitted(zxid, witnesses);
      if (answer === "yes") {
        return `its files lack zxid ${zxidText(zxid)}, which the files of another server have`;
      }
      if (answer === "unknown" && hole?.lacks.includes(zxid)) {
        return `${hole.file} is damaged, and no other server's log proves that zxid ${
          zxidText(zxid)
        } was never committed`;
      }
    }
  }
  return undefined;
}

async function staleRecord(
  { snapshot, epochEnds }: ServerHistory,
  { witnesses, mayBeStale }: Evidence,
): Promise<string | undefined> {
  for (const end of epochEnds) {
    const replays = `its start would replay zxid ${zxidText(end)}`;
    const answer = await wasCommitted(end, witnesses);
    if (answer === "no") return `${replays}, and another server's log shows that it was never committed`;
    // A new leader and its followers name their snapshots after the last committed transaction. All may have logged a later one.
    const isShared = snapshot !== undefined && epochOf(snapshot.zxid) === epochOf(end) &&
      counterOf(snapshot.zxid) > 0n &&
      witnesses.some(({ all }) =>
        all.some(({ kind, zxid }) => kind === "snapshot" && zxid === snapshot.zxid)
      );
    if (mayBeStale && (answer === "unknown" || isShared)) {
      return `${replays}, and no other server's log proves that it was committed. A leader with forceSnapshotSync ` +
        "leaves such records in a log";
    }
  }
  return undefined;
}

async function wasCommitted(zxid: bigint, witnesses: readonly Files[]): Promise<Tri> {
  // A snapshot is named after a transaction that its server has applied. A log that skips it has then lost a file.
  const isApplied = witnesses.flatMap(({ all }) => all)
    .some((file) => file.kind === "snapshot" && file.zxid >= zxid && epochOf(file.zxid) === epochOf(zxid));
  if (isApplied) return "yes";
  const answers = await Promise.all(
    witnesses.map((files) => hasTransaction(files, zxid).catch(() => "unknown")),
  );
  if (answers.includes("no")) return "no";
  return answers.includes("yes") ? "yes" : "unknown";
}
