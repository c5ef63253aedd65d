/**
 * Reads the permissions of a session's user from ZooKeeper's answers to `whoAmI` (since 3.7) and `getACL`.
 *
 * @module
 */
import type { Tri } from "quorate";

/** The bit for writing in the permissions of an ACL entry. */
const WRITE = 2;
/** An answer begins with a request number, a transaction id and an error code. Offsets count hexadecimal digits. */
const ERROR_OFFSET = 24;
const BODY_OFFSET = 32;
const NO_ERROR = "00000000";
/** Limits the work for a malformed answer. */
const MAX_ENTRIES = 1000;

/**
 * Whether the user may write `/zookeeper/config`, as a reconfiguration requires: as a super user, or by that
 * znode's ACL. Both answers are hexadecimal, without their length prefix.
 */
export function mayReconfigure(whoAmI: string | undefined, acl: string | undefined): Tri {
  const identities = listIn(whoAmI, idIn);
  const rules = listIn(acl, (reader) => ({ perms: reader.number(), ...idIn(reader) }));
  if (identities === undefined || rules === undefined) return "unknown";
  const isSuper = identities.some((identity) => identity.scheme === "super");
  const isNamed = rules.some(({ perms, scheme, id }) =>
    (perms & WRITE) !== 0 &&
    (scheme === "world" || identities.some((identity) => identity.scheme === scheme && identity.id === id))
  );
  return isSuper || isNamed ? "yes" : "no";
}

/** Reads an identity, such as the scheme `sasl` with the id `admin`. */
const idIn = (reader: Reader) => ({ scheme: reader.text(), id: reader.text() });

/** The entries of an answer's list, or undefined if the answer is incomplete or an error. */
function listIn<T>(packet: string | undefined, entry: (reader: Reader) => T): readonly T[] | undefined {
  if (packet === undefined || packet.slice(ERROR_OFFSET, BODY_OFFSET) !== NO_ERROR) return undefined;
  const reader = new Reader(packet.slice(BODY_OFFSET));
  try {
    return Array.from({ length: Math.min(reader.number(), MAX_ENTRIES) }, () => entry(reader));
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

/** Reads ZooKeeper's binary format (jute) from hexadecimal digits. */
class Reader {
  #at = 0;
  constructor(readonly hex: string) {}

  #take(bytes: number): string {
    const end = this.#at + 2 * bytes;
    if (bytes < 0 || end > this.hex.length) throw new RangeError("The answer ends too early");
    const taken = this.hex.slice(this.#at, end);
    this.#at = end;
    return taken;
  }
  /** A signed 32-bit integer. */
  number(): number {
    return parseInt(this.#take(4), 16) | 0;
  }
  text(): string {
    return new TextDecoder().decode(Uint8Array.fromHex(this.#take(this.number())));
  }
}
