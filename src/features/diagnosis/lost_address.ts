/**
 * Tells an address that a host has lost from a wrong setting.
 *
 * @module
 */
import type { Observation } from "../../model/facts/observation.ts";

/** If several members are configured with the same missing address, it was not the address of each host. */
export function hasLostAddress({ nodes }: Observation, node: string): boolean {
  const address = nodes[node]?.staleAddress;
  if (address === undefined) return false;
  return Object.values(nodes).filter(({ staleAddress }) => staleAddress === address).length === 1;
}
