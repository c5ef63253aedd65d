/**
 * Reads the permissions of a session's user from ZooKeeper's answers to `whoAmI` (since 3.7) and `getACL`.
 *
 * @module
 */
import type { Tri } from "quorate";

const WRITE = 2;

/**
 * May write `/zookeeper/config`, which is what a reconfiguration asks for: as a super user, or by the ACL of that znode. Both
 * answers are hexadecimal digits, without their length.
 */
export function mayReconfigure(whoAmI: string | undefined, acl: string | undefined): Tri {
  const who = listIn(whoAmI, idIn);
  const rules = listIn(acl, (from) => ({ perms: from.number(), ...idIn(from) }));
  if (who === undefined || rules === undefined) return "unknown";
  const isSuper = who.some((one) => one.scheme === "super");
  const isNamed = rules.some(({ perms, scheme, id }) =>
    (perms & WRITE) !== 0 &&
    (scheme === "world" || who.some((one) => one.scheme === scheme && one.id === id))
  );
  return isSuper || isNamed ? "yes" : "no";
}

/** Scheme and id, or scheme and name. */
const idIn = (from: Reader) => ({ scheme: from.text(), id: from.text() });

/** The entries of an answer's list; undefined where there is no whole answer, or an error. */
function listIn<T>(packet: string | undefined, entry: (from: Reader) => T): readonly T[] | undefined {
  // Behind xid and zxid there is the error code.
  if (packet === undefined || packet.slice(24, 32) !== "00000000") return undefined;
  const from = new Reader(packet.slice(32));
  try {
    return Array.from({ length: Math.min(from.number(), 1000) }, () => entry(from));
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

/** Reads jute, which ZooKeeper speaks, from hexadecimal digits. */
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
  number(): number {
    return parseInt(this.#take(4), 16) | 0;
  }
  text(): string {
    return new TextDecoder().decode(Uint8Array.fromHex(this.#take(this.number())));
  }
}
