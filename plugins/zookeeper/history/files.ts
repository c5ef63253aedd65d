/**
 * Fetches the files of a server from its node, in pieces. files.sh sends the bytes, and interprets none of them.
 *
 * @module
 */
import { gunzip, type NodeReader, sh } from "quorate";
import type { Files } from "./history.ts";
import { type LogContents, readLog } from "./log.ts";
import { isSealed } from "./seal.ts";
import { type DataFile, dataFile } from "./zxid.ts";

/** A piece that does not compress still fits into one reply. */
const PIECE_MIB = 7;
/** So many pieces are requested ahead, so that the node, the network and the reader work at the same time. */
const PIECES_AHEAD = 2;
const MIB = 1024 ** 2;

/** Lists the files on a node. `through`: the server is running, and its logs are read only up to that zxid. */
export async function filesOn(read: NodeReader, through?: bigint): Promise<Files> {
  const [epoch = "", ...lines] = new TextDecoder().decode(await read(sh`zk_list_files "$dir"`)).split("\n");
  const sizes = new Map(lines.map((line) => [line.slice(line.indexOf(" ") + 1), Number.parseInt(line)]));
  const isSettled = ({ kind, zxid }: DataFile): boolean =>
    through === undefined || zxid <= through || kind === "snapshot";
  const piecesOf = (file: DataFile): AsyncIterable<Uint8Array> =>
    pieces(read, file.name, sizes.get(file.name) ?? 0);
  const logs = new Map<string, Promise<LogContents>>();
  return {
    all: [...sizes.keys()].flatMap((name) => dataFile(name) ?? []).filter(isSettled),
    currentEpoch: BigInt(epoch),
    isSealed: (snapshot) => isSealed(snapshot, piecesOf(snapshot)),
    readLog: (log) => logs.getOrInsertComputed(log.name, () => readLog(piecesOf(log), through)),
  };
}

async function* pieces(read: NodeReader, name: string, size: number): AsyncGenerator<Uint8Array> {
  const requested: Promise<Uint8Array>[] = [];
  try {
    for (let atMib = 0; atMib * MIB < size || requested.length > 0;) {
      for (; atMib * MIB < size && requested.length <= PIECES_AHEAD; atMib += PIECE_MIB) {
        const piece = read(sh`zk_send_piece "$dir" ${name} ${atMib} ${PIECE_MIB}`);
        // A failure is thrown when the piece is due.
        piece.catch(() => {});
        requested.push(piece);
      }
      const packed = await requested.shift();
      if (packed !== undefined) yield gunzip(packed);
    }
  } finally {
    await Promise.allSettled(requested);
  }
}
