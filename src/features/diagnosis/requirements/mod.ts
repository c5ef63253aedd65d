/**
 * Tests what members need in order to form a cluster. A comparison cannot find a fault that all members share, but a test can.
 *
 * @module
 */
import { measurePaths } from "../../../engine/probes/path_matrix.ts";
import type { ServiceRun } from "../../../engine/outside.ts";
import type { Diagnosis, DiagnosisFinding } from "../../../model/problems/diagnosis.ts";
import { hasMoved, movedText } from "../../../model/facts/member_process.ts";
import type { Path } from "../../../model/network/network.ts";
import { memberOn, type Observation } from "../../../model/facts/observation.ts";
import type { PathMatrix, TestedNetwork } from "../../../model/network/path_matrix.ts";
import { type FailedTest, nodesOf } from "../../../model/problems/problem.ts";
import { pathFindings } from "../../../report/path_matrix.ts";
import { hasLostAddress } from "../lost_address.ts";
import { handshakeProblems, testHandshakes } from "./handshakes.ts";
import { pathProblems } from "./paths.ts";

export interface Requirements {
  /** The tested network paths. Omitted if there are fewer than two members, or if the paths were not tested. */
  readonly paths?: PathMatrix | undefined;
  /** The requirements that have failed their tests, each with its advice. */
  readonly unmet: readonly FailedTest[];
}

/**
 * Tests the paths and handshakes between members. A fault counts as a cause only if it is between two running members,
 * of which one does not serve. `known` has what was just tested. With `allPaths`, the paths are measured
 * even if there is no such pair.
 */
export async function testRequirements(
  run: ServiceRun,
  seen: Observation,
  { known, allPaths = false }: {
    readonly known?: TestedNetwork | undefined;
    readonly allPaths?: boolean;
  } = {},
): Promise<Requirements> {
  // The network is not to blame if a host has lost its address, or if a frozen process accepts no connections.
  // Only root can read the keys for a handshake.
  const runs = (node: string): boolean => {
    const facts = seen.nodes[node];
    return facts?.process === "yes" && !facts.notRoot && !hasMoved(facts) && !facts.activity?.stopped;
  };
  const isOut = (node: string): boolean => memberOn(seen, node)?.health !== "healthy";
  const mayBeCause = ({ from, to }: Pick<Path, "from" | "to">): boolean =>
    from !== to && runs(from) && runs(to) && (isOut(from) || isOut(to));
  const names = run.target.desired.map(({ name }) => name);
  const hasPair = names.some((from) => names.some((to) => mayBeCause({ from, to })));
  if (!hasPair && !allPaths) return { unmet: [] };

  const [paths, handshakes] = await Promise.all([
    measurePaths(run, seen, known),
    // The handshakes between healthy members show which end of a failed one has the fault.
    testHandshakes(run, seen, ({ from, to }) => runs(from) && runs(to)),
  ]);
  const ofPaths = paths === undefined
    ? []
    : pathProblems({ ...paths, cells: paths.cells.filter(mayBeCause) }, seen);
  const isRejected = handshakes.some((one) => one.why !== undefined && mayBeCause(one));
  return { paths, unmet: [...ofPaths, ...isRejected ? handshakeProblems(handshakes) : []] };
}

/** Adds the test results to the diagnosis of each node. They come first, unless the first finding may name their cause. */
export const withRequirements = (
  diagnoses: readonly Diagnosis[],
  { paths, unmet }: Requirements,
  seen: Observation,
): readonly Diagnosis[] =>
  diagnoses.map((diagnosis) => {
    const facts = seen.nodes[diagnosis.node];
    if (!facts?.reached) return diagnosis;
    const own = unmet.filter((problem) => nodesOf(problem).includes(diagnosis.node));
    const cells = paths?.cells.filter(({ to }) => !hasMoved(seen.nodes[to])) ?? [];
    const isExplained = ["route", "filter", "name", "link"].includes(diagnosis.findings[0]?.topic ?? "");
    const measured = [
      ...pathFindings({ nodes: paths?.nodes ?? [], cells }, diagnosis.node)
        .map(({ text }) => findingOf("path", text)),
      ...own.filter(({ preconditions }) => preconditions?.[0]?.kind === "certificateValid")
        .map(({ evidence }) => findingOf("certificate", evidence)),
    ];
    const moved = hasLostAddress(seen, diagnosis.node) ? [findingOf("path", movedText(facts))] : [];
    return {
      ...diagnosis,
      findings: [...moved, ...diagnosis.findings.toSpliced(isExplained ? 1 : 0, 0, ...measured)],
    };
  });

const findingOf = (topic: string, text: string): DiagnosisFinding => ({ kind: "differs", topic, text });
