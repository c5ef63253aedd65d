/**
 * Which servers to upgrade next, on the way to the version in the config.
 *
 * @module
 */
import {
  advise,
  afterFailedUpgrade,
  type Change,
  type HostNode,
  memberText,
  NEXT_RUN,
  type Observation,
  type Refusal,
  type Service,
  upgradesBy,
} from "quorate";
import type { ZooKeeperOptions } from "../options.ts";
import { detailsOf } from "../details.ts";

export const upgradesOf = (
  service: string,
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
): NonNullable<Service["upgrades"]> =>
  upgradesBy({
    called: "ZooKeeper",
    paths: [["3.8", "3.9"], ["3.9", "3.10"]],
    // A rollback is safe: 3.8.0 was tested on the disk of a 3.9.6 leader, and 3.9.6 on the disk of a 3.10.0
    // server.
    mayGiveUp: true,
    sources: options,
    ifSilent: advise({ add: ["srvr", "4lw.commands.whitelist"], in: "that server's zoo.cfg" }),
    ifFailed: (node) => afterFailedUpgrade(`/var/lib/quorate/${service}/failed`, node),
  }, nodes);

/**
 * Refuses to restart healthy servers while an interrupted upgrade has left an untested version installed on a node (S26). That
 * node's next start may fail. `endInterruptedUpgrade` lifts the refusal, by reinstalling the version that still runs there.
 */
export function unprovenForbids(change: Change, { members, nodes }: Observation): Refusal | undefined {
  if (!restartsHealthy(change)) return undefined;
  const member = members.find(({ node = "", version, health }) =>
    health === "healthy" && version !== undefined && detailsOf(nodes[node]).former !== undefined &&
    nodes[node]?.installed !== version
  );
  const node = member?.node;
  if (member === undefined || node === undefined) return undefined;
  const { version = "" } = member;
  const installed = nodes[node]?.installed ?? "no version";
  return {
    rule: "S26",
    evidence:
      `${memberText(member)} runs ZooKeeper ${version}, but an interrupted upgrade left ${installed} ` +
      "installed there: its next start may fail",
    unblock: advise({ install: `${version} again on ${node}, without a restart of ZooKeeper` }, NEXT_RUN),
    reason: { kind: "unsupported", what: "unproven", node, version: installed },
    preconditions: [{ kind: "installed", node, version }],
  };
}

function restartsHealthy(change: Change): boolean {
  if (change.case === "repairConfig") return !change.latchOnly;
  if (change.case === "replace") return !change.dead;
  return ["upgrade", "downgrade", "add", "remove"].includes(change.case);
}
