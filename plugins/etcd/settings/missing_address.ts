/**
 * S12: a member is not moved to an address that its host lacks, as after a typing error in the config. It could not start there.
 *
 * @module
 */
import { advise, canonicalIp, type Change, isLoopbackAddress, type Observation, type Refusal } from "quorate";
import { hostIn } from "../options.ts";

export function movesToMissingAddress(
  change: Change,
  { nodes }: Pick<Observation, "nodes">,
): Refusal | undefined {
  if (change.case !== "repairConfig" || change.peerUrl === undefined) return undefined;
  const { name: node, address } = change.node;
  const own = nodes[node]?.addresses?.all;
  if (own === undefined) return undefined;
  const isMissing = (host: string | undefined): boolean => {
    const ip = canonicalIp(host ?? "");
    return ip !== undefined && !isLoopbackAddress(ip) && !own.includes(ip);
  };
  // Behind NAT, the host has neither the old address nor the new address.
  if (!isMissing(address) || change.member.peerUrls.map(hostIn).every(isMissing)) return undefined;
  return {
    rule: "S12",
    evidence: `the config gives ${node} the address ${address}, but its host has only ${own.join(", ")}`,
    unblock: advise(
      { correct: `the address of ${node} under \`nodes:\`` },
      "or",
      { add: [address, "that host"] },
    ),
    reason: { kind: "unsupported", what: "address", node },
    preconditions: [{ kind: "hasAddress", node, address }],
  };
}
