/**
 * Parses the server's answers in the session of the node check. In ZooKeeper's protocol (jute), each answer has a
 * length prefix. 64-bit values are kept as hexadecimal text or bigints, so that they stay exact.
 *
 * @module
 */
import type { Tri } from "quorate";
import { mayReconfigure } from "./acl.ts";

/** What one znode held. */
interface Znode {
  readonly text: string;
  /** The number of writes to its data, which `set -v` compares. */
  readonly version: number;
}

export interface ClientSession {
  /** The id of the server that opened it, in decimal, as `server.N` has it. */
  readonly server: string;
  /** The last transaction that this server had applied, as hexadecimal digits. */
  readonly zxid: string;
  /** The same after the session was closed; undefined if that answer did not come. */
  readonly closed: string | undefined;
  /** `/quorate`: the ensemble's name and the highest id that was ever given. */
  readonly own: Znode | "none" | "unreadable";
  /** `/zookeeper/config`: the members. */
  readonly config: Znode | "none" | "unreadable";
  /** Whether the session's user may change the members; undefined without a login. */
  readonly mayReconfigure: Tri | undefined;
}

const NO_NODE = 0xffffff9b; // -101

/** Reads hexadecimal digits; undefined unless a session was opened and both answers came. */
export function readSession(hex: string): ClientSession | undefined {
  if (!/^([0-9a-f]{2})+$/.test(hex)) return undefined;
  const [hello, own, config, ...more] = packetsOf(hex);
  if (hello === undefined || own === undefined || config === undefined) return undefined;
  // Protocol, timeout in milliseconds, session id. A server that rejects the session answers with zeros.
  const timeout = hello.slice(8, 16);
  const id = hello.slice(16, 32);
  if (id.length < 16 || /^0*$/.test(timeout) || /^0*$/.test(id)) return undefined;
  return {
    server: String(parseInt(id.slice(0, 2), 16)),
    zxid: config.slice(8, 24),
    closed: answerTo(CLOSE, more)?.slice(8, 24) || undefined,
    own: znodeOf(own, 1),
    config: znodeOf(config, 2),
    mayReconfigure: answerTo(WHO_AM_I, more) === undefined
      ? undefined
      : mayReconfigure(answerTo(WHO_AM_I, more), answerTo(GET_ACL, more)),
  };
}

/** How `zk_packets` and `zk_dialog` number these requests. */
const CLOSE = "00000003";
const WHO_AM_I = "00000006";
const GET_ACL = "00000007";
const answerTo = (xid: string, packets: readonly string[]): string | undefined =>
  packets.find((packet) => packet.startsWith(xid));

/** The payloads in hexadecimal, without an incomplete last one. */
export function packetsOf(hex: string): readonly string[] {
  const packets: string[] = [];
  for (let offset = 0; offset + 8 <= hex.length;) {
    const length = 2 * parseInt(hex.slice(offset, offset + 8), 16);
    if (offset + 8 + length > hex.length) break;
    packets.push(hex.slice(offset + 8, offset + 8 + length));
    offset += 8 + length;
  }
  return packets;
}

/** An answer has the xid, the zxid and an error code. On success, the data with its length and the stat follow. */
function znodeOf(packet: string, xid: number): Znode | "none" | "unreadable" {
  if (packet.length < 32 || parseInt(packet.slice(0, 8), 16) !== xid) return "unreadable";
  const error = parseInt(packet.slice(24, 32), 16);
  if (error === NO_NODE) return "none";
  if (error !== 0) return "unreadable";
  const length = parseInt(packet.slice(32, 40), 16);
  // A node without data has the length -1.
  const end = 40 + (length === 0xffffffff ? 0 : 2 * length);
  const stat = packet.slice(end);
  // Two transactions and two times of 64 bits, then the version.
  if (stat.length < 72) return "unreadable";
  const bytes = Uint8Array.fromHex(packet.slice(40, end));
  return { text: new TextDecoder().decode(bytes), version: parseInt(stat.slice(64, 72), 16) };
}
