/**
 * Finds the certificates of members, and their CAs, that have expired or expire within 30 days.
 *
 * @module
 */
import type { Expiry, NodeFacts } from "./node.ts";
import { memberOn, type Observation } from "./observation.ts";
import type { Precondition } from "./precondition.ts";
import type { Refusal } from "./refusal.ts";

/** The certificates on the nodes that have a member, the first to expire first. Files on other hosts may be leftovers. */
export const expiriesIn = (seen: Observation): readonly (Expiry & { readonly node: string })[] =>
  Object.values(seen.nodes)
    .filter(({ node, data }) =>
      memberOn(seen, node) !== undefined || (seen.state !== "held" && data.state === "present")
    )
    .flatMap(({ node, notices }) =>
      notices.flatMap(({ expiry }) => expiry === undefined ? [] : { ...expiry, node })
    )
    .toSorted((a, b) => a.untilMs - b.untilMs);

/** A certificate on this node has expired. */
export const hasExpired = (facts: NodeFacts | undefined): boolean =>
  facts?.notices.some(({ expiry }) => expiry?.state === "expired") === true;

/** The expired certificates on this node that its member needs, and that Quorate does not issue. */
export const expiredOn = ({ notices }: NodeFacts): readonly string[] => [
  ...new Set(
    notices.flatMap(({ expiry }) =>
      expiry?.state === "expired" && !expiry.managed && expiry.use !== "client" ? expiry.path : []
    ),
  ),
];

/**
 * The advice if expired certificates, which Quorate does not issue, explain why members that can run have no quorum. `surplus`: how
 * many of these members the quorum does not need. `missing`: the members that cannot run.
 */
export function toRenew(
  seen: Observation,
  surplus: number,
  missing: readonly string[] = [],
): { readonly text: string; readonly preconditions: readonly Precondition[] } | undefined {
  const expired = expiriesIn(seen).filter(({ state, managed }) => state === "expired" && !managed);
  const all = (key: "node" | "path", of = expired) => [...new Set(of.map((one) => one[key]))].sort();
  if (surplus < 0 || all("node").filter((node) => !missing.includes(node)).length <= surplus) {
    return undefined;
  }
  return {
    text: `first renew the certificates that have expired on ${all("node").join(", ")} (${
      all("path").join(", ")
    }), because they prevent new connections; \`quorate certs ${seen.service}\` lists all of them`,
    preconditions: all("node").map((node) => ({
      kind: "certificateValid",
      node,
      paths: all("path", expired.filter((one) => one.node === node)),
    })),
  };
}

/** By node and use: the first expiry, in milliseconds since 1970. Undefined for a service without certificates. */
export function expiryTimes(
  seen: Observation,
): Readonly<Record<string, Readonly<Record<string, number>>>> | undefined {
  const all = expiriesIn(seen).toReversed();
  if (all.length === 0) return undefined;
  return Object.fromEntries(
    [...Map.groupBy(all, ({ node }) => node)].map(([node, own]) => [
      node,
      Object.fromEntries(own.map(({ use, untilMs }) => [use, untilMs])),
    ]),
  );
}

/** One problem for the CAs and one for the members' certificates, so that each is alerted once before and once after its expiry. */
export function expiring(seen: Observation): readonly Refusal[] {
  const due = expiriesIn(seen).filter(({ state }) => state !== "valid");
  return [...Map.groupBy(due, ({ use }) => use === "ca" ? "ca" as const : "member" as const)].flatMap((
    [of, all],
  ) =>
    all.slice(0, 1).map(({ node, path, untilMs, state, managed }): Refusal => {
      const others = [...new Set(all.map((one) => one.node))].filter((one) => one !== node).sort();
      return {
        rule: "node",
        evidence: `${of === "ca" ? "the CA in " : ""}${path} on ${node} ${
          state === "expired" ? "expired" : "expires"
        } on ${new Date(untilMs).toUTCString()}${
          others.length === 0
            ? ""
            : `; ${others.join(", ")} ${others.length === 1 ? "is" : "are"} affected too`
        }`,
        unblock: `\`quorate certs ${seen.service}\` lists all certificates. ${
          advice(of, managed, seen.service)
        }`,
        reason: { kind: "certificateExpires", of, expired: state === "expired" },
      };
    })
  );
}

const advice = (of: "ca" | "member", managed: boolean, service: string): string =>
  !managed
    ? `${of === "ca" ? "Replace the CA" : "Renew them"}, or set options.tls.issue so that Quorate can do it`
    : of === "ca"
    ? `Set a new CA in options.tls.issue, and run \`quorate certs rotate ${service} trust\`. If the old CA has already expired, set the new CA and run \`quorate apply\``
    : "`quorate apply` renews them";
