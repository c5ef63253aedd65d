/**
 * Reads what a healthy server reports about the other members.
 *
 * @module
 */
import { type Asks, outputOf, type RecordedMember, type Tri } from "quorate";
import { readSession } from "./session.ts";

/**
 * Whether each server answers a healthy server (S4). "yes" needs a session with the server's own id, or one
 * at a server that follows it. "no" means that nothing answers or serves at its address. If the query failed on
 * the asking side, the result is unknown.
 */
export const readPeers = (asks: Asks, members: readonly RecordedMember[]): Readonly<Record<string, Tri>> =>
  Object.fromEntries(
    members.map((member): [string, Tri] => [member.id, peerOf(asks, member)]),
  );

function peerOf(asks: Asks, member: RecordedMember): Tri {
  const asked = asks[`peer.${member.id}`];
  const opensNoSession = readSession(outputOf(asked) ?? "") === undefined;
  if (opensNoSession && asks[`followed.${member.id}`]?.code === 0) return "yes";
  if (asked === undefined) return "unknown";
  if (asked.code === "timedOut") return "no";
  // A package's default server has the member's address.
  if (asked.out === "unused\n") return "no";
  if (asked.code !== 0) {
    return /Connection refused|No route to host|timed out|is unreachable/.test(asked.err) ? "no" : "unknown";
  }
  // The server closes a session at once while it finds no majority.
  if (asked.out === "") return "no";
  const session = readSession(asked.out);
  // Without /quorate, only the check of its own node can show whether its data is complete (`lacksHistory`).
  return session?.server === member.id && session.own !== "none" ? "yes" : "unknown";
}
