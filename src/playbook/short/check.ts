/**
 * The node check of a plugin in the short form: the questions to a node and to its peers, and what their answers prove.
 *
 * @module
 */
import type { HostNode, RecordedMember, ServiceView } from "../../model/facts/node.ts";
import { known, type Tri } from "../../model/facts/tri.ts";
import type { Asked, Asks, NodeReading, Service } from "../contract/plugin.ts";
import { quote, quoteScript } from "../dsl/render.ts";
import { answerOf, failureOf, lacking, type StatusAnswer } from "./answer.ts";
import { askAttributes, readAttributes } from "./attributes.ts";
import { onNode, socketOf } from "./endpoints.ts";
import { assignedClusterId, DISK_ID, isId, readDisk, recordsIds } from "./identity.ts";
import { scriptText } from "./scripts.ts";
import type { BaseOptions, ListedMember, OnNode, RaftFacts, RaftStatus, Spec } from "./spec.ts";
import { secondsFor } from "./timeouts.ts";

type On = OnNode<BaseOptions>;

/**
 * A learner counts as in sync if it is at most this far behind. The nodes are checked at slightly different moments, so a
 * learner of a busy cluster never shows exactly the leader's index.
 */
const IN_SYNC_ENTRIES = 1000n;
/** The exit code of `quorate_is_open` if nothing accepts the connection. */
const PORT_CLOSED = 1;

function askLine(
  spec: Spec,
  name: "status" | "quorumRead" | "writeProbe",
  on: On,
  answer: string = name,
): string {
  const seconds = secondsFor("status", spec, on.options);
  return `ask ${quote(answer)} 0 raft_exec ${seconds} / ${quoteScript(scriptText(name, spec[name]?.(on)))}`;
}

/** The read comes before the status, so the member list is at least as new as the majority's answer (S2). */
export function checkOf(spec: Spec, on: On): string {
  const lines = [`ask disk 0 ${DISK_ID} "$dir"`];
  if (recordsIds(spec)) lines.push('[ "$asked" = 0 ] || ask recorded-ids 0 raft_recorded_ids "$dir"');
  lines.push(askAttributes, 'if [ -n "$pid" ]; then');
  // The write probe runs in the background, beside the other two queries.
  if (spec.writeProbe) lines.push(`${askLine(spec, "writeProbe", on, "write-probe")} & raft_probe_pid=$!`);
  if (spec.quorumRead) lines.push(askLine(spec, "quorumRead", on, "quorum-read"));
  lines.push(askLine(spec, "status", on), '[ "$asked" = 0 ] || look_errors');
  if (spec.writeProbe) lines.push('wait "$raft_probe_pid"');
  lines.push("fi");
  return lines.join("\n");
}

function roleOf({ isLearner, isNonVoter }: Partial<ListedMember>): RecordedMember["role"] {
  if (isNonVoter) return "observer";
  return isLearner ? "learner" : "voter";
}

/**
 * Parses the member list. One unreadable entry makes the whole list unknown, because that member would otherwise seem to
 * have left.
 */
function membersOf(listed: RaftStatus["members"]): readonly RecordedMember[] | undefined {
  if (!Array.isArray(listed) || listed.length === 0) return undefined;
  const members = listed.flatMap((entry: ListedMember | undefined): readonly RecordedMember[] => {
    const { id, url, hasStarted } = entry ?? {};
    if (!isId(id) || typeof url !== "string" || url === "") return [];
    const role = roleOf(entry ?? {});
    return [{
      id,
      // An empty name marks a member that was registered, but has never started.
      name: hasStarted === false && role !== "observer" ? "" : id,
      role,
      peerUrls: [url],
      clientUrls: [],
    }];
  });
  return new Set(members.map(({ id }) => id)).size === listed.length ? members : undefined;
}

/**
 * The voters that this leader is in contact with, if they are a majority. A voter starts no election within the election timeout
 * of its last contact, so no other leader has changed the list.
 */
