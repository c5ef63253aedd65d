/**
 * Reduces one check of a service to what the history keeps of it.
 *
 * @module
 */
import { conditionOf, isDown } from "../../model/facts/member_process.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { type Member, memberOn, memberText, type Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { instabilityText } from "../../model/facts/stability.ts";
import { shortened } from "../../node/last_error.ts";
import type { ClusterState, MemberState } from "./record.ts";

/**
 * The state of the cluster, as the history records it. `outage` is set if the quorum is proven lost. `before` supplies
 * what this check could not read.
 */
export function clusterState(
  seen: Observation,
  outage: Refusal | undefined,
  desired: readonly HostNode[],
  before: ClusterState | undefined,
): ClusterState {
  const state = provenState(seen, outage, before);
  const former = new Map(before?.members.map((member) => [member.name, member]));
  const members = state === "held"
    ? seen.members.map((member) => withQuorum(member, seen))
    : namesOf(seen, before).map((name) => withoutQuorum(name, seen.nodes[name], state, former.get(name)));
  const evidence = outage?.evidence ?? (state === "unknown" ? whyUnknown(seen) : undefined);
  const isCounted = state === "held" && seen.stability !== undefined;
  const instability = isCounted ? instabilityText(seen.stability) : before?.unstable;
  return {
    state,
    ...state === "held" && { quorum: seen.quorum },
    desired: desired.length,
    ...state === "held" && desired.some(({ name }) => memberOn(seen, name)?.role !== "voter") &&
      { lacksVoter: true },
    ...evidence !== undefined && { evidence: shortened(evidence) },
    ...instability !== undefined && { unstable: instability },
    members: members.map((member) => withHost(member, seen.nodes[member.name], former.get(member.name)))
      .toSorted((a, b) => sortKey(a.name) < sortKey(b.name) ? -1 : 1),
  };
}

function provenState(
  seen: Observation,
  outage: Refusal | undefined,
  before: ClusterState | undefined,
): ClusterState["state"] {
  if (outage !== undefined) return "lost";
  // Without proof of an outage, record `unknown`: this may be an election, or Quorate may be unable to query the
  // members (S24).
  return seen.state === "lost" && before?.state !== "lost" ? "unknown" : seen.state;
}

/** A sort key that puts n9 before n10. `localeCompare` would load ICU, which costs each run 30 ms. */
const sortKey = (name: string): string =>
  `${name.toLowerCase().replaceAll(/\d+/g, (digits) => digits.padStart(20, "0"))} ${name}`;

/** A key for comparing two states. It ignores their evidence texts. */
export const gistOfState = (
  { state, quorum, desired, lacksVoter, members, unstable }: ClusterState,
): string =>
  JSON.stringify([
    [state, quorum?.voters, quorum?.healthy, quorum?.margin, desired, lacksVoter, unstable !== undefined],
    members.map((
      member,
    ) => [
      member.name,
      member.health,
      member.role,
      member.version,
      member.boot,
      member.process,
      member.masked,
    ]),
  ]);

function withHost(
  member: MemberState,
  facts: NodeFacts | undefined,
  before: MemberState | undefined,
): MemberState {
  const load = facts?.unit.load ?? "unknown";
  const isMasked = load === "unknown" ? before?.masked : load === "masked" && facts?.fenced !== "yes";
  return {
    ...member,
    version: member.version ?? before?.version,
    boot: facts?.boot ?? before?.boot,
    // Record the process only while the member is healthy. Otherwise a member that keeps crashing would add a record
    // with every check.
    process: (member.health === "healthy" ? facts?.activity?.run : undefined) ?? before?.process,
    ...isMasked && { masked: true },
  };
}

function withQuorum(member: Member, seen: Observation): MemberState {
  const { role, leader, version, health, maintenance, diverged, writeFault, node } = member;
  const known = { name: memberText(member), role: leader ? "leader" : role, version } as const;
  if (maintenance) return { ...known, health: "maintenance" };
  if (health === "healthy") return { ...known, health };
  const facts = seen.nodes[node ?? ""];
  const evidence = diverged
    ? "its data differs from that of the majority"
    : writeFault?.why ?? evidenceOf(facts);
  return { ...known, health: facts?.reached === false ? "unreachable" : health, evidence };
}

function withoutQuorum(
  name: string,
  facts: NodeFacts | undefined,
  state: ClusterState["state"],
  before: MemberState | undefined,
): MemberState {
  const known = {
    name,
    role: before?.role === "leader" ? "voter" : before?.role,
    version: facts?.view?.version,
  };
  const condition = facts === undefined ? "unknown" : conditionOf(facts);
  if (condition === "unreachable") return { ...known, health: "unreachable", evidence: evidenceOf(facts) };
  if (isDown(condition)) return { ...known, health: "unhealthy", evidence: evidenceOf(facts) };
  return { ...known, health: state === "lost" && condition === "running" ? "noQuorum" : "unknown" };
}

/** The names of the members to record. Without a quorum, the member list cannot be trusted (S2). */
function namesOf(
  { state, members, nodes }: Observation,
  before: ClusterState | undefined,
): readonly string[] {
  if (state === "never-formed") return [];
  if (before?.members.length) return before.members.map(({ name }) => name);
  const latched = Object.values(nodes).flatMap(({ latch }) => typeof latch === "string" ? [] : latch.voters);
  return [...new Set([...latched, ...members.map(memberText)])];
}

const whyUnknown = ({ nodes }: Observation): string =>
  Object.values(nodes).some(({ reached }) => reached)
    ? "no member answered a linearizable read, as during an election"
    : "no host can be reached";

function evidenceOf(facts: NodeFacts | undefined): string {
  if (facts === undefined) return "it is on no node of the config";
  const { reached, trouble, process, data, unit, lastError, activity, view } = facts;
  const withDetail = (what: string, detail: string | undefined): string =>
    shortened(detail ? `${what}: ${detail}` : what);
  if (!reached) return withDetail("its host does not answer over SSH", trouble?.detail);
  if (data.state === "damaged") return withDetail("its data may be damaged", data.why ?? lastError);
  if (process === "no") {
    const what = data.state === "empty" || data.state === "blank" ? " and has no data" : "";
    return withDetail(`it is not running${what} (unit ${unit.active})`, lastError);
  }
  if (activity?.crashLoop) return withDetail("it keeps crashing", activity.crashLoop.line);
  if (activity?.stopped) return "a signal has stopped its process";
  const what = unit.active === "activating" ? "it is still starting" : "it does not serve requests";
  return withDetail(what, activity?.error ?? view?.trouble);
}
