/**
 * Writes the advice about hosts that the config lacks.
 *
 * @module
 */
import { oldHostText } from "../../model/history/old_cluster.ts";
import type { Actions } from "./candidate.ts";

export const listVotersText = ({ urls }: Actions["listVoters"]): string =>
  `add the host of ${urls.join(" and that of ")} under \`nodes:\`, so that Quorate can check it`;

export function listClusterText({ cluster: { hosts, otherConfig } }: Actions["listCluster"]): string {
  const edit = otherConfig === undefined
    ? `list only ${hosts.map(oldHostText).join(", ")} under \`nodes:\` and \`members:\``
    : `use the config ${otherConfig}`;
  return `${edit}. To move the cluster afterwards, see docs/failover.md`;
}

export function bringClusterBackText(
  service: string,
  { cluster: { clusterId, hosts }, mayForget }: Actions["bringClusterBack"],
): string {
  const names = hosts.map(oldHostText).join(", ");
  const bring = `if you can, bring ${names} back, and list ${
    hosts.length === 1 ? "it" : "them"
  } in the config`;
  return mayForget
    ? `${bring}. If that cluster was destroyed on purpose, run \`quorate forget ${service} --cluster-id ${clusterId}\``
    : `${bring}. Keep clients away from the replaced cluster`;
}
