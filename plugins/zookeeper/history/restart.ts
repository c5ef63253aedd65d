/**
 * Tests that a running server would have the same data after a restart (S12). It serves from memory, and reads its files only when it
 * starts. So a planned restart is what turns a flaw of those files into wrong data, which spreads once the server leads.
 *
 * - A gap or a damaged record is proven by the server's own files.
 * - A hole before a later epoch is harmless if another server's history skips the same transactions.
 * - A leader with `forceSnapshotSync` never tells a server to drop a record that was not committed (settings/forced_snapshots.ts). Where
 *   that flag is in use, each epoch that the start would replay must end with a transaction that another server has too.
 *
 * In the last two cases, a doubt counts against the restart: a rebuild from the quorum loses nothing.
 *
 * @module
 */
import { type HostNode, type NodeReader, type Observation, type Tri, voters } from "quorate";
import { mayForceSnapshots } from "../settings/forced_snapshots.ts";
import { filesOn } from "./files.ts";
import { droppedText, type Files, historyOf, type ServerHistory } from "./history.ts";
import { hasTransaction } from "./search.ts";
import { counterOf, epochOf, zxidText } from "./zxid.ts";

/** Another healthy voter, the leader if possible. */
interface Witness {
  readonly name: string;
  files(): Promise<Files>;
}

/** Returns why the files of the server on `node` would not give its present data. */
export async function flawOfStoredData(
  node: HostNode,
  seen: Observation,
  readerOn: (node: string) => NodeReader,
): Promise<string | undefined> {
  const filesOf = (name: string): Promise<Files> => filesOn(readerOn(name), seen.nodes[name]?.view?.index);
  const [other] = voters(seen).filter((voter) => voter.health === "healthy" && voter.node !== node.name)
    .toSorted((first, second) => Number(second.leader) - Number(first.leader))
    .flatMap((voter) => voter.node ?? []);
  const history = await historyOf(await filesOf(node.name));
  const witness = other === undefined ? undefined : { name: other, files: () => filesOf(other) };
  return provenFlaw(history, seen.nodes[node.name]?.view?.index) ??
    (witness && await doubt(history, witness, mayForceSnapshots(seen)));
}

/** `served` is the last zxid that the server was seen to serve. A later snapshot may be unfinished, so it proves no loss. */
export function provenFlaw(history: ServerHistory, served: bigint | undefined): string | undefined {
  if (history.fault !== undefined) return `ZooKeeper would not start on its files: ${history.fault}`;
  const hasReached = served !== undefined && history.end >= served;
  if (history.dropped.length === 0 || hasReached) return undefined;
  return `its log has a gap after zxid ${zxidText(history.end)}, before ${droppedText(history)}`;
}

export async function doubt(
  { snapshot, holes, epochEnds }: ServerHistory,
  witness: Witness,
  isForced: boolean,
): Promise<string | undefined> {
  const endsToCompare = isForced ? epochEnds : [];
  if (holes.length === 0 && endsToCompare.length === 0) return undefined;
  const files = await witness.files();
  for (const { log, after, lacks } of holes) {
    const answers = await Promise.all(lacks.map((zxid) => hasTransaction(files, zxid)));
    if (answers.every((answer) => answer === "no")) continue;
    return `${log} is unreadable after zxid ${
      zxidText(after)
    }, and the log of ${witness.name} does not prove ` +
      "that the next writes were never committed";
  }
  for (const end of endsToCompare) {
    // A new leader and its followers name their snapshots after the last committed transaction. Both may have logged a later one.
    const sharesSnapshot = snapshot !== undefined && epochOf(snapshot.zxid) === epochOf(end) &&
      counterOf(snapshot.zxid) > 0n &&
      files.all.some(({ kind, zxid }) => kind === "snapshot" && zxid === snapshot.zxid);
    const isCommitted: Tri = sharesSnapshot ? "unknown" : await hasTransaction(files, end);
    if (isCommitted === "yes") continue;
    const verdict = isCommitted === "no" ? "shows that it was never" : "does not prove that it was";
    return `its start would replay zxid ${
      zxidText(end)
    }, and the log of ${witness.name} ${verdict} committed. ` +
      "A leader with forceSnapshotSync leaves such records in a log";
  }
  return undefined;
}
