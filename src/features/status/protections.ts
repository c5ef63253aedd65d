/**
 * The protections in `status`: a line for each that is configured, and each problem with its fix.
 *
 * @module
 */
import { nodesOf } from "../../model/problems/problem.ts";
import { problemsIn, type ReadinessProblem } from "../../model/problems/readiness.ts";
import type { Protection, ProtectionName, ProtectionProblem } from "../../model/problems/protection.ts";
import { problemLine, readinessProblems } from "../readiness/problems.ts";
import type { Span } from "../../report/lines.ts";
import type { CheckedService } from "./json_and_exit_code.ts";
import type { Warning } from "../../model/problems/assessment.ts";

type Fact = readonly [string, Span];

/**
 * The labels of the protections that get a simple line. The other protections have more detailed lines: `backup`,
 * `copy`, `ready`, `alerts` and `timer`.
 */
const LABELS: Readonly<Partial<Record<ProtectionName, string>>> = {
  spares: "spares",
  ca: "ca",
  clientCertificates: "clients",
  drill: "drill",
  reboots: "reboots",
  defrag: "defrag",
  hooks: "hooks",
  ownership: "owner",
  metrics: "metrics",
};

function spanOf({ state, evidence }: Protection): Span {
  if (state === "broken") return ["red", evidence];
  return state === "unknown" ? ["yellow", evidence] : evidence;
}

const lineOf = ({ evidence, unblock }: ProtectionProblem): string => `${evidence}. To fix it: ${unblock}`;

export const protectionFacts = ({ protections = [] }: CheckedService): readonly Fact[] =>
  protections.flatMap((protection) => {
    if (protection.name === "hooks" && protection.state === "working") return [];
    if (protection.name === "ownership" && protection.state !== "broken") return [];
    const label = LABELS[protection.name];
    return label === undefined || protection.state === "notConfigured"
      ? []
      : [[label, spanOf(protection)] as const];
  });

/**
 * The broken protections of a service. The scheduler is left out, because it is the same for all services, and is
 * reported once.
 */
export const brokenIn = ({ protections = [] }: CheckedService): readonly Protection[] =>
  protections.filter(({ name, state }) => state === "broken" && name !== "scheduler");

/**
 * The line about the scheduler of these services; none if no service could be checked. While a service has a problem,
 * only `verbose` shows a scheduler that is not broken.
 */
export function schedulerFacts(services: readonly CheckedService[], verbose = true): readonly Fact[] {
  const all = services.flatMap(({ protections = [] }) =>
    protections.filter(({ name }) => name === "scheduler")
  );
  const protection = all.find(({ state }) => state === "broken") ?? all[0];
  if (protection === undefined) return [];
  const hasProblem = services.some(({ assessment }) => assessment.problems.length > 0);
  if (hasProblem && !verbose && protection.state !== "broken") return [];
  if (protection.state === "unknown") return [["schedule", `unknown: ${protection.evidence}`]];
  return [[
    "schedule",
    protection.state === "broken" ? ["red", protection.problems.map(lineOf).join("; ")] : protection.evidence,
  ]];
}

/** The problems of the protections, the other results of the readiness checks, and those of `notices` that they do not repeat. */
export function withProtectionNotices(
  checked: CheckedService,
  notices: readonly Warning[],
): readonly Warning[] {
  const problems = brokenIn(checked).flatMap(({ name, problems = [] }) => name === "alerts" ? [] : problems);
  const isReported = (node = ""): boolean => problems.some(({ nodes }) => nodes?.includes(node));
  const isRepeated = ({ code, nodes: [node], about }: Warning): boolean => {
    if (code === "backup") return checked.protections !== undefined;
    if (code === "reach") return isReported(node);
    return code === "spare" && isReported(about);
  };
  return [
    ...problems.filter((problem) => !checked.assessment.problems.includes(problem)).map(lineOf).map(
      warningOf,
    ),
    ...otherReadinessWarnings(checked, problems),
    ...notices.filter((notice) => !isRepeated(notice)),
  ];
}

const warningOf = (evidence: string): Warning => ({ code: "tool", nodes: [], evidence });

/**
 * Whether the result is a limit of the service that concerns only `recover` or `restore`. No run depends on those, and
 * the text would stand in every `status`, so only `--verbose` shows it. `init` and `audit` report it too.
 */
const isLimitOfRecovery = ({ result, neededFor }: ReadinessProblem): boolean =>
  result === "unsupported" && neededFor.every((one) => one === "recover" || one === "restore");

/** The results of the readiness checks that no protection reports. */
function otherReadinessWarnings(
  { protections, readiness, seen, assessment }: CheckedService,
  reported: readonly ProtectionProblem[],
): readonly Warning[] {
  if (readiness === undefined) return [];
  // While a member has a problem, the protections leave the results out.
  const areAllReported = protections?.some(({ name, state }) => name === "readiness" && state !== "unknown");
  const withoutRoot = assessment.problems.filter(({ reason }) => reason?.kind === "notRoot").flatMap(nodesOf);
  const isFailureReported = (node: string): boolean => {
    if (withoutRoot.includes(node)) return true;
    if (areAllReported || reported.some(({ subject }) => subject === node)) return true;
    return protections !== undefined && !seen.nodes[node]?.reached;
  };
  const results = problemsIn(readiness).filter(({ node, result, byDesign }) => {
    if (byDesign) return false;
    if (result === "fails") return !isFailureReported(node);
    const isOnlyUnreachable = result === "unknown" && seen.nodes[node]?.reached === false;
    return !isOnlyUnreachable;
  });
  const warningsOf = (results: readonly ReadinessProblem[]): readonly Warning[] =>
    readinessProblems({ ...readiness, results }).map(problemLine).map(warningOf);
  return [
    ...warningsOf(results.filter((result) => !isLimitOfRecovery(result))),
    ...warningsOf(results.filter(isLimitOfRecovery)).map((warning): Warning => ({ ...warning, minor: true })),
  ];
}
