/**
 * Parses the server's answers in the session of the node check. In ZooKeeper's protocol (jute), each answer has a
 * length prefix. 64-bit values are kept as hexadecimal text or bigints, so that they stay exact.
 *
 * @module
 */
import type { Tri } from "quorate";
import { mayReconfigure } from "./acl.ts";

/** The content of one znode. */
interface Znode {
  readonly text: string;
  /** The number of writes to its data, which `set -v` compares. */
  readonly version: number;
}

export interface ClientSession {
  /** The id of the server that opened the session, in decimal as in `server.N`. */
  readonly server: string;
  /** The last transaction that this server had applied, as hexadecimal digits. */
  readonly zxid: string;
  /**
   * The last applied transaction after the session was closed, or undefined if that answer did not arrive.
   */
  readonly closed: string | undefined;
  /** `/quorate`: the ensemble's name and the highest id that was ever given. */
  readonly own: Znode | "none" | "unreadable";
  /** `/zookeeper/config`: the members. */
  readonly config: Znode | "none" | "unreadable";
  /** Whether the session's user may change the members; undefined without a login. */
  readonly mayReconfigure: Tri | undefined;
}

/** ZooKeeper's error -101: the znode does not exist. */
const NO_NODE = 0xffffff9b;
/** The length -1: the znode has no data. */
const NO_DATA = 0xffffffff;

/** Where the fields of an answer begin and end, in hexadecimal digits. The xid is the number of the request. */
const ANSWER = { xid: [0, 8], zxid: [8, 24], error: [24, 32], dataLength: [32, 40] } as const;
const HEADER_END = ANSWER.error[1];
const DATA_START = ANSWER.dataLength[1];
/** The positions of the fields in the first answer, which opens the session. */
const HELLO = { timeout: [8, 16], sessionId: [16, 32], serverId: [16, 18] } as const;
/** In the metadata of a znode (its stat), the version follows two zxids and two times. */
const STAT_VERSION = [64, 72] as const;
const LENGTH_DIGITS = 8;

/** Reads hexadecimal digits; undefined unless a session was opened and both answers came. */
export function readSession(hex: string): ClientSession | undefined {
  if (!/^([0-9a-f]{2})+$/.test(hex)) return undefined;
  const [hello, own, config, ...more] = packetsOf(hex);
  if (hello === undefined || own === undefined || config === undefined) return undefined;
  // A server that rejects the session answers with zeros.
  const timeout = hello.slice(...HELLO.timeout);
  const id = hello.slice(...HELLO.sessionId);
  if (id.length < 16 || /^0*$/.test(timeout) || /^0*$/.test(id)) return undefined;
  return {
    server: String(parseInt(hello.slice(...HELLO.serverId), 16)),
    zxid: config.slice(...ANSWER.zxid),
    closed: answerTo(CLOSE, more)?.slice(...ANSWER.zxid) || undefined,
    own: znodeOf(own, GET_OWN),
    config: znodeOf(config, GET_CONFIG),
    mayReconfigure: answerTo(WHO_AM_I, more) === undefined
      ? undefined
      : mayReconfigure(answerTo(WHO_AM_I, more), answerTo(GET_ACL, more)),
  };
}

/** The request numbers that `zk_packets` and `zk_dialog` use. */
const GET_OWN = 1;
const GET_CONFIG = 2;
const CLOSE = "00000003";
const WHO_AM_I = "00000006";
const GET_ACL = "00000007";
const answerTo = (xid: string, packets: readonly string[]): string | undefined =>
  packets.find((packet) => packet.startsWith(xid));

/** The payloads in hexadecimal. An incomplete last packet is dropped. */
export function packetsOf(hex: string): readonly string[] {
  const packets: string[] = [];
  let offset = 0;
  while (offset + LENGTH_DIGITS <= hex.length) {
    const start = offset + LENGTH_DIGITS;
    const end = start + 2 * parseInt(hex.slice(offset, start), 16);
    if (end > hex.length) break;
    packets.push(hex.slice(start, end));
    offset = end;
  }
  return packets;
}

/** An answer has the xid, the zxid and an error code. On success, the data with its length and the stat follow. */
function znodeOf(packet: string, xid: number): Znode | "none" | "unreadable" {
  if (packet.length < HEADER_END || parseInt(packet.slice(...ANSWER.xid), 16) !== xid) return "unreadable";
  const error = parseInt(packet.slice(...ANSWER.error), 16);
  if (error === NO_NODE) return "none";
  if (error !== 0) return "unreadable";
  const length = parseInt(packet.slice(...ANSWER.dataLength), 16);
  const dataEnd = DATA_START + (length === NO_DATA ? 0 : 2 * length);
  const stat = packet.slice(dataEnd);
  if (stat.length < STAT_VERSION[1]) return "unreadable";
  const bytes = Uint8Array.fromHex(packet.slice(DATA_START, dataEnd));
  return { text: new TextDecoder().decode(bytes), version: parseInt(stat.slice(...STAT_VERSION), 16) };
}
