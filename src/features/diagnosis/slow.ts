/**
 * Decides when the rates of the members are measured, and adds them to the diagnoses.
 *
 * @module
 */
import type { ServiceRun } from "../../engine/outside.ts";
import type { Diagnosis, DiagnosisFinding, Rates } from "../../model/problems/diagnosis.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import { RATE_SECONDS } from "./time_limit.ts";
import { isUnstable, unhealthyNodes } from "./unhealthy.ts";
import { hostsShowSymptom, measureRates } from "./rates/measure.ts";

/** The measured rates by node. Empty if nothing was measured. */
export type MemberRates = ReadonlyMap<string, Rates>;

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
  return await measureRates(run, seen, RATE_SECONDS);
}

/**
 * Measures the rates if there is a symptom. `asksHosts`: if the node check shows none, a brief measurement on the hosts
 * looks for one.
 */
export async function ratesOnSymptom(
  run: ServiceRun,
  seen: Observation,
  { asksHosts = true } = {},
): Promise<MemberRates> {
  if (run.outside.ask === undefined || !canCompare(seen)) return new Map();
  const isDue = hasSymptom(run, seen) || (asksHosts && await hostsShowSymptom(run, seen));
  return isDue ? await ratesOf(run, seen) : new Map();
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
