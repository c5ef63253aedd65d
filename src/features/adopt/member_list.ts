/**
 * Reads the member list of a cluster that has no config yet. It uses the ordinary node check, with the options that the
 * cluster's processes were started with.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise, adviseAll } from "../../model/advice/advise.ts";
import { causesIn } from "../../model/problems/causes.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import { type Member, memberOn, type Observation } from "../../model/facts/observation.ts";
import type { Discovery } from "../../playbook/contract/adopt.ts";
import { hasTrustedList, toEqualLists } from "../../model/quorum/member_lists.ts";
import { eachServesAlone, separateClusters } from "./separate_clusters.ts";
import type { Adopter, Adopting, Refused } from "./types.ts";

/** How often the check is tried. On a busy host, a service may not answer within the check's timeout. */
const CHECKS = 3;

/**
 * How often the check is tried while a container image's tools are being unpacked. Each check waits two seconds for
 * them.
 */
const CHECKS_WHILE_UNPACKING = 60;

/** No checked member serves reads. That does not show whether the other members hold the quorum. */
interface MemberOut {
  readonly kind: "memberOut";
  readonly seen: Observation;
}

/**
 * Checks the cluster with a config. It repeats the check if a working member has not answered in time, or if the member
 * lists differ.
 */
export async function planWithRetries(
  plan: Adopting["plan"],
  adopt: Discovery,
  text: string,
): ReturnType<Adopting["plan"]> {
  let before: string | undefined;
  for (let checks = 1;; checks++) {
    const planned = await onceUnpacked(plan, text);
    if ("kind" in planned) return planned;
    if (eachServesAlone(planned.seen)) {
      return { kind: "unkeepable", remarks: [separateClusters(Object.keys(planned.seen.nodes))] };
    }
    // A second cluster that shares no member with this one only means a wrong `--from`, which adopt.ts reports.
    const split = planned.seen.conflicts.find(({ reason }) =>
      reason?.kind === "twoLeaders" && reason.nodes.some((node) => memberOn(planned.seen, node))
    );
    if (split !== undefined) {
      return stop(split.evidence, adviseAll([split.unblock, adopt.rejoin ?? REJOIN], ". "));
    }
    const lists = differentLists(planned.seen);
    if (checks === CHECKS) {
      return lists !== undefined && lists === before
        ? lastingDifference(lists, planned.seen, adopt)
        : planned;
    }
    if (lists === undefined && !isLate(planned.seen)) return planned;
    before = lists;
  }
}

async function onceUnpacked(plan: Adopting["plan"], text: string): ReturnType<Adopting["plan"]> {
  for (let checks = 1;; checks++) {
    const planned = await plan(text);
    const isUnpacking = !("kind" in planned) && Object.values(planned.seen.nodes).some((n) => n.toolsPending);
    if (!isUnpacking || checks === CHECKS_WHILE_UNPACKING) return planned;
  }
}

const isLate = ({ state, nodes }: Observation): boolean =>
  state !== "held" &&
  Object.values(nodes).some(({ view }) => view?.local === "yes" && view.linearizable === "unknown");

/** Each node with its member list, if the lists differ. */
function differentLists({ conflicts, nodes }: Observation): string | undefined {
  if (!conflicts.some(({ reason }) => reason?.kind === "listsDiffer")) return undefined;
  return Object.values(nodes).flatMap(({ node, view }) =>
    view?.members === undefined
      ? []
      : `${node} has ${view.members.map((m) => `${m.id}=${m.peerUrls.join("|")}`).sort().join(", ")}`
  ).join("; ");
}

function lastingDifference(lists: string, { nodes }: Observation, { rejoin }: Discovery): Refused {
  const { advice, strangers } = toEqualLists(
    Object.values(nodes).flatMap(({ node, view }) =>
      view !== undefined && hasTrustedList(view) ? [[node, view]] : []
    ),
    nodes,
  );
  return stop(
    `the members have different member lists, and the lists did not change between checks: ${lists}`,
    strangers.length === 0 ? advice : adviseAll([advice, rejoin ?? REJOIN], ". "),
  );
}

const REJOIN = advise(
  ".",
  { once: "that is done", again: "init" },
  ":",
  { note: "its plan shows how such a node joins with empty data" },
);

/** The member list of the members that hold the quorum, or why it cannot be read. */
export async function readRecord(
  { plan }: Pick<Adopting, "plan">,
  { adopt }: Adopter,
  texts: readonly string[],
): Promise<readonly Member[] | MemberOut | Refused> {
  let seen: Observation | undefined;
  for (const text of texts) {
    const planned = await planWithRetries(plan, adopt, text);
    if ("kind" in planned) return planned;
    if (planned.seen.state === "held" && planned.seen.members.length > 0) return planned.seen.members;
    if (seen === undefined || answersIn(planned.seen) >= answersIn(seen)) ({ seen } = planned);
  }
  if (seen === undefined) throw new RangeError("Cannot read the member list without a config");
  const nodes = Object.values(seen.nodes);
  const [first] = nodes;
  if (first !== undefined && nodes.every((n) => n.view?.pristine === "yes" || n.data.state === "pristine")) {
    return stop(
      `${first.node} runs only the package's default setup: one member on localhost that has never been ` +
        "written to",
      advise({ note: "Quorate has nothing to take over: `quorate init` writes a config for a new cluster" }),
    );
  }
  const isUnread = isLockedOut(seen) || (adopt.needsAnswer && leavesMembersUnknown(nodes));
  return isUnread ? unreadList(seen, adopt) : { kind: "memberOut", seen };
}

