/**
 * S31: no change strands a client without a warning. A running client may follow the members, but it starts from a written list.
 * If no address of that list is a member any more, the client fails at its next start, which may be months later.
 *
 * @module
 */
import type { Change } from "../../model/change.ts";
import { listedMembers, type Stranding } from "../../model/clients.ts";
import { memberText } from "../../model/observation.ts";
import type { Refusal } from "../../model/refusal.ts";
import type { RuleInput } from "../rule.ts";
import { isDead } from "../s05_health.ts";
import { desiredEndpoints, hostsOfNode, isTooShort, needsAddress, voterAddresses } from "./lists.ts";
import { strandedText, updateAdvice } from "../../model/client_text.ts";

type Removal = Extract<Change, { readonly case: "remove" | "replace" }>;

const removesVoter = (change: Change): change is Removal =>
  (change.case === "remove" || change.case === "replace") && change.member.role === "voter";

/** The address of a dead member is of no use to a client, so its removal never waits for one. */
export const removesLiveVoter = (change: Change): change is Removal =>
  removesVoter(change) && !isDead(change.member);

/** The clients that the change leaves with one member or none. Undefined if there are none. */
export function strandedBy(
  input: Pick<RuleInput, "target" | "seen" | "memory" | "judge">,
  change: Change,
): Stranding | undefined {
  const { target, memory: { clients: record } } = input;
  if (record === undefined || !removesVoter(change)) return undefined;
  const leaving = memberText(change.member);
  // A node that stays in the config joins again.
  if (target.desired.some(({ name }) => name === leaving)) return undefined;

  const before = voterAddresses(input, record.addresses);
  const joining = change.case === "replace" ? [change.node] : [];
  const after = [
    ...before.filter(({ name }) => name !== leaving && name !== joining[0]?.name),
    ...joining.map((node) => ({ name: node.name, hosts: hostsOfNode(node, record.addresses) })),
  ];
  const stranded = record.clients
    .filter((client) => needsAddress(client) && listedMembers(client, before).members.includes(leaving))
    .map((client) => ({ name: client.name, ...listedMembers(client, after) }))
    .filter((listed) => isTooShort(listed, after.length));
  if (stranded.length === 0) return undefined;
  const endpoints = desiredEndpoints(input);
  return { stranded, ...endpoints !== undefined && { endpoints } };
}

/** The same for a recovery or a restore, after which only the desired nodes join. */
export function strandedByRecovery(
  input: Pick<RuleInput, "target" | "seen" | "memory" | "judge">,
): Stranding | undefined {
  const { target, memory: { clients: record } } = input;
  if (record === undefined) return undefined;
  const after = target.desired.map((node) =>
    record.voters.find(({ name }) => name === node.name) ??
      { name: node.name, hosts: hostsOfNode(node, record.addresses) }
  );
  const stranded = record.clients.filter(needsAddress).flatMap((client) => {
    const listed = listedMembers(client, after);
    const losesMember = listedMembers(client, record.voters).members.some((one) =>
      !listed.members.includes(one)
    );
    return losesMember && isTooShort(listed, after.length) ? { name: client.name, ...listed } : [];
  });
  if (stranded.length === 0) return undefined;
  const endpoints = desiredEndpoints(input);
  return { stranded, ...endpoints !== undefined && { endpoints } };
}

/** Only a list that was read can forbid a change: an assumed one may be wrong. */
export function removesLastAddress(input: RuleInput, change: Change): Refusal | undefined {
  if (!removesLiveVoter(change)) return undefined;
  const all = strandedBy(input, change);
  const stranded = all?.stranded.filter(({ origin, members }) => origin === "read" && members.length === 0) ??
    [];
  if (stranded.length === 0) return undefined;
  const node = memberText(change.member);
  return {
    rule: "S31",
    nodes: [],
    evidence: `without ${node}, ${strandedText(stranded)}, and would not find the cluster after a restart`,
    unblock: updateAdvice(input.target.service, { ...all, stranded }),
    reason: { kind: "lastAddress", node, clients: stranded.map(({ name }) => name) },
    preconditions: [{ kind: "changedByHand", what: "clientList" }],
  };
}
