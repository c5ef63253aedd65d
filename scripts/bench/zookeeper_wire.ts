/**
 * As much of ZooKeeper's client protocol as the benchmarks need. A Java client would take CPU time from what they measure.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { connect } from "node:net";

/** Sends bytes to ZooKeeper's client port, and returns all that comes back until the server hangs up. */
export async function talk(host: string, bytes: Uint8Array, timeoutMs: number): Promise<string> {
  const socket = connect({ host, port: 2181 });
  const late = setTimeout(() => socket.destroy(new Error("no answer")), timeoutMs);
  try {
    socket.write(bytes);
    return Buffer.concat(await Array.fromAsync<Uint8Array>(socket)).toString("latin1");
  } finally {
    clearTimeout(late);
  }
}

export const int = (value: number): Uint8Array => Uint8Array.of(value >> 24, value >> 16, value >> 8, value);
const sized = (...parts: readonly Uint8Array[]): Uint8Array =>
  Buffer.concat([int(parts.reduce((sum, part) => sum + part.length, 0)), ...parts]);
export const text = (value: string): Uint8Array => sized(Buffer.from(value));

const CREATE = 1;
export const EXISTS = 3;
export const GET_DATA = 4;
const MULTI = 14;
const CLOSE = -11;

/** Opens a session, which is a write, sends these requests, and closes the session. */
export function inSession(
  host: string,
  timeoutMs: number,
  ...requests: readonly Uint8Array[][]
): Promise<string> {
  const hello = sized(int(0), new Uint8Array(8), int(10_000), new Uint8Array(8), sized(new Uint8Array(16)));
  const packets = [...requests, [int(CLOSE)]].map((request, i) => sized(int(i + 1), ...request));
  return talk(host, Buffer.concat([hello, ...packets]), timeoutMs);
}

export function createRequest(path: string, value: Uint8Array): Uint8Array[] {
  const openToAll = [int(1), int(31), text("world"), text("anyone")];
  return [int(CREATE), text(path), sized(value), ...openToAll, int(0)];
}

/** Encodes one transaction. In it, the type of each request is followed by an end flag and an error code. */
export function multiRequest(requests: readonly Uint8Array[][]): Uint8Array[] {
  const parts = requests.map((request) => Buffer.concat(request.toSpliced(1, 0, Uint8Array.of(0), int(-1))));
  return [int(MULTI), ...parts, int(-1), Uint8Array.of(1), int(-1)];
}
