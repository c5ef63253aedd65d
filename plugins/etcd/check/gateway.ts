/**
 * Checks a healthy member through etcd's HTTP gateway. The client port also takes JSON over plain HTTP/1, so one bash
 * process on the node replaces three runs of etcdctl.
 *
 * Over one connection, which keeps the order, it asks for the member's status, a write to the log, a linearizable
 * read, and the member list. After that read, the list is at least as new as a majority's was when the read began
 * (S2).
 *
 * A write that a follower has forwarded to a dead leader is never answered. So while the write is pending, the member's
 * status is polled, and all requests are sent again as soon as it has a new leader.
 *
 * The gateway can only prove health. Every answer must be complete, and come from the member whose ids are on the
 * node's disk. That member must have a leader, or be a learner. Otherwise the answers are discarded, and etcdctl
 * is used. TLS uses openssl, because curl takes three times as long to start.
 *
 * The requests go to `listen-client-http-urls` if the member has that setting, and name a host of its `host-whitelist`.
 *
 * @module
 */
import type { Asked, Asks, Notice, ServiceView } from "quorate";
import text from "./gateway.sh" with { type: "text" };

/** A program for bash: `URL IDS CLUSTER PORT`; credentials come as `ETCDCTL_…` variables. */
export const gatewayShell: string = text;

/** Converts the gateway's answers into the answers that etcdctl would have given. */
export function withGateway(asks: Asks): Asks {
  if (asks.gateway?.code !== 0) return asks;
  const [status = "", get, members, later] = asks.gateway.out.split("\n").filter((line) => line !== "");
  const answers: Record<string, Asked> = { port: answer(""), status: answer(`[{"Status":${status}}]`) };
  // A learner gives only its status.
  if (get !== undefined && members !== undefined) {
    answers.get = answer(get);
    answers.members = answer(members);
  }
  // The member's second status, from after the write.
  if (later !== undefined) answers.later = answer(later);
  return { ...asks, ...answers };
}
const answer = (out: string): Asked => ({ code: 0, out, err: "" });

/** Reports why a healthy member was queried with etcdctl. Nothing is wrong, but each check costs the node more. */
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
