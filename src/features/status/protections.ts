/**
 * The protections in `status`: a line for each that is configured, and each problem with its fix.
 *
 * @module
 */
import { problemsIn } from "../../model/readiness.ts";
import type { Protection, ProtectionName, ProtectionProblem } from "../../model/protection.ts";
import { problemLine, readinessProblems } from "../readiness/problems.ts";
import type { Span } from "../../report/lines.ts";
import type { CheckedService } from "./json_and_exit_code.ts";
import type { Warning } from "../../model/assessment.ts";

type Fact = readonly [string, Span];

/** The others have lines with more detail: `backup`, `copy`, `ready`, `alerts` and `timer`. */
const LABELS: Readonly<Partial<Record<ProtectionName, string>>> = {
  spares: "spares",
  ca: "ca",
  clientCertificates: "clients",
  drill: "drill",
  reboots: "reboots",
  defrag: "defrag",
  hooks: "hooks",
  metrics: "metrics",
};

const spanOf = ({ state, evidence }: Protection): Span =>
  state === "broken" ? ["red", evidence] : state === "unknown" ? ["yellow", evidence] : evidence;

const lineOf = ({ evidence, unblock }: ProtectionProblem): string => `${evidence}. To fix it: ${unblock}`;

export const protectionFacts = ({ protections = [] }: CheckedService): readonly Fact[] =>
  protections.flatMap((one) => {
    if (one.name === "hooks" && one.state === "working") return [];
    const label = LABELS[one.name];
    return label === undefined || one.state === "notConfigured" ? [] : [[label, spanOf(one)] as const];
  });

/** The scheduler is left out: it is the same for all services, and is reported once. */
export const brokenIn = ({ protections = [] }: CheckedService): readonly Protection[] =>
  protections.filter(({ name, state }) => state === "broken" && name !== "scheduler");

/** The line about the scheduler of these services; none if no service could be checked. */
export function schedulerFacts(services: readonly CheckedService[]): readonly Fact[] {
  const all = services.flatMap(({ protections = [] }) =>
    protections.filter(({ name }) => name === "scheduler")
  );
  const one = all.find(({ state }) => state === "broken") ?? all[0];
  if (one === undefined) return [];
  if (one.state === "unknown") return [["timer", `unknown: ${one.evidence}`]];
  return [["timer", one.state === "broken" ? ["red", one.problems.map(lineOf).join("; ")] : one.evidence]];
}

/** The problems of the protections, the other results of the readiness checks, and those of `notices` that they do not repeat. */
export function withProtectionNotices(
  checked: CheckedService,
  notices: readonly Warning[],
): readonly Warning[] {
  const { protections, readiness, seen } = checked;
  const problems = brokenIn(checked).flatMap(({ name, problems = [] }) => name === "alerts" ? [] : problems);
  const isReported = (node: string | undefined): boolean =>
    problems.some(({ nodes }) => nodes?.includes(node ?? ""));
  // While a member has a problem, the protections leave the results out.
  const isJudged =
    protections?.some(({ name, state }) => name === "readiness" && state !== "unknown") === true;
  const isListed = (node: string): boolean =>
    isJudged || problems.some(({ subject }) => subject === node) ||
    (protections !== undefined && !seen.nodes[node]?.reached);
  const others = readiness &&
    {
      ...readiness,
      results: problemsIn(readiness).filter(({ byDesign }) => !byDesign).filter(({ node, result }) =>
        result === "fails" ? !isListed(node) : result !== "unknown" || seen.nodes[node]?.reached !== false
      ),
    };
  return [
    ...[...problems.map(lineOf), ...readinessProblems(others).map(problemLine)].map((
      evidence,
    ) => ({ code: "tool", nodes: [], evidence } as const)),
    ...notices.filter(({ code, nodes: [node], about }) =>
      code === "backup"
        ? protections === undefined
        : !(code === "reach" && isReported(node)) && !(code === "spare" && isReported(about))
    ),
  ];
}
