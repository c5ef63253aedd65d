/**
 * S31: no change leaves a client without a working address unless the operator is warned. A client starts with a fixed
 * list of addresses, and its process keeps that list unless it discovers new members. If no listed address belongs to a
 * member any more, the client fails at once, or at its next start.
 *
 * @module
 */
import type { Change } from "../../model/runs/change.ts";
import {
  type Client,
  type ClientRecord,
  listedAtNextStart,
  listedByProcess,
  type ListedMembers,
  listedMembers,
  RECONNECT_MS,
  type Stranding,
  type VoterAddress,
} from "../../model/network/clients.ts";
import { memberText, voters } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { canonicalHost } from "../../node/client_lists.ts";
import type { RuleInput } from "../rule.ts";
import { isDead } from "../quorum/s05_health.ts";
import { addressOf, desiredAddress, desiredEndpoints, isTooShort, needsAddress } from "./lists.ts";
import { strandedText, updateAdvice } from "../../model/network/client_text.ts";

type Removal = Extract<Change, { readonly case: "remove" | "replace" }>;

const removesVoter = (change: Change): change is Removal =>
  (change.case === "remove" || change.case === "replace") && change.member.role === "voter";

/**
 * Whether the change removes a voter that is not dead. A dead member's address is useless to clients, so its removal
 * never waits for them.
 */
export const removesLiveVoter = (change: Change): change is Removal =>
  removesVoter(change) && !isDead(change.member);

type State = Pick<RuleInput, "target" | "seen" | "memory" | "judge">;

/**
 * How a change affects the voters: those that are `leaving`, those of them that are `returning` later, and all voters
 * `after` the change.
 */
interface Transition {
  readonly leaving: readonly VoterAddress[];
  readonly returning: readonly VoterAddress[];
  readonly after: readonly VoterAddress[];
}

interface Affected {
  readonly client: Client;
  readonly listed: ListedMembers;
}

function transitionOf(state: State, { addresses }: ClientRecord, change: Removal): Transition {
  const leaving = addressOf(change.member, state, addresses);
  const staying = voters(state.seen).filter(({ id }) => id !== change.member.id)
    .map((member) => addressOf(member, state, addresses));
  // A node that stays in the config joins again, perhaps at another address or under another name.
  const returning = state.target.desired
    .filter(({ name, address }) =>
      name === change.member.node || leaving.hosts.includes(canonicalHost(address))
    )
    .map((node) => desiredAddress(node, { voters: [leaving], addresses }));
  const joining = change.case === "replace"
    ? [desiredAddress(change.node, { voters: staying, addresses })]
    : [];
  const after = new Map([...joining, ...returning, ...staying].map((voter) => [voter.name, voter]));
  return { leaving: [leaving], returning, after: [...after.values()] };
}

/**
 * The clients that the change leaves with too few members. Each comes with its shortest address list that loses a
 * member.
 */
function affectedBy(
  { clients }: ClientRecord,
  { leaving, returning, after }: Transition,
): readonly Affected[] {
  return clients.filter(needsAddress).flatMap((client) => {
    const isAssumptionReplaced = client.list.origin === "assumed" && listedMembers(client, after).isRunning;
    const lists = isAssumptionReplaced ? [listedByProcess] : [listedAtNextStart, listedByProcess];
    const [listed] = lists.flatMap((listedIn) => {
      const countAmong = (members: readonly VoterAddress[]) => listedIn(client, members)?.members.length ?? 0;
      const losesMember = countAmong(leaving) > countAmong(returning);
      return losesMember ? listedIn(client, after) ?? [] : [];
    }).sort((one, other) => one.members.length - other.members.length);
    return listed !== undefined && isTooShort(listed, after.length) ? { client, listed } : [];
  });
}

function strandingOf(state: State, affected: readonly Affected[]): Stranding | undefined {
  if (affected.length === 0) return undefined;
  const stranded = affected.map(({ client, listed }) => ({ name: client.name, ...listed }));
  const endpoints = desiredEndpoints(state);
  return { stranded, ...endpoints !== undefined && { endpoints } };
}

/** The clients whose address lists would name at most one member after the change. Undefined if there are none. */
export function strandedBy(state: State, change: Change): Stranding | undefined {
  const record = state.memory.clients;
  if (record === undefined || !removesVoter(change)) return undefined;
  return strandingOf(state, affectedBy(record, transitionOf(state, record, change)));
}

/** Like `strandedBy`, for a recovery or a restore, after which only the desired nodes join. */
export function strandedByRecovery(state: State): Stranding | undefined {
  const record = state.memory.clients;
  if (record === undefined) return undefined;
  const after = state.target.desired.map((node) => desiredAddress(node, record));
  return strandingOf(state, affectedBy(record, { leaving: record.voters, returning: after, after }));
}

/**
 * Whether this client blocks the removal, because it would have no address left. If its list was not read from a unit
 * or a file, only a regular client counts, and only while nothing contradicts its assumed list.
 */
function blocksRemoval({ client, listed }: Affected, wallMs: number): boolean {
  if (listed.members.length > 0) return false;
  if (client.list.origin === "read" || (listed.isRunning && client.unit !== undefined)) return true;
  const isPresent = client.connectedTo.length > 0 || wallMs - client.sinceMs < RECONNECT_MS;
  // A client that connects to localhost, such as kubeadm's API server, is retired together with the member on its host.
  if (!client.isRegular || !isPresent || client.list.isLocal) return false;
  return listed.isRunning === true || !client.knowsNewerMember;
}

export function removesLastAddress(input: RuleInput, change: Change): Refusal | undefined {
  const record = input.memory.clients;
  if (record === undefined || !removesLiveVoter(change)) return undefined;
  const transition = transitionOf(input, record, change);
  const dead = voters(input.seen).filter(isDead).map(memberText);
  const affected = affectedBy(record, {
    ...transition,
    after: transition.after.filter(({ name }) => !dead.includes(name)),
  });
  const stranding = strandingOf(input, affected.filter((one) => blocksRemoval(one, input.wallMs)));
  if (stranding === undefined) return undefined;
  const { stranded } = stranding;
  const node = memberText(change.member);
  const andDead = dead.length === 0 ? "" : ` and the dead ${dead.join(", ")}`;
  const isProven = stranded.every(({ origin }) => origin === "read");
  const would = isProven ? "would" : "might";
  return {
    rule: "S31",
    nodes: [],
    evidence: `without ${node}${andDead}, ${strandedText(stranded)}, and ${would} not find the cluster`,
    certainty: isProven ? "proven" : "probable",
    unblock: updateAdvice(input.target.service, stranding),
    reason: { kind: "lastAddress", node, clients: stranded.map(({ name }) => name) },
    preconditions: [{ kind: "changedByHand", what: "clientList" }],
  };
}
