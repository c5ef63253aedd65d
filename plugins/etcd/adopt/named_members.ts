/**
 * Asks the members in `initial-cluster` for their quorum. After `--force-new-cluster`, a member serves alone with the
 * cluster's id, while the other members may still have their quorum (S3).
 *
 * @module
 */
import {
  type Asks,
  type HostNode,
  type NamedMember,
  type Observation,
  outputOf,
  quote,
  type ServingQuorum,
} from "quorate";
import { askingShell } from "../check/check.ts";
import { idOf, listOf, objectOf, parseJson } from "../check/json.ts";
import { membersIn } from "../check/member_list.ts";
import { clientUrl, type EtcdOptions, hostIn, tlsFor } from "../options.ts";
import { INITIAL_CLUSTER } from "../settings/desired_settings.ts";
import { inEffect } from "../settings/effective.ts";

export const namedMembers =
  (options: EtcdOptions) => (node: HostNode, seen: Observation): readonly NamedMember[] => {
    const list = inEffect(seen.nodes[node.name]?.settings ?? {}, INITIAL_CLUSTER)?.value ?? "";
    const hosts = list.split(",").flatMap((entry) => hostIn(entry.slice(entry.indexOf("=") + 1)) || []);
    return hosts.map((host) => ({
      host,
      setting: "initial-cluster",
      question: questionTo(clientUrl({ ...node, address: host }, options), options),
      read: (asks) => quorumIn(asks, seen.clusterId ?? ""),
    }));
  };

function questionTo(url: string, options: EtcdOptions): string {
  const etcdctl = `etcd_ctl ${quote(url)} 3`;
  return [
    askingShell(options),
    // The address may belong to another machine by now, so it gets a password only if its certificate is verified.
    ...tlsFor(options, "clients") === undefined ? ["etcd_nobody=yes"] : [],
    `ask status 0 ${etcdctl} endpoint status -w json &`,
    `ask get 0 ${etcdctl} get quorate --keys-only -w json &`,
    `ask members 0 ${etcdctl} member list -w json &`,
    "wait\n",
  ].join("\n");
}

/** The linearizable read proves the quorum. */
function quorumIn(asks: Asks, clusterId: string): ServingQuorum | undefined {
  const status = objectOf(objectOf(listOf(parseJson(outputOf(asks.status) ?? ""))[0]).Status);
  const leaderId = idOf(status.leader);
  const members = membersIn(outputOf(asks.members) ?? "", clusterId);
  if (asks.get?.code !== 0 || leaderId === undefined || members === undefined) return undefined;
  return { clusterId, members, leaderId };
}
