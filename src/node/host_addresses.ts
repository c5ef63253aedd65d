/**
 * Reads the IP addresses of a host from a node check (`look_addresses` in settings.sh).
 *
 * @module
 */
import { canonicalIp, isLoopbackAddress } from "../playbook/formats/ip_address.ts";
import type { NodeFacts } from "../model/facts/node.ts";
import { outputOf } from "../playbook/checks/answers.ts";
import type { Asks } from "../playbook/contract/plugin.ts";

export function readHostAddresses(asks: Asks): Pick<NodeFacts, "addresses"> {
  const listed = (name: string): readonly string[] => [
    ...new Set((outputOf(asks[name])?.match(/^\S+/gm) ?? []).flatMap((word) => canonicalIp(word) ?? [])),
  ];
  const all = listed("host-addresses").filter((ip) => !isLoopbackAddress(ip) && !ip.startsWith("fe80:"));
  if (all.length === 0) return {};
  const resolved = listed("own-name");
  const addresses = { all, named: resolved.filter((ip) => all.includes(ip)) };
  const loopback = resolved.filter(isLoopbackAddress);
  return { addresses: loopback.length > 0 ? { ...addresses, isNameLoopback: true, loopback } : addresses };
}
