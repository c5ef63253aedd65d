/**
 * The questions of the short form to a node and to its peers, and what their answers prove.
 *
 * @module
 */
import type { HostNode, RecordedMember, ServiceView } from "../../model/node.ts";
import { known, type Tri } from "../../model/tri.ts";
import { lastErrorOf } from "../checks/answers.ts";
import type { Asked, Asks, NodeReading, Service } from "../contract/plugin.ts";
import { quote } from "../dsl/render.ts";
import { onNode, socketOf } from "./endpoints.ts";
import { assignedClusterId, DISK_ID, isId, readDisk, recordsIds } from "./identity.ts";
import { scriptText } from "./scripts.ts";
import type { BaseOptions, ListedMember, OnNode, RaftFacts, RaftStatus, Spec } from "./spec.ts";

type On = OnNode<BaseOptions>;

/** The nodes are checked at slightly different moments, so a learner of a busy cluster never shows the leader's index. */
const IN_SYNC_ENTRIES = 1000n;
/** The exit code of `timeout`. */
const TIMED_OUT = 124;

const askLine = (spec: Spec, name: "status" | "quorumRead", on: On, answer: string = name): string =>
  `ask ${quote(answer)} 0 raft_exec 3 / ${quote(scriptText(name, spec[name]?.(on)))}`;

/** The read comes before the status, so the member list is at least as new as the majority's answer (S2). */
export const checkOf = (spec: Spec, on: On): string =>
  [
    `ask disk 0 ${DISK_ID} "$dir"`,
    ...recordsIds(spec) ? ['[ "$asked" = 0 ] || ask recorded-ids 0 raft_recorded_ids "$dir"'] : [],
    'if [ -n "$pid" ]; then',
    ...spec.quorumRead ? [askLine(spec, "quorumRead", on, "quorum-read")] : [],
    askLine(spec, "status", on),
    '[ "$asked" = 0 ] || look_errors',
    "fi",
  ].join("\n");

function failureOf(name: string, asked: Asked | undefined): string {
  if (asked?.code === "timedOut" || asked?.code === TIMED_OUT) return `\`${name}\` of the plugin timed out`;
  return `\`${name}\` of the plugin failed: ${lastErrorOf(asked) ?? `exit code ${asked?.code ?? "unknown"}`}`;
}

/** The status, or why there is none. */
function statusOf(spec: Spec, asked: Asked | undefined, on: On): RaftStatus | string {
  if (asked?.code !== 0) return failureOf("status", asked);
  try {
    const status = spec.parse(asked.out, on);
    return isId(status.memberId) ? status : lacking("memberId");
  } catch (error) {
    return `\`parse\` of the plugin failed: ${error instanceof Error ? error.message : error}`;
  }
}

const lacking = (field: keyof RaftStatus): string => `\`parse\` of the plugin returned no valid \`${field}\``;

/** A list counts whole or not at all: an entry that cannot be read must not look like a member that has left. */
function membersOf(listed: RaftStatus["members"]): readonly RecordedMember[] | undefined {
  if (!Array.isArray(listed) || listed.length === 0) return undefined;
  const members = listed.flatMap((entry: ListedMember | undefined): readonly RecordedMember[] => {
    const { id, url, isLearner, hasStarted } = entry ?? {};
    if (!isId(id) || typeof url !== "string" || url === "") return [];
    const role = isLearner ? "learner" : "voter";
    return [{ id, name: hasStarted === false ? "" : id, role, peerUrls: [url], clientUrls: [] }];
  });
  return new Set(members.map(({ id }) => id)).size === listed.length ? members : undefined;
}

/**
 * The voters that this leader is in contact with, if they are a majority. A voter starts no election within the election timeout
 * of its last contact, so no other leader has changed the list.
 */
function majorityInContact({ memberId, leaderId, members = [] }: RaftStatus): readonly string[] | undefined {
  if (leaderId !== memberId) return undefined;
  const voters = members.filter(({ isLearner }) => !isLearner);
  const inContact = voters.filter(({ id, isInContact }) => id === memberId || isInContact === true);
  return inContact.length * 2 > voters.length ? inContact.flatMap(({ id }) => id ?? []) : undefined;
}

const wholeNumber = (value: unknown): bigint | undefined =>
  /^\d+$/.test(String(value)) ? BigInt(String(value)) : undefined;

