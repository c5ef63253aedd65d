/**
 * Reads a backup without ZooKeeper. It is a tar file (`zk_backup`) with the newest snapshots, the later logs, and
 * a description of the ensemble.
 *
 * @module
 */
import {
  advise,
  type NodeFacts,
  type Refusal,
  type SnapshotBytes,
  type SnapshotSight,
  type TarBytes,
  tarEntries,
} from "quorate";
import { readEnsemble } from "../check/member_list.ts";
import { droppedText, type Files, historyOf, holesText, type ServerHistory } from "../history/history.ts";
import { type LogContents, readLog } from "../history/log.ts";
import { isSealed } from "../history/seal.ts";
import { counterOf, type DataFile, dataFile, epochOf, oldestFirst, zxidText } from "../history/zxid.ts";
import { historyDetails } from "./history_details.ts";

const FOLDER = "version-2/";
const PIECE_BYTES = 1024 ** 2;
const LARGEST_TEXT = 64 * 1024;
/** A young ensemble reaches this epoch only through `recover` or `restore`. */
const RECOVERED_EPOCH = 1_000n;

/** Reads a snapshot. Invalid contents are reported as damage, and cause no exception. */
export async function readSnapshot(file: SnapshotBytes): Promise<SnapshotSight> {
  const hash = await file.sha256(file.size);
  const none = { revision: undefined, hash };
  let archive: Archive;
  try {
    archive = await readArchive(file);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    return { ...none, damage: `it was cut off, is damaged, or is not a snapshot of ZooKeeper: ${why}` };
  }
  const { files, description } = archive;
  const history = await historyOf(files);
  const damage = damageOf(history, files.all);
  if (damage !== undefined) return { ...none, damage };
  const members = readEnsemble(description, 0, () => true)?.members;
  const version = /^zookeeper=(\d+\.\d+\.\d+)$/m.exec(description)?.[1];
  const gap = history.dropped.length === 0
    ? undefined
    : `Transactions are missing after zxid ${zxidText(history.end)}; ${
      droppedText(history)
    }, cannot be restored`;
  const caveat = [holesText(history), gap].filter((text) => text !== undefined).join(". ");
  return {
    revision: history.end,
    hash,
    damage: undefined,
    ...(epochOf(history.end) >= RECOVERED_EPOCH ? { recovered: true } : {}),
    called: `zxid ${zxidText(history.end)}`,
    ...(version === undefined ? {} : { version }),
    ...(members === undefined ? {} : { members }),
    ...(caveat === "" ? {} : { caveat }),
    details: historyDetails(history, files.all),
  };
}

function damageOf(
  { snapshot, end, isUnloadable, fault }: ServerHistory,
  all: readonly DataFile[],
): string | undefined {
  const newest = oldestFirst(all.filter(({ kind }) => kind === "snapshot")).at(-1);
  if (newest === undefined) return "it holds no ZooKeeper snapshot file (snapshot.*)";
  if (snapshot === undefined) return `${FOLDER}${newest.name} in the archive is incomplete or damaged`;
  if (isUnloadable) return fault;
  return end < newest.zxid && counterOf(newest.zxid) > 0n
    ? `${FOLDER}${newest.name} in the archive is damaged, and the logs since the snapshot before it are incomplete`
    : undefined;
}

interface Archive {
  readonly files: Files;
  /** The description of the ensemble that `zk_backup` wrote. */
  readonly description: string;
}

/** An archive can be read only in order, so all of its files are read at once. */
async function readArchive(archive: SnapshotBytes): Promise<Archive> {
  const all: DataFile[] = [];
  const sealed = new Set<string>();
  const logs = new Map<string, LogContents>();
  let description = "";
  for await (const { name, size, content } of tarEntries(archive)) {
    if (name === "quorate-snapshot") {
      description = new TextDecoder().decode(await content.take(Math.min(size, LARGEST_TEXT)));
    }
    const file = name.startsWith(FOLDER) ? dataFile(name.slice(FOLDER.length)) : undefined;
    if (file === undefined) continue;
    all.push(file);
    if (file.kind === "log") logs.set(file.name, await readLog(piecesOf(content)));
    else if (await isSealed(file, piecesOf(content))) sealed.add(file.name);
  }
  const files: Files = {
    all,
    currentEpoch: 0n,
    isSealed: ({ name }) => Promise.resolve(sealed.has(name)),
    readLog: ({ name }) => Promise.resolve(logs.get(name) ?? { runs: [], stranded: [], identity: "" }),
  };
  return { files, description };
}

async function* piecesOf(content: TarBytes): AsyncGenerator<Uint8Array> {
  for (
    let piece = await content.take(PIECE_BYTES);
    piece.length > 0;
    piece = await content.take(PIECE_BYTES)
  ) {
    yield piece;
  }
}

/** Refuses a snapshot of a newer minor version, which an older ZooKeeper may be unable to read. */
export function cannotRestore(
  { version }: SnapshotSight,
  { node, installed }: NodeFacts,
): Refusal | undefined {
  const ofSnapshot = minorOf(version);
  const onNode = minorOf(installed);
  if (ofSnapshot === undefined || onNode === undefined || ofSnapshot <= onNode) return undefined;
  return {
    rule: "S22",
    evidence: `the snapshot is from ZooKeeper ${version}, and ${node} has the older ${installed}`,
    unblock: advise(
      { install: `ZooKeeper ${version}`, on: "the nodes" },
      "or",
      { choose: "an older snapshot (see quorate snapshots)" },
    ),
    reason: { kind: "unsupported", what: "snapshotNewer", node },
    preconditions: [{ kind: "installed", version }],
  };
}

/** The major and minor version as one comparable number: 3.9.6 gives 3009. */
const minorOf = (version: string | undefined): number | undefined => {
  const [, major, minor] = /^(\d+)\.(\d+)\.\d+/.exec(version ?? "") ?? [];
  return major === undefined ? undefined : Number(major) * 1_000 + Number(minor);
};
