/**
 * Diagnoses the members that are not healthy, within a time limit. A healthy service does not even load the diagnosis.
 *
 * @module
 */
import type { ServiceRun } from "../../engine/outside.ts";
import type { Diagnosis } from "../../model/diagnosis.ts";
import type { HostNode, NodeFacts } from "../../model/node.ts";
import { memberOn, type Observation } from "../../model/observation.ts";
import type { PathCell, PathMatrix } from "../../model/path_matrix.ts";
import { recordedEntries } from "../../model/roster.ts";
import { pathFindings } from "../../report/path_matrix.ts";
import { hasMoved, movedText } from "../../model/member_process.ts";
import { messageOf } from "../../state/state_error.ts";
import { LIMIT_MS } from "./time_limit.ts";

/** Without a quorum there may be no member list, so a node with a latch counts too. A member in maintenance is down on purpose. */
export const unhealthyNodes = (
  { target }: Pick<ServiceRun, "target">,
  seen: Observation,
): readonly HostNode[] =>
  target.nodes.filter(({ name }) => {
    const facts = seen.nodes[name];
    const member = memberOn(seen, name);
    if (!facts?.reached || facts.hold !== undefined || facts.fenced === "yes") return false;
    // The package's default on a reinstalled host is not the member, so its differences are no cause.
    const wasLatched = recordedEntries(seen).some((entry) => entry.member === member?.id);
    if (wasLatched && facts.latch === "none" && facts.data.state === "pristine") return false;
    if (member !== undefined) return member.health !== "healthy" && !member.maintenance;
    return triesToJoin(target, facts) ||
      (seen.state !== "held" && (typeof facts.latch !== "string" || isAdopted(target, name)));
  });

/** The service was started on a desired node, by anyone, and has not become a member. */
const triesToJoin = ({ desired }: ServiceRun["target"], facts: NodeFacts): boolean =>
  desired.some(({ name }) => name === facts.node) && !facts.sharesProcess &&
  (facts.data.state === "present" || facts.data.state === "blank") &&
  (facts.process === "yes" || facts.unit.active === "failed");

/** A cluster that was adopted while it was down has no latches yet. */
const isAdopted = ({ policy, desired }: ServiceRun["target"], node: string): boolean =>
  policy.existing === true && desired.some(({ name }) => name === node);

/** Never throws: a diagnosis that fails or takes too long says so in its gaps. */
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
    return await diagnose(run, seen, nodes, dir, limitMs);
  } catch (error) {
    const gaps = [`the diagnosis has failed: ${messageOf(error)}`];
    return nodes.map(({ name }) => ({ node: name, findings: [], peers: [], gaps }));
  }
}

/** If a healthy member's peer port is open for one host and closed for another, the refusal comes from the path, not from the member. */
function withRefusals(cell: PathCell, { cells }: PathMatrix, seen: Observation): PathCell {
  const ports = cell.ports.map((one) => {
    if (one.state !== "closed" || one.use !== "peer") return one;
    const witness = cells.find(({ from, to, ports }) =>
      to === cell.to && from !== to && ports.some(({ port, state }) => port === one.port && state === "open")
    );
    return witness !== undefined && memberOn(seen, cell.to)?.health === "healthy"
      ? { ...one, state: "blocked", why: "is refused, but is open for other members" } as const
      : one;
  });
  return { ...cell, ports };
}

/** Puts the measured faults of each node's network paths first, or after a first line that may name their cause. */
export const withPaths = (
  diagnoses: readonly Diagnosis[],
  paths: PathMatrix | undefined,
  seen: Observation,
): readonly Diagnosis[] =>
  diagnoses.map((one) => {
    if (paths === undefined || !seen.nodes[one.node]?.reached) return one;
    const facts = seen.nodes[one.node];
    // No path leads to an address that no host has, whatever the network does.
    const cells = paths.cells.filter(({ to }) => !hasMoved(seen.nodes[to]))
      .map((cell) => withRefusals(cell, paths, seen));
    const moved = facts !== undefined && hasMoved(facts)
      ? [{ kind: "differs", topic: "path", text: movedText(facts) } as const]
      : [];
    const isExplained = ["route", "filter", "name", "link"].includes(one.findings[0]?.topic ?? "");
    const measuredFaults = pathFindings({ ...paths, cells }, one.node);
    const faults = measuredFaults.map(({ text, measured }) =>
      ({ kind: "differs", topic: "path", text: isExplained ? measured : text }) as const
    );
    const findings = [...moved, ...one.findings.toSpliced(isExplained ? 1 : 0, 0, ...faults)];
    // A blocked path does not explain why a process is not running, but a lost address does.
    const isCutOff = facts?.process === "yes" && !(isExplained && one.lead?.suspect !== undefined);
    const suspect = moved[0]?.text ?? (isCutOff ? measuredFaults[0]?.measured : undefined);
    return {
      ...one,
      findings,
      ...suspect !== undefined && { lead: { ...one.lead?.isFatal && one.lead, suspect, namesNodes: true } },
    };
  });
