/**
 * Compares the data of the servers (S27).
 *
 * ZooKeeper 3.6 and later has a digest of all znodes. It remembers the digest at every 128th zxid, and the four-letter word `hash`
 * prints these. To get a current one, the comparison uses up zxids with writes that fail.
 *
 * If a server does not allow `hash`, the number of znodes is compared as well. The answer to `getAllChildrenNumber` carries the zxid at
 * which it was counted: a server applies no write while a read runs (CommitProcessor). Each server is asked many times, so that
 * some answers share a zxid also under load. A count finds missing znodes, but not different contents.
 *
 * @module
 */
import {
  type Asks,
  type Comparison,
  type Fingerprint,
  type NodeReading,
  type Observation,
  outputOf,
  quote,
  voters,
} from "quorate";
import type { LogEdges } from "../history/edges.ts";
import { hostAndPort, type ZooKeeperOptions } from "../options.ts";
import { type ClientSession, packetsOf } from "./session.ts";
import { detailsOf } from "../details.ts";

/** `DataTree.DIGEST_LOG_INTERVAL` */
const DIGEST_INTERVAL = 128n;
/** `srvr` counts the root twice, under the names "" and "/"; `getAllChildrenNumber` does not count it. */
const ROOTS = 2;

/** Three lines of the answer to `srvr`: `Zxid: 0x10000002a`, `Mode: leader`, `Node count: 7`. */
const ZXID_AND_COUNT = /^Zxid: (0x[0-9a-f]{1,16})\n.*\nNode count: (\d+)$/m;
/** A line of the answer to `hash`, with a zxid and the digest: `100000080: 2718281828`. */
const DIGEST = /^([0-9a-f]{1,16}): (-?[1-9]\d*)$/gm;
/** The request number 9 of `zk_count`, the zxid, the error code 0, and the count, in hexadecimal. */
const COUNT_ANSWER = /^00000009(.{16})00000000(.{8})$/;

const ONLY_COUNTED =
  "only the znodes were counted. A full comparison needs the word `hash` in 4lw.commands.whitelist, and digests turned on";

const counted = (zxid: bigint, znodes: number): Fingerprint => ({
  at: `zxid 0x${zxid.toString(16)}`,
  is: `${znodes} znodes`,
});

/**
 * The fingerprints of a check. `srvr` reads the zxid first and the znode count after it, so under load the
 * count may be newer. The count is exact if the check's session got the very next zxid, because then no other
 * write came in between. Opening and closing that session changes no znode, so the count also holds at those
 * zxids, where the check of the next server may find them. Any other count is approximate, because the
 * sessions of the other servers' checks often come in between.
 */
export function fingerprintsOf(srvr: string, session: ClientSession): readonly Fingerprint[] {
  const [, hex, count] = ZXID_AND_COUNT.exec(srvr) ?? [];
  if (hex === undefined || count === undefined) return [];
  const zxid = BigInt(hex);
  if (BigInt(`0x${session.zxid}`) !== zxid + 1n) {
    return [{ ...counted(zxid, Number(count)), approximate: true }];
  }
  const closed = session.closed !== undefined && BigInt(`0x${session.closed}`) === zxid + 2n;
  const zxidsWithCount = [zxid, zxid + 1n];
  if (closed) zxidsWithCount.push(zxid + 2n);
  return zxidsWithCount.map((at) => counted(at, Number(count)));
}

/**
 * One leader assigns each zxid, with its session and time. Checksums are not compared, because each server serializes a transaction
 * itself, with or without a digest.
 */
export const storedFingerprints = ({ heads }: LogEdges): readonly Fingerprint[] =>
  heads.map(({ zxid, session, timeMs }) => ({
    at: `zxid 0x${zxid.toString(16)}`,
    is: `written ${new Date(timeMs).toISOString()} by session 0x${session.toString(16).padStart(16, "0")}`,
  }));

/** The zxid range of the newest log. A standalone server begins a new log with its first write. */
export function newestLogIn({ snapshot, newestLog, tail }: LogEdges): Pick<NodeReading, "newestLog"> {
  // Without a log, the snapshot is the whole history.
  const [first, last] = newestLog === undefined ? [0n, 0n] : [newestLog, tail.at(-1)?.zxid];
  if (last === undefined || last < first) return {};
  // A leader's snapshot advances the data without an entry in the log.
  return { newestLog: { first, last: snapshot > last ? snapshot : last } };
}

export const zookeeperComparison = (options: ZooKeeperOptions): Comparison => ({
  ask(node, seen) {
    const others = voters(seen).filter((m) => m.health === "healthy" && m.node !== node.name)
      .flatMap((member) => member.clientUrls.slice(0, 1).filter((url) => hostAndPort(url) !== undefined));
    const host = detailsOf(seen.nodes[node.name]).wildcard === undefined ? node.address : "localhost";
    const since = newestZxid(seen);
    const writes = DIGEST_INTERVAL - newestZxid(seen) % DIGEST_INTERVAL;
    const own = options.clientPortBound ? `"$(zk_listener ${options.clientPort})"` : quote(host);
    const words = [own, ...[options.clientPort, writes, ...others].map((word) => quote(String(word)))];
    return `ask since 0 echo ${since}\nzk_compare ${words.join(" ")}\n`;
  },
  read: (asks) => [...digestsIn(asks), ...countsIn(asks)],
});

const newestZxid = ({ nodes }: Observation): bigint =>
  Object.values(nodes).map((f) => f.view?.index ?? 0n).reduce((a, b) => a > b ? a : b, 0n);

/**
 * Reads the digests that are newer than the observation. Equal older digests prove nothing about the current
 * data.
 */
function digestsIn({ digests, since }: Asks): readonly Fingerprint[] {
  const after = BigInt(/^\d+/.exec(outputOf(since) ?? "")?.[0] ?? 0);
  return [...(outputOf(digests) ?? "").matchAll(DIGEST)]
    .filter(([, zxid]) => BigInt(`0x${zxid}`) > after)
    .map(([, zxid, digest]) => ({ at: `zxid 0x${zxid} (digest)`, is: `digest ${digest}` }));
}

function countsIn({ counts }: Asks): readonly Fingerprint[] {
  const hex = outputOf(counts) ?? "";
  const answers = /^[0-9a-f]*$/.test(hex) ? packetsOf(hex) : [];
  return [...new Set(answers)].flatMap((packet) => {
    const [, zxid, count] = COUNT_ANSWER.exec(packet) ?? [];
    if (zxid === undefined || count === undefined) return [];
    return { ...counted(BigInt(`0x${zxid}`), parseInt(count, 16) + ROOTS), partial: ONLY_COUNTED };
  });
}
