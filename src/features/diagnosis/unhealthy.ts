/**
 * Diagnoses the members that are not healthy, within a time limit. For a healthy service, the diagnosis code is not
 * even loaded.
 *
 * @module
 */
import type { ServiceRun } from "../../engine/outside.ts";
import type { Diagnosis } from "../../model/problems/diagnosis.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import { recordedEntries } from "../../model/quorum/roster.ts";
import { ownErrorOf } from "../../model/facts/member_process.ts";
import { messageOf } from "../../state/state_error.ts";
import { LIMIT_MS } from "./time_limit.ts";

export const isUnstable = (seen: Observation): boolean => seen.stability?.unstable !== undefined;

/**
 * The nodes to diagnose. Without a quorum there may be no member list, so a node with a latch counts too. A member in
 * maintenance does not, because it is down on purpose.
 */
export const unhealthyNodes = (
  { target }: Pick<ServiceRun, "target">,
  seen: Observation,
): readonly HostNode[] =>
  target.nodes.filter(({ name }) => {
    const facts = seen.nodes[name];
    const member = memberOn(seen, name);
    if (!facts?.reached || facts.notRoot || facts.hold !== undefined || facts.fenced === "yes") return false;
    // Skip a reinstalled host that only has the package's default instance. That is not the member, so its differences
    // explain nothing.
    const wasLatched = recordedEntries(seen).some((entry) => entry.member === member?.id);
    if (wasLatched && facts.latch === "none" && facts.data.state === "pristine") return false;
    if (member !== undefined) return member.health !== "healthy" && !member.maintenance;
    if (triesToJoin(target, facts)) return true;
    if (seen.state === "held") return false;
    const hasFailedMember = seen.state !== "never-formed" && ownErrorOf(facts) !== undefined;
    return hasFailedMember || typeof facts.latch !== "string" || isAdopted(target, name);
  });

/** Whether the service was started on a desired node, by Quorate or anyone else, and has not become a member. */
const triesToJoin = ({ desired }: ServiceRun["target"], facts: NodeFacts): boolean =>
  desired.some(({ name }) => name === facts.node) && !facts.sharesProcess &&
  (facts.data.state === "present" || facts.data.state === "blank") &&
  (facts.process === "yes" || facts.unit.active === "failed");

/**
 * Whether the node is a configured member of an existing cluster. A cluster that was adopted while it was down has no
 * latches yet.
 */
const isAdopted = ({ policy, desired }: ServiceRun["target"], node: string): boolean =>
  policy.existing === true && desired.some(({ name }) => name === node);

/**
 * Diagnoses the unhealthy members. It never throws: a diagnosis that fails or takes too long reports that in its
 * `gaps`.
 */
export async function diagnosesOf(
  run: ServiceRun,
  seen: Observation,
  dir: string | undefined,
  nodes: readonly HostNode[] = unhealthyNodes(run, seen),
  limitMs = LIMIT_MS,
): Promise<readonly Diagnosis[]> {
  if (nodes.length === 0) return [];
  try {
    const { diagnose } = await import("./diagnose.ts");
    const diagnoses = await diagnose(run, seen, nodes, dir, limitMs);
    return diagnoses.map((diagnosis) => withCheckedError(diagnosis, seen.nodes[diagnosis.node]));
  } catch (error) {
    const gaps = [`the diagnosis has failed: ${messageOf(error)}`];
    return nodes.map(({ name }) => ({ node: name, findings: [], peers: [], gaps }));
  }
}

/**
 * Falls back to the error that the node check has read, because a host whose member floods its log may be too busy for
 * a diagnosis.
 */
function withCheckedError(diagnosis: Diagnosis, facts: NodeFacts | undefined): Diagnosis {
  const fatal = ownErrorOf(facts);
  const text = fatal ?? facts?.activity?.error;
  if (diagnosis.errors !== undefined || diagnosis.gaps.length === 0 || text === undefined) return diagnosis;
  return { ...diagnosis, errors: [{ writer: "member", kind: fatal ? "fatal" : "other", text, count: 1 }] };
}
