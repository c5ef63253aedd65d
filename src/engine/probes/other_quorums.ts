/**
 * Asks the hosts that the members' settings name, but the member list does not (S3). Each query goes from a member's
 * node to the service's port, so Quorate logs in to no host outside the config.
 *
 * The settings are Ceph's `mon_host`, etcd's `initial-cluster`, and Kafka's `controller.quorum.bootstrap.servers`. A
 * host that is silent or rejects the member's credentials does not count. etcd's password is sent only over verified
 * TLS.
 *
 * @module
 */
import { endpointIn } from "../../model/network/endpoint.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { type NamedQuorum, otherQuorumServes } from "../../rules/identity/s03_other_quorum.ts";
import type { ServiceRun } from "../outside.ts";

const TIMEOUT_MS = 20_000;

/** The refusal if a second quorum with this cluster's id serves. A host that gives no answer proves nothing. */
export async function findOtherQuorum(
  { service, target, outside }: ServiceRun,
  seen: Observation,
): Promise<Refusal | undefined> {
  if (seen.state !== "held") return undefined;
  const memberHosts = [
    ...seen.members.flatMap(({ peerUrls }) => peerUrls.flatMap((url) => endpointIn(url)?.host ?? [])),
    ...target.nodes.filter(({ name }) => memberOn(seen, name)).map(({ address }) => address),
  ];
  const queries = target.nodes
    .filter(({ name }) => memberOn(seen, name)?.health === "healthy" && seen.nodes[name]?.reached)
    .flatMap((node) => (service.namedMembers?.(node, seen) ?? []).map((named) => ({ node, named })))
    .filter(({ named }) => !memberHosts.includes(named.host));
  // Most members have the same settings, so each host is asked only once.
  const distinct = queries.filter(({ named }, index) =>
    queries.findIndex((other) => other.named.host === named.host) === index
  );
  const answers = await Promise.all(distinct.map(async ({ node, named }): Promise<readonly NamedQuorum[]> => {
    const asks = await outside.ask?.(service, node, named.question, TIMEOUT_MS);
    const quorum = asks && named.read(asks);
    return quorum ? [{ ...quorum, node: node.name, host: named.host, setting: named.setting }] : [];
  }));
  return otherQuorumServes(seen, answers.flat());
}