/**
 * Whether a member has a leader, but rejects Quorate's queries. That is not an outage, and a config without the right
 * credentials would be useless.
 */
function isLockedOut(seen: Observation): boolean {
  const nodes = Object.values(seen.nodes);
  const hasLeader = (facts: NodeFacts): boolean =>
    facts.view?.local === "yes" && facts.view.pristine !== "yes" && !hasSilentLeader(facts);
  const hasOtherExplanation = nodes.some(isOut) || onlyFollowersAsked(seen) || causesIn(seen) !== undefined ||
    hasExpired(seen);
  return nodes.some(hasLeader) && !hasOtherExplanation;
}

/**
 * Whether the members cannot be determined, because a member runs but none has answered. If the operator has named
 * several hosts, they still make a useful config, unless the failure is the login to the service.
 */
function leavesMembersUnknown(nodes: readonly NodeFacts[]): boolean {
  const views = nodes.flatMap(({ view }) => view ?? []);
  if (views.length === 0 || views.some(({ identity }) => identity !== undefined)) return false;
  return nodes.length === 1 || views.some(({ toQuery }) => toQuery !== undefined);
}

/**
 * The refusal if the member list cannot be read. Members that need the same fix give the same answer, so it quotes only
 * one.
 */
export function unreadList(seen: Observation, adopt: Discovery): Refused {
  const refusing = Object.values(seen.nodes).filter(({ view }) => view?.toQuery !== undefined);
  const examples = [...Map.groupBy(refusing, ({ view }) => view?.toQuery).values()].flatMap((same) =>
    same.slice(0, 1)
  );
  const answers = examples.map((facts) => `${facts.node}: ${answerOf(facts)}`).join("; ") || whyUnread(seen);
  const options = new Set(refusing.flatMap(({ view }) => view?.missingPathOption ?? []));
  const args = [...options].flatMap((name) => ["--option", `${name}=/PATH`]);
  return {
    kind: "unkeepable",
    remarks: [{
      kind: "stop",
      comesFirst: true,
      evidence: `the service runs and may be serving, but Quorate cannot read its member list. ${answers}`,
      unblock: toRead(seen, adopt),
      ...args.length > 0 && { remedies: [{ do: "again", args }] },
    }],
  };
}

/** What an operator has to do so that Quorate can read the member list. */
export const toRead = ({ nodes }: Observation, { unread }: Discovery): AdviceText =>
  adviseAll(Object.values(nodes).flatMap(({ view }) => view?.toQuery ?? [])) || unread;

/**
 * Whether a member has a leader, but answers none of Quorate's other queries. Expired certificates are an exception,
 * because a config is needed to renew them.
 */
export const servesOnlyOthers = (seen: Observation): boolean =>
  !hasExpired(seen) && causesIn(seen) === undefined &&
  Object.values(seen.nodes).some(({ view }) => view?.leaderless === "no" && view.toQuery !== undefined);

/** How many members have answered. It is higher with credentials that work. */
export const answersIn = ({ nodes }: Observation): number =>
  Object.values(nodes).filter(({ view }) => view?.identity !== undefined).length;

export const hasExpired = ({ nodes }: Observation): boolean =>
  Object.values(nodes).some(({ notices }) => notices.some(({ expiry }) => expiry?.state === "expired"));

/** Whether the member on this node is known to serve no reads. */
export const isOut = ({ view }: NodeFacts): boolean => view?.local === "no" || view?.linearizable === "no";

/**
 * Whether every checked member has answered in full, and follows a leader on another host. In some services, only the
 * leader can prove the quorum.
 */
export function onlyFollowersAsked({ nodes }: Observation): boolean {
  const views = Object.values(nodes).flatMap(({ view }) => view ?? []);
  const asked = views.map(({ identity }) => identity?.memberId);
  return views.length > 0 && views.every((view) => {
    const { leaderId, members = [] } = view;
    const lacksOnlyProof = view.local === "yes" && view.linearizable === "unknown";
    const hasAnswered = view.toQuery === undefined &&
      (view.trouble === undefined || view.storageProof === "probe");
    const followsOtherHost = members.some(({ id }) => id === leaderId) && !asked.includes(leaderId);
    return lacksOnlyProof && hasAnswered && followsOtherHost;
  });
}

/**
 * Whether the member answers Quorate, but its leader does not. Without a majority, a Kafka controller keeps returning
 * to its dead leader.
 */
const hasSilentLeader = ({ view }: NodeFacts): boolean =>
  view?.identity !== undefined && view.leaderId === undefined &&
  view.linearizable === "unknown";

/** The errors that the nodes returned instead of the member list. Each error appears once. */
export const whyUnread = ({ nodes }: Observation): string =>
  [...Map.groupBy(Object.values(nodes), answerOf)]
    .map(([answer, same]) => `${same.map(({ node }) => node).join(", ")}: ${answer}`).join("; ");

const answerOf = ({ view, data, trouble, process }: NodeFacts): string =>
  view?.trouble ?? data.why ?? trouble?.detail ??
    (process === "no" ? "it does not run" : "it serves no reads");

export const stop = (
  evidence: string,
  unblock: AdviceText,
  kind: Refused["kind"] = "unkeepable",
): Refused => ({
  kind,
  remarks: [{ kind: "stop", comesFirst: true, evidence, unblock }],
});
