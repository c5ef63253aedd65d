/**
 * Decides when the rates of the members are measured, and adds them to the diagnoses. A steady run does not even load that code.
 *
 * @module
 */
import type { ServiceRun } from "../../engine/outside.ts";
import type { Diagnosis, DiagnosisFinding, Rates } from "../../model/diagnosis.ts";
import type { HostNode } from "../../model/node.ts";
import { memberOn, type Observation } from "../../model/observation.ts";
import type { FailedTest } from "../../model/problem.ts";
import { RATE_SECONDS } from "./time_limit.ts";
import { startProblems } from "./requirements/start_problems.ts";
import { diagnosesOf, unhealthyNodes } from "./unhealthy.ts";

/** The measured rates by node. Empty if nothing was measured. */
type MemberRates = ReadonlyMap<string, Rates>;

export const isUnstable = (seen: Observation): boolean => seen.stability?.unstable !== undefined;

/** Whether the node check shows a symptom that slowness could explain. A stopped process is not such a symptom. */
const hasSymptom = (run: ServiceRun, seen: Observation): boolean =>
  isUnstable(seen) || unhealthyNodes(run, seen).some(({ name }) => {
    const activity = seen.nodes[name]?.activity;
    return activity !== undefined && !activity.stopped;
  });

/**
 * Whether there is a healthy member to compare with. Without one, a high load proves nothing, because members that
 * search for a leader also cause load.
 */
const canCompare = ({ members }: Observation): boolean => members.some(({ health }) => health === "healthy");

export async function ratesOf(
  run: ServiceRun,
  seen: Observation,
): Promise<MemberRates> {
  if (run.outside.ask === undefined) return new Map();
  const { measureRates } = await import("./rates/measure.ts");
  return await measureRates(run, seen, RATE_SECONDS);
}

/**
 * Measures the rates for `status` and `audit`, if there is a symptom. If the node check shows none, it first takes a
 * brief measurement on the hosts.
 */
export async function ratesOnSymptom(run: ServiceRun, seen: Observation): Promise<MemberRates> {
  if (run.outside.ask === undefined || !canCompare(seen)) return new Map();
  const { hostsShowSymptom } = await import("./rates/measure.ts");
  return hasSymptom(run, seen) || await hostsShowSymptom(run, seen) ? await ratesOf(run, seen) : new Map();
}

/**
 * The diagnoses that have a finding, and the tested causes, for a run and its plan. Rates are measured only if the node
 * check shows a symptom.
 */
export async function findingsWithRates(
  run: ServiceRun,
  seen: Observation,
  dir: string,
  nodes: readonly HostNode[] = unhealthyNodes(run, seen),
): Promise<{ readonly diagnoses: readonly Diagnosis[]; readonly unmet: readonly FailedTest[] }> {
  const [found, rates, requirements] = await Promise.all([
    diagnosesOf(run, seen, dir, nodes),
    hasSymptom(run, seen) && canCompare(seen) ? ratesOf(run, seen) : new Map(),
    nodes.length === 0 && seen.state === "held"
      ? { unmet: [] }
      : import("./requirements/mod.ts").then((mod) => mod.testRequirements(run, seen)),
  ]);
  const diagnoses = withRates(found, rates, seen).filter(({ findings, errors }) =>
    findings.length > 0 || errors
  );
  return { diagnoses, unmet: [...requirements.unmet, ...startProblems(found)] };
}

const isSlow = ({ bottlenecks }: Rates): boolean => bottlenecks.some(({ isIndirect }) => !isIndirect);

const isHealthy = (seen: Observation, node: string): boolean => memberOn(seen, node)?.health === "healthy";

/** Marks the healthy members that are slow, so that the assessment reports them. */
export function withSlowMembers(seen: Observation, all: MemberRates): Observation {
  const slow = [...all].filter(([node, rates]) => isSlow(rates) && isHealthy(seen, node));
  return slow.length === 0 ? seen : { ...seen, slow: slow.map(([node]) => node) };
}

/**
 * Adds the rates to the diagnoses. A healthy member gets a diagnosis only if it is slow, or if its rates may explain a
 * problem.
 */
export function withRates(
  diagnoses: readonly Diagnosis[],
  all: MemberRates,
  seen: Observation,
): readonly Diagnosis[] {
  const added = [...all].flatMap(([node, rates]): readonly Diagnosis[] => {
    const mayExplain = isUnstable(seen) || (diagnoses.length > 0 && rates.bottlenecks.length > 0);
    if (diagnoses.some((one) => one.node === node) || !(isSlow(rates) || mayExplain)) return [];
    const peers = rates.nodes.filter((peer) => peer !== node && isHealthy(seen, peer));
    return [{ node, findings: [], peers, gaps: [] }];
  });
  return [...diagnoses, ...added].map((one) => {
    const rates = all.get(one.node);
    if (rates === undefined) return one;
    const found = rates.bottlenecks.map(({ subject, evidence }): DiagnosisFinding => ({
      kind: "differs",
      topic: "rate",
      text: `${subject}, over ${rates.seconds} s: ${evidence}`,
    }));
    // Only the first rate goes before the other findings, because the remaining rates are mostly its effects.
    const leading = isSlow(rates) ? 1 : 0;
    return { ...one, rates, findings: found.toSpliced(leading, 0, ...one.findings) };
  });
}
