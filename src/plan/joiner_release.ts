/**
 * Compares the release on a joining node with the cluster's. An older release may be unable to read what the members have
 * written, and would find that out only after the node was configured and started. This is a test on the node (`Need`)
 * instead of a safety rule, because the provision command or an operator's own step may still install the right release.
 *
 * @module
 */
import type { HostNode } from "../model/facts/node.ts";
import type { Observation } from "../model/facts/observation.ts";
import type { Need, Service } from "../playbook/contract/plugin.ts";
import { sh } from "../playbook/dsl/command.ts";
import {
  compareVersions,
  minorOf,
  parseVersion,
  versionsIn,
  versionText,
} from "../playbook/formats/version.ts";

/** A need that fails if the node has an older minor version than every healthy member, unless the plugin admits that version. */
export function releaseNeeds(service: Service, node: HostNode, seen: Observation): readonly Need[] {
  const installed = parseVersion(seen.nodes[node.name]?.installed);
  const running = seen.members.filter(({ health }) => health === "healthy")
    .map((member) => member.version ?? seen.nodes[member.node ?? ""]?.installed);
  const [oldest] = versionsIn(running).toSorted(compareVersions);
  if (installed === undefined || oldest === undefined || minorOf(installed) >= minorOf(oldest)) return [];
  // A plugin without this function leaves versions to its `forbids`.
  const admitted = service.admitsOlder?.(installed, seen) ?? "yes";
  if (admitted === "yes") return [];
  const versions = `it has version ${versionText(installed)}, and the members have ${versionText(oldest)}`;
  const evidence = admitted === "no"
    ? `${versions}. The older version cannot read their data`
    : `${versions}. Quorate cannot tell whether the older version can read their data`;
  return [{
    id: "cluster-version",
    // If the plugin cannot tell whether the version works, a member may still be repaired on its own node.
    neededFor: admitted === "no" ? ["replace", "repair"] : ["replace"],
    test: sh`quorate_refuse ${evidence} ${`install version ${versionText(oldest)} on ${node.name}`}`,
  }];
}
