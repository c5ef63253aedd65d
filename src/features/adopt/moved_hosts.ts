/**
 * Finds members whose hosts have a new address. With the old address in the config, no command could start them.
 *
 * @module
 */
import { isIP } from "node:net";
import type { Observation } from "../../model/facts/observation.ts";
import type { SetupProblem } from "../../playbook/contract/adopt.ts";
import { quote } from "../../playbook/dsl/render.ts";
import { hasLostAddress } from "../diagnosis/lost_address.ts";
import type { Search } from "./peers.ts";
import { type ProbedHost, probeHosts } from "./probe.ts";

/**
 * Sets `newAddress` for each host that has lost its member's address, and has another one in the same network. An address in another
 * network does not count: an interface may only be down, and the member must not be exposed on a public one instead. `names` are
 * the nodes of these hosts.
 */
export function withNewAddresses(
  { fleet, login }: Search,
  hosts: readonly ProbedHost[],
  names: readonly string[],
  seen: Observation,
): Promise<readonly ProbedHost[]> {
  return Promise.all(hosts.map(async (host, index) => {
    const name = names[index] ?? "";
    const former = seen.nodes[name]?.staleAddress ?? "";
    if (isIP(former) === 0 || !hasLostAddress(seen, name)) return host;
    const probe = { name: "moved", probe: `ask route 5 ip -o route get ${quote(former)}` };
    const [probed] = await probeHosts(fleet, [probe], login, [host]);
    const route = probed?.answers.get(probe.name)?.route?.out ?? "";
    const newAddress = /\bsrc (\S+)/.exec(route)?.[1] ?? "";
    return isIP(newAddress) === 0 || newAddress === former || route.includes(" via ")
      ? host
      : { ...host, newAddress };
  }));
}

export const movedNote = (node: string, newAddress: string): SetupProblem => ({
  kind: "note",
  nodes: [node],
  certainty: "probable",
  evidence: `the host of ${node} has a new address, ${newAddress}, and the config uses that one`,
  unblock: "to keep it, run `quorate apply`. If no quorum forms there, that command shows how to recover. " +
    `To return to the former address, first correct nodes.${node} in the config`,
});
