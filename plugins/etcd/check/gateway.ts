/**
 * Checks a healthy member through etcd's HTTP gateway. The client port also takes JSON over plain HTTP/1, so one bash
 * process on the node replaces three runs of etcdctl.
 *
 * It asks for the member's own status, makes it write one log entry, then asks for a linearizable read, and only then for the member list, over one
 * connection, on which etcd answers one request after the other. What etcd lists is what this member knows; after its
 * linearizable read that is at least what a majority knew when the read began (S2).
 *
 * The short way only ever proves health: every answer has to be whole, and of the very member whose ids lie on the node's
 * disk, and that member has to have a leader, or to be a learner. In each other case nothing of it is used, and etcdctl is
 * asked instead. TLS is openssl's, because curl costs three times its start.
 *
 * @module
 */
import type { Asked, Asks, Notice, ServiceView } from "quorate";
import text from "./gateway.sh" with { type: "text" };

/** A program for bash: `URL IDS CLUSTER PORT`; credentials come as `ETCDCTL_…` variables. */
export const gatewayShell: string = text;

/** The answers of a check, as if etcdctl had given those of the gateway. */
export function withGateway(asks: Asks): Asks {
  if (asks.gateway?.code !== 0) return asks;
  const [status = "", get, members, later] = asks.gateway.out.split("\n").filter((line) => line !== "");
  return {
    ...asks,
    port: answer(""),
    status: answer(`[{"Status":${status}}]`),
    ...(get === undefined || members === undefined ? {} : { get: answer(get), members: answer(members) }),
    ...(later === undefined ? {} : { later: answer(later) }),
  };
}
const answer = (out: string): Asked => ({ code: 0, out, err: "" });

/** Why a healthy member had to be asked by etcdctl: nothing is wrong, but each look costs its node more. */
export function gatewayNotices({ gateway }: Asks, view: ServiceView | undefined): readonly Notice[] {
  if (gateway === undefined || gateway.code === 0 || view?.linearizable !== "yes") return [];
  const why = gateway.code === "timedOut" ? "no answer in time" : gateway.err.trim().split("\n").at(-1);
  return [{
    code: "tool",
    certainty: "proven",
    text: `Quorate uses etcdctl, because etcd does not answer over HTTP: ${why}`,
    minor: true,
  }];
}
