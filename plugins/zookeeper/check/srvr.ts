/**
 * Reads a server's answers to the four-letter words `srvr` and `conf`.
 *
 * @module
 */
import { type Asked, type Asks, outputOf } from "quorate";

const MODE = /^Mode: (leader|follower|observer)$/m;
export const modeOf = (asked: Asked | undefined): string | undefined => MODE.exec(outputOf(asked) ?? "")?.[1];
export const versionOf = (asked: Asked | undefined): string | undefined =>
  /^Zookeeper version: (\d+\.\d+\.\d+)/m.exec(outputOf(asked) ?? "")?.[1];
export const zxidOf = (asked: Asked | undefined): bigint | undefined => {
  const hex = /^Zxid: (0x[0-9a-f]{1,16})$/m.exec(outputOf(asked) ?? "")?.[1];
  return hex === undefined ? undefined : BigInt(hex);
};
/** The server answers that it finds no majority. With `readonlymode.enabled`, it then still serves read-only clients. */
export const isNotServing = (asked: Asked | undefined): boolean =>
  /is not currently serving requests|^Mode: read-only$/m.test(outputOf(asked) ?? "");

/** Whether the server stopped serving between the session and the `conf` query. */
export const hasStoppedServing = ({ conf }: Asks): boolean =>
  conf !== undefined && (outputOf(conf) === undefined || isNotServing(conf));