// deno-fmt-ignore
const NO_ANSWER: ServiceView = {
  identity: undefined, linearizable: "unknown", local: "unknown", leaderless: "unknown", members: undefined,
  leaderId: undefined, role: undefined, term: undefined, index: undefined, version: undefined, alarms: [],
  pristine: "no", trouble: undefined,
};

function viewOf(spec: Spec, asks: Asks, on: On): ServiceView {
  const status = statusOf(spec, asks.status, on);
  if (typeof status === "string") return { ...NO_ANSWER, trouble: status };
  const { memberId = "", leaderId } = status;
  const clusterId = spec.hasClusterId === false ? assignedClusterId(asks) : status.clusterId;
  if (!isId(clusterId)) {
    return {
      ...NO_ANSWER,
      trouble: `${lacking("clusterId")}; a service without one needs \`hasClusterId: false\``,
    };
  }
  const members = membersOf(status.members);
  const view: ServiceView = {
    ...NO_ANSWER,
    identity: { clusterId, memberId },
    members,
    role: status.isLearner ? "learner" : members?.find(({ id }) => id === memberId)?.role,
    term: wholeNumber(status.term),
    index: wholeNumber(status.index),
    version: status.version,
  };
  if (leaderId === null) return { ...view, linearizable: "no", local: "no", leaderless: "yes" };
  if (!isId(leaderId)) return { ...view, trouble: `${lacking("leaderId")}; \`null\` means no leader` };
  const following: ServiceView = { ...view, leaderId, local: "yes", leaderless: "no" };
  if (view.role === "learner") return following;
  if (members === undefined) return { ...following, trouble: lacking("members") };
  return { ...following, ...quorumProof(spec, status, asks["quorum-read"]) };
}

function quorumProof(spec: Spec, status: RaftStatus, read: Asked | undefined): Partial<ServiceView> {
  if (spec.quorumRead) {
    return read?.code === 0 ? { linearizable: "yes" } : { trouble: failureOf("quorumRead", read) };
  }
  const inQuorum = majorityInContact(status);
  if (inQuorum !== undefined) return { linearizable: "yes", inQuorum };
  if (status.leaderId !== status.memberId) return {};
  return status.members?.some(({ isInContact }) => isInContact !== undefined)
    ? { trouble: "it leads, but is not in contact with a majority" }
    : { trouble: "the plugin has no `quorumRead`, and its `parse` returned no `isInContact`" };
}

export function readNode(spec: Spec, asks: Asks, on: On): NodeReading {
  const view = asks.status && viewOf(spec, asks, on);
  const unmanaged = { dataPath: undefined, settings: undefined, installed: undefined, notices: [] };
  return { view, ...readDisk(asks, view?.identity), ...unmanaged };
}

export function caughtUp(learner: ServiceView, leader: ServiceView): Tri {
  if (learner.index === undefined || leader.index === undefined) return "unknown";
  const behind = leader.index - learner.index;
  const isClose = behind <= IN_SYNC_ENTRIES && behind * 10n <= leader.index;
  return known(learner.local === "yes" && learner.term === leader.term && isClose);
}

/** S4: the leader's word on a member counts first. Otherwise a closed port proves that it is down, and an open one nothing. */
export function peerQuestions(
  spec: Spec,
  { options, nodes }: RaftFacts,
): Pick<Service, "askPeers" | "readPeers"> {
  const statusName = ({ name }: HostNode): string => `status.${name}`;
  const leadersList = (asks: Asks): readonly ListedMember[] =>
    nodes.flatMap((node) => {
      const status = statusOf(spec, asks[statusName(node)], onNode(spec, node, options));
      if (typeof status === "string" || !membersOf(status.members) || !majorityInContact(status)) return [];
      return status.members?.filter(({ id }) => id !== status.memberId) ?? [];
    });
  return {
    askPeers: (members, from) =>
      [
        ...members.flatMap((member, index) => {
          const { address, port = options.port } = socketOf(member);
          return address === undefined
            ? []
            : [`ask peer.${index} 0 raft_connects ${quote(address)} ${port} &`];
        }),
        askLine(spec, "status", onNode(spec, from, options), statusName(from)),
        "wait",
      ].join("\n"),
    readPeers(asks, members) {
      const listed = leadersList(asks);
      return Object.fromEntries(members.map(({ id }, index): [string, Tri] => {
        const isInContact = listed.find((entry) => entry.id === id)?.isInContact;
        if (isInContact !== undefined) return [id, known(isInContact)];
        return [id, asks[`peer.${index}`]?.code === 1 ? "no" : "unknown"];
      }));
    },
  };
}
