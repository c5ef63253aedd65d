/**
 * The probable cause that the first screen of a report shows if no test has found a cause.
 *
 * @module
 */
import type { Diagnosis, Lead } from "../model/problems/diagnosis.ts";

const MOST_CAUSES = 2;

/**
 * Why these nodes may be unhealthy, in whole sentences. Without `nodes`, it considers all nodes. A slow member is
 * included even if it is another one, because it can make others fail. Undefined if nothing points to a cause.
 */
export function probableCause(
  diagnoses: readonly Diagnosis[],
  nodes: readonly string[] = [],
): string | undefined {
  const own = diagnoses.filter(({ node }) => nodes.length === 0 || nodes.includes(node));
  const others = diagnoses.filter((one) => !own.includes(one));
  // A fatal error says more than a measurement, which is often its effect.
  const hasFatalError = own.some(({ errors }) => errors?.[0]?.kind === "fatal");
  const causes = hasFatalError
    ? leadCauses(own)
    : [...slowCauses(own), ...leadCauses(own), ...slowCauses(others)];
  return causes.slice(0, MOST_CAUSES).join(" ") || undefined;
}

/** The first bottleneck of each member that is measurably slow. */
const slowCauses = (diagnoses: readonly Diagnosis[]): readonly string[] =>
  diagnoses.flatMap(({ rates }) => {
    const first = rates?.bottlenecks[0];
    if (first === undefined || first.isIndirect) return [];
    return `Probably ${first.subject}: over ${rates?.seconds} s, ${first.evidence}.`;
  });

/**
 * One sentence for each piece of leading evidence. Nodes with the same evidence share a sentence, and those with a
 * suspected cause come first.
 */
function leadCauses(diagnoses: readonly Diagnosis[]): readonly string[] {
  const leads = diagnoses.flatMap(({ node, lead }) => lead === undefined ? [] : [{ node, ...lead }])
    .toSorted((a, b) => Number(b.suspect !== undefined) - Number(a.suspect !== undefined));
  return [...Map.groupBy(leads, (lead) => sentenceOf(lead, "")).values()].flatMap((same) =>
    sentenceOf(same[0] ?? {}, same.map(({ node }) => node).join(", ")) ?? []
  );
}

function sentenceOf(
  { suspect, namesNodes, changedSinceExit, state }: Lead,
  nodes: string,
): string | undefined {
  if (suspect !== undefined) {
    return namesNodes ? `Probably: ${suspect}.` : `Probably on ${nodes}: ${suspect}.`;
  }
  if (changedSinceExit !== undefined) {
    return `On ${nodes}, ${changedSinceExit} has changed since the service failed, so the cause may be gone.`;
  }
  return state === undefined ? undefined : `On ${nodes}, ${state}.`;
}
