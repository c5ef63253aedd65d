/**
 * Finds the name and the address of a host that is to be a spare of an adopted cluster. It changes nothing there.
 *
 * @module
 */
import { isIP } from "node:net";
import type { Config } from "../../config/config.ts";
import { quote } from "../../playbook/dsl/render.ts";
import type { Adopting, From } from "./types.ts";
import { namesFor, shortName } from "./names.ts";
import { probeHosts } from "./probe.ts";

/** An entry under `nodes:`. */
export interface Spare {
  readonly name: string;
  readonly host: string;
  readonly address?: string;
  readonly ssh?: { readonly user?: string; readonly port?: number };
}

/**
 * A host as the operator has named it. `address` is its address on the service's network, if the operator has given
 * one.
 */
interface Named extends From {
  readonly address: string | undefined;
}

/**
 * The `nodes:` entries for these spare hosts, or why one of them cannot be used. `config` supplies the existing
 * members.
 */
export async function checkSpares(
  fleet: Adopting["fleet"],
  { ssh, nodes }: Config,
  hosts: readonly Named[],
): Promise<readonly Spare[] | string> {
  const member = nodes[0]?.address ?? "";
  const usesIps = isIP(member) !== 0;
  // The source address of the route to a member is the spare's address on the service's network.
  const probe = { name: "spare", probe: usesIps ? `ask route 5 ip -o route get ${quote(member)}` : "" };
  const login = { user: ssh.user, become: ssh.become };
  const probed = await probeHosts(fleet, [probe], login, hosts.map((place) => ({ name: place.text, place })));
  const answers = probed.map((one) => one.answers.get(probe.name));
  const names = namesFor([
    ...nodes.map(({ name }) => [name]),
    ...hosts.map(({ host }, at) => [shortName(answers[at]?.hostname?.out), host]),
  ]).slice(nodes.length);
  const spares: Spare[] = [];
  for (const [at, { text, host, user, port, address: given }] of hosts.entries()) {
    const trouble = probed[at]?.trouble;
    if (trouble !== undefined) return `${text} cannot be checked: ${trouble.detail}; ${trouble.unblock}`;
    const routed = /\bsrc (\S+)/.exec(answers[at]?.route?.out ?? "")?.[1];
    const address = given ?? routed ?? (usesIps && isIP(host) === 0 ? undefined : host);
    if (address === undefined) {
      return `\`ip route get ${member}\` on ${text} does not show its address on the members' network; write ${text}=ADDRESS`;
    }
    const same = nodes.find((node) => node.address === address);
    if (same !== undefined) return `${text} is the member ${same.name}; a spare must be another host`;
    const own = { ...user !== undefined && user !== ssh.user && { user }, ...port !== undefined && { port } };
    spares.push({
      name: names[at] ?? host,
      host,
      ...address !== host && { address },
      ...Object.keys(own).length > 0 && { ssh: own },
    });
  }
  return spares;
}
