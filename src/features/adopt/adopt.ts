/**
 * Adopts an existing cluster in any state. It probes the hosts that the operator has named, finds the other members, and
 * generates the best config that the evidence supports. It changes nothing on any host.
 *
 * @module
 */
import { isContradiction, spoilsConfig } from "../../model/problems/contradiction.ts";
import { forCluster } from "../../playbook/checks/discovery.ts";
import type { Wishes } from "../../playbook/contract/adopt.ts";
import { chooseConfig, sortedByName } from "./choose_config.ts";
import { findMembers } from "./find_members.ts";
import { stop } from "./member_list.ts";
import { serviceName } from "./names.ts";
import { checkNotes, identityNotes } from "./notes.ts";
import { managerProbe, otherManagers } from "./other_managers.ts";
import { hostOf, isSame, type Search } from "./peers.ts";
import { needsRoot, notSeen, type Probed, type ProbedHost, probeHosts, type SshLogin } from "./probe.ts";
import { checkProvisionally } from "./provisional.ts";
import type { Adopting, Adoption, From, Refused } from "./types.ts";
import { otherServices, whichService } from "./which_service.ts";

export { onlyLatches } from "./first_apply.ts";
export type { Adopter, Adopting, Adoption, From, Refused } from "./types.ts";

export async function adopt(outside: Adopting, from: readonly From[], wishes: Wishes): Promise<Adoption> {
  const { login, hosts: probed } = await probeNamedHosts(outside, from);
  const sshProblems = probed.flatMap(notSeen);
  const unreached: Refused | undefined = sshProblems.length > 0
    ? { kind: "unreached", remarks: sshProblems }
    : undefined;
  const plugin = whichService(outside.plugins, probed);
  const managed = otherManagers(outside.plugins, probed);
  if ("kind" in plugin) return unreached ?? managed ?? { kind: "unkeepable", remarks: [plugin] };
  const search: Search = { fleet: outside.fleet, plugin, login, from, wishes };
  const named = probed.map((host) => hostOf(search, host))
    .filter((host, index, hosts) => !hosts.slice(0, index).some((earlier) => isSame(host, earlier)));
  const adoption = unreached ?? await adoptService(outside, search, named, probed);
  if (adoption.kind === "config") return adoption;
  if (adoption.kind === "unkeepable" && managed !== undefined) return managed;
  return {
    kind: adoption.kind,
    service: serviceName(plugin.name, wishes),
    remarks: forCluster(adoption.remarks),
    provisional: adoption.provisional ?? await checkProvisionally(outside, search, adoption.hosts ?? named),
  };
}

async function adoptService(
  outside: Adopting,
  search: Search,
  named: readonly ProbedHost[],
  probed: readonly Probed[],
): Promise<Adoption> {
  const members = await findMembers(outside, search, named);
  if ("kind" in members) return members;
  const config = await chooseConfig(outside, search, members);
  if ("kind" in config) return { ...config, hosts: sortedByName(members.hosts) };

  const { text, plan, unseen } = config;
  const contradictions = plan.assessment?.problems.filter(isContradiction) ?? [];
  if (contradictions.some((one) => spoilsConfig(plan.seen, one))) {
    return {
      kind: "unkeepable",
      remarks: contradictions.map((one) => ({ ...one, kind: "stop", nodes: one.reason.nodes })),
      provisional: { plan, nodeOf: new Map(), missed: [] },
    };
  }
  const split = await outside.otherQuorum?.(plan.seen);
  if (split !== undefined) {
    return { ...stop(split.evidence, split.unblock), hosts: sortedByName(members.hosts) };
  }
  const hasQuorum = plan.seen.state === "held";
  const doubts = [
    ...config.doubts,
    ...otherServices(outside.plugins, search.plugin, probed, search.wishes),
    // The notes about identity need a quorum, because without one no client could read the data to compare it.
    ...hasQuorum ? forCluster(identityNotes(plan)) : [],
  ];
  const notesOfCheck = checkNotes(plan, config.readiness);
  return {
    kind: "config",
    text,
    plan,
    unseen,
    doubts,
    checkNotes: notesOfCheck,
    areMembersGuessed: members.areMembersGuessed === true && !hasQuorum,
    ...members.unconfirmed !== undefined && { unconfirmed: members.unconfirmed },
    remarks: [...members.notes, ...config.pluginRemarks, ...doubts, ...config.notes, ...notesOfCheck],
  };
}

/** Probes the hosts that the operator has named, with sudo unless the login is root. */
async function probeNamedHosts(
  { fleet, plugins }: Adopting,
  from: readonly From[],
): Promise<{ readonly login: SshLogin; readonly hosts: readonly Probed[] }> {
  const probes = [...plugins.map(({ name, adopt }) => ({ name, probe: adopt.probe })), managerProbe];
  const user = from.find((place) => place.user !== undefined)?.user;
  const targets = from.map((place) => ({ name: place.text, place }));
  const login: SshLogin = { user, become: undefined };
  const hosts = await probeHosts(fleet, probes, login, targets);
  if (!hosts.some(needsRoot)) return { login, hosts };
  const sudo: SshLogin = { user, become: "sudo" };
  return { login: sudo, hosts: await probeHosts(fleet, probes, sudo, targets) };
}
