/**
 * Finds the certificates of members, and their CAs, that have expired or expire within 30 days.
 *
 * @module
 */
import type { AdviceText } from "../advice/advice_text.ts";
import { advise } from "../advice/advise.ts";
import type { Expiry, NodeFacts } from "./node.ts";
import { memberOn, type Observation } from "./observation.ts";
import type { FailedTest } from "../problems/problem.ts";
import type { Refusal } from "../problems/refusal.ts";

type NodeExpiry = Expiry & { readonly node: string };

/** The certificates on the nodes that have a member, the first to expire first. Files on other hosts may be leftovers. */
export const expiriesIn = (seen: Observation): readonly NodeExpiry[] =>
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
 * The advice to renew expired certificates that Quorate does not issue. Undefined unless they explain the missing
 * quorum.
 *
 * @param surplus How many more members can run than the quorum needs.
 * @param missing The nodes whose members cannot run.
 */
export function toRenew(
  seen: Observation,
  surplus: number,
  missing: readonly string[] = [],
): FailedTest | undefined {
  const expired = expiriesIn(seen).filter(({ state, managed }) => state === "expired" && !managed);
  const nodes = sortedSet(expired.map(({ node }) => node));
  const ableToRun = nodes.filter((node) => !missing.includes(node));
  if (surplus < 0 || ableToRun.length <= surplus) return undefined;

  const paths = sortedSet(expired.map(({ path }) => path));
  return {
    nodes,
    certainty: "proven",
    evidence: `certificates have expired on ${nodes.join(", ")}`,
    unblock: advise(
      "first",
      {
        renew: `the certificates that have expired on ${nodes.join(", ")} (${paths.join(", ")})`,
        which: "prevent new connections",
      },
      { note: `\`quorate certs ${seen.service}\` lists all of them` },
    ),
    preconditions: nodes.map((node) => ({
      kind: "certificateValid",
      node,
      paths: sortedSet(expired.filter((expiry) => expiry.node === node).map(({ path }) => path)),
    })),
  };
}

const sortedSet = (texts: readonly string[]): readonly string[] => [...new Set(texts)].sort();

/**
 * The earliest expiry of a certificate, by node and by use, in milliseconds since 1970. Undefined for a service without
 * certificates.
 */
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

/**
 * Reports expiring certificates as one problem for the CAs and one for the members' certificates, so that each group
 * causes one alert before its expiry and one after.
 */
export function expiring(seen: Observation): readonly Refusal[] {
  const due = expiriesIn(seen).filter(({ state }) => state !== "valid");
  const byOwner = Map.groupBy(due, ({ use }): Owner => use === "ca" ? "ca" : "member");
  return [...byOwner].flatMap(([owner, expiries]) => expiryProblem(seen.service, owner, expiries) ?? []);
}

type Owner = "ca" | "member";

/** Describes the certificate that expires first, and names the nodes of the others. */
function expiryProblem(
  service: string,
  owner: Owner,
  [first, ...later]: readonly NodeExpiry[],
): Refusal | undefined {
  if (first === undefined) return undefined;
  const { node, path, untilMs, state, managed } = first;
  const expired = state === "expired";
  const subject = owner === "ca" ? `the CA in ${path}` : path;
  const date = new Date(untilMs).toUTCString();
  const others = sortedSet(later.map((expiry) => expiry.node)).filter((other) => other !== node);
  let evidence = `${subject} on ${node} ${expired ? "expired" : "expires"} on ${date}`;
  if (others.length > 0) {
    evidence += `; ${others.join(", ")} ${others.length === 1 ? "is" : "are"} affected too`;
  }
  return {
    rule: "node",
    evidence,
    unblock: advise(
      { note: `\`quorate certs ${service}\` lists all certificates` },
      advice(owner, managed, service),
    ),
    reason: { kind: "certificateExpires", of: owner, expired },
  };
}

function advice(owner: Owner, managed: boolean, service: string): AdviceText {
  if (!managed) {
    return advise(
      { renew: owner === "ca" ? "the CA" : "them" },
      "or",
      { set: "options.tls.issue", soThat: "Quorate can do it" },
    );
  }
  if (owner === "member") return advise({ note: "`quorate apply` renews them" });
  return advise(
    { set: "a new CA in options.tls.issue" },
    "and",
    { run: `quorate certs rotate ${service} trust` },
    { if: "the old CA has already expired", set: "the new CA" },
    "and",
    { run: "quorate apply" },
  );
}