function majorityInContact({ memberId, leaderId, members = [] }: RaftStatus): readonly string[] | undefined {
  if (leaderId !== memberId) return undefined;
  const voters = members.filter((member) => roleOf(member) === "voter");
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

function viewOf(spec: Spec, answer: StatusAnswer, asks: Asks, on: On): ServiceView {
  if ("failure" in answer) return { ...NO_ANSWER, ...answer.failure };
  const { status } = answer;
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
  if (view.role === "learner" || view.role === "observer") return following;
  if (members === undefined) return { ...following, trouble: lacking("members") };
  return {
    ...following,
    ...storageProof(spec, asks["write-probe"], on),
    ...quorumProof(spec, status, asks["quorum-read"], on),
  };
}

/**
 * Whether the member stores writes. A failed probe never leads to a restart, because other members may be the cause, or an
 * operator may have locked the writes.
 */
function storageProof(spec: Spec, probe: Asked | undefined, on: On): Partial<ServiceView> {
  if (!spec.writeProbe) return { storageProof: "index" };
  if (probe?.code === 0) return { storageProof: "probe", durable: "yes" };
  return {
    storageProof: "probe",
    durable: "unknown",
    trouble: failureOf(spec, "writeProbe", probe, on).trouble,
  };
}

function quorumProof(spec: Spec, status: RaftStatus, read: Asked | undefined, on: On): Partial<ServiceView> {
  if (spec.quorumRead) {
    return read?.code === 0 ? { linearizable: "yes" } : failureOf(spec, "quorumRead", read, on);
  }
  const inQuorum = majorityInContact(status);
  if (inQuorum !== undefined) return { linearizable: "yes", inQuorum };
  if (status.leaderId !== status.memberId) return {};
  return status.members?.some(({ isInContact }) => isInContact !== undefined)
    ? { trouble: "it leads, but is not in contact with a majority" }
    : { trouble: "the plugin has no `quorumRead`, and its `parse` returned no `isInContact`" };
}

export function readNode(spec: Spec, asks: Asks, on: On): NodeReading {
  const answer = answerOf(spec, asks.status, on);
  const view = asks.status && viewOf(spec, answer, asks, on);
  const listed = view?.members && "status" in answer ? answer.status.members : [];
  const unmanaged = { dataPath: undefined, settings: undefined, installed: undefined, notices: [] };
  return {
    view,
    ...readDisk(asks, view?.identity),
    ...unmanaged,
    details: readAttributes(asks, listed ?? []),
  };
}

export function caughtUp(learner: ServiceView, leader: ServiceView): Tri {
  if (learner.index === undefined || leader.index === undefined) return "unknown";
  const behind = leader.index - learner.index;
  // A short log may have fewer than IN_SYNC_ENTRIES entries in all. So the learner also needs 90% of the log.
  const isClose = behind <= IN_SYNC_ENTRIES && behind * 10n <= leader.index;
  return known(learner.local === "yes" && learner.term === leader.term && isClose);
}

/**
 * Asks about members whose nodes cannot be reached (S4). The leader's report of a member decides. Without a report, a closed
 * port proves that the member is down, and an open port proves nothing.
 */
export function peerQuestions(
  spec: Spec,
  { options, nodes }: RaftFacts,
): Pick<Service, "askPeers" | "readPeers"> {
  const statusName = ({ name }: HostNode): string => `status.${name}`;
  const leadersList = (asks: Asks): readonly ListedMember[] =>
    nodes.flatMap((node) => {
      const answer = answerOf(spec, asks[statusName(node)], onNode(spec, node, options));
      if ("failure" in answer) return [];
      const { status } = answer;
      if (!membersOf(status.members) || !majorityInContact(status)) return [];
      return status.members?.filter(({ id }) => id !== status.memberId) ?? [];
    });
  return {
    askPeers: (members, from) =>
      [
        ...members.flatMap((member, index) => {
          const { address, port = options.port } = socketOf(member);
          return address === undefined
            ? []
            : [`ask peer.${index} 0 quorate_is_open ${quote(address)} ${port} &`];
        }),
        askLine(spec, "status", onNode(spec, from, options), statusName(from)),
        "wait",
      ].join("\n"),
    readPeers(asks, members) {
      const listed = leadersList(asks);
      return Object.fromEntries(members.map(({ id }, index): [string, Tri] => {
        const isInContact = listed.find((entry) => entry.id === id)?.isInContact;
        if (isInContact !== undefined) return [id, known(isInContact)];
        return [id, asks[`peer.${index}`]?.code === PORT_CLOSED ? "no" : "unknown"];
      }));
    },
  };
}
