/**
 * The traits of ZooKeeper's rows, and the ways in which its classes read values.
 *
 * @module
 */
import type { SettingRow } from "quorate";

export type ZooKeeperTrait =
  /** `QuorumPeerConfig` parses this key itself, so a flag with its name has no effect. */
  | "onlyInFile"
  /** `options.settings` must not have it, because it follows from other options, or from the state of the ensemble. */
  | "derived"
  /** It is part of the list of servers or of the client port, which are compared through the members and the sockets. */
  | "listed"
  /** ZooKeeper exits at once unless the value is a whole number, in this unit. */
  | Unit
  /** Its last part is freely chosen, so no jar has its full name. */
  | "openEnded"
  /** Older releases ignore it, but it has to be in place before their upgrade. */
  | "beforeUpgrade"
  /** If the peers disagree, the highest of their values is safe for a joiner. */
  | "highest"
  /** A joiner without a value of its own gets the one with which all peers run. */
  | "inherited"
  /** A joiner gets it if all peers have the same value in zoo.cfg. */
  | "listener"
  /** A joiner gets its own address if all peers have one. */
  | "address";

export const UNITS = ["milliseconds", "ticks", "connections", "threads", "snapshots", "hours"] as const;
type Unit = typeof UNITS[number];

export type ZooKeeperRow = SettingRow<ZooKeeperTrait>;

/** Splits a list of names at its blanks. */
export const names = (text: string): readonly string[] => text.trim().split(/\s+/);

/** `Boolean.getBoolean`: any text other than `true` is false. */
export const javaBoolean = (text: string): string => String(text.toLowerCase() === "true");

/** A switch that only this exact word changes. */
export const exactly = (word: string) => (text: string): string => String(text === word);

/**
 * `Integer.getInteger` and `Long.getLong`: `0x` and `#` begin a hexadecimal number, and `0` an octal one. Any other text gives the
 * default. The keys that ZooKeeper parses itself are always decimal.
 */
export const decoded = (byDefault: string, bits: 32 | 64 = 32) => (text: string): string => {
  const [, sign, hexadecimal, octal, decimal] = /^([+-]?)(?:(?:0x|#)([\da-f]+)|0([0-7]*)|([1-9]\d*))$/i
    .exec(text) ?? [];
  if (sign === undefined) return byDefault;
  const digits = hexadecimal === undefined ? decimal ?? `0o0${octal}` : `0x${hexadecimal}`;
  const value = sign === "-" ? -BigInt(digits) : BigInt(digits);
  return BigInt.asIntN(bits, value) === value ? String(value) : byDefault;
};
