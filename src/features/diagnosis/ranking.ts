/**
 * Orders the findings about a member, and chooses the strongest evidence (the lead).
 *
 * @module
 */
import type { DiagnosisFinding, Lead, LoggedError } from "../../model/problems/diagnosis.ts";
import type { Fact } from "./fact.ts";
import { mayExplain } from "./relevance.ts";

export interface Ranked extends DiagnosisFinding {
  /** The higher the score, the more likely this finding is the cause. */
  readonly score: number;
  /** A shorter form of `text`. For a log line, it is the line alone. */
  readonly brief?: string;
  /** Set for a log line that belongs to the present fault. */
  readonly error?: LoggedError | undefined;
  /** The fact that differs. */
  readonly about?: Fact;
  /** The plugin knows this log line as a sign of damaged data. */
  readonly showsDamage?: boolean;
  /** The difference does not separate healthy members from unhealthy ones, so it is never named as the cause. */
  readonly isInconclusive?: boolean;
}

/** A difference needs at least this score to be listed before the member's own messages. */
const LIKELY = 45;
/** A difference needs at least this score to be named as the probable cause. */
const SUSPECT = 55;
/**
 * A score above that of any warning. Warnings are weak evidence, because they may name a harmless setting, such as an
 * unknown variable.
 */
const ABOVE_WARNINGS = 60;
/** A score above that of the finding that the member is stopped, which is the problem itself, not its cause. */
const ABOVE_STOP = 70;

const byScore = (findings: readonly Ranked[]): readonly Ranked[] =>
  findings.toSorted((a, b) => b.score - a.score);

/** The errors that the member, its supervisor and the kernel have logged. */
export const errorsIn = (says: readonly Ranked[]): readonly string[] =>
  says.filter(({ topic, score }) => topic !== "state" && score >= ABOVE_WARNINGS).flatMap(({ brief }) =>
    brief ?? []
  );

/**
 * Sorts the findings by score. The first two are always the best difference and the member's best message, so that a
 * wrong guess cannot hide either.
 */
export function inOrder(differs: readonly Ranked[], says: readonly Ranked[]): readonly DiagnosisFinding[] {
  const [difference] = byScore(differs);
  const [statement] = byScore(says);
  const isLikely = difference !== undefined && difference.score >= LIKELY;
  const first = [isLikely ? difference : undefined, statement].flatMap((one) => one ?? []);
  // One fault causes many errors, so lower the score of each further error.
  const logged = byScore(says).filter(({ topic }) => topic === "log");
  const rest = [...differs, ...says].filter((one) => !first.includes(one))
    .map((one) => ({ ...one, score: one.score - 6 * Math.max(0, logged.indexOf(one)) }));
  return [...first, ...byScore(rest)].map(({ kind, topic, text, time }) => ({
    kind,
    topic,
    text,
    ...time && { time },
  }));
}

/** The state of a member's process. `stopped`: it is not running, and has not failed. */
export type ProcessState = "running" | "failed" | "stopped";

export function leadOf(
  differs: readonly Ranked[],
  says: readonly Ranked[],
  process: ProcessState,
): Lead | undefined {
  const leastScore = process === "stopped" ? ABOVE_STOP : LIKELY;
  const [statement] = byScore(says).filter(({ score }) => score >= leastScore);
  // Prefer the error that the process has logged over the report that it was killed, for example by its own abort.
  const error = byScore(says).find(({ topic, score }) => topic === "log" && score >= ABOVE_WARNINGS);
  const fatal = process === "failed" && error ? statementOf(error, process) : undefined;
  const strongest = statement && statementOf(statement, process);
  const ownReport = strongest && { ...fatal, ...strongest };
  const errors = errorsIn(says).join("\n");
  // Only its unit can explain why a process was stopped, or was never started.
  const difference = byScore(differs).find(({ score, topic, about, isInconclusive }) =>
    score >= SUSPECT && !isInconclusive && about !== undefined && mayExplain(about, errors) &&
    (process !== "stopped" || topic === "unit" || topic === "dependency")
  );
  // Damaged data differs in many ways, and the error says more than any of them.
  if (difference === undefined || (statement?.showsDamage && !difference.about?.isAbnormal)) return ownReport;
  return { ...ownReport, suspect: difference.brief ?? difference.text };
}

/**
 * The main finding of a diagnosis if `changedFile` was edited after the member exited. It has the last error but
 * names no cause, because the edit may have fixed the fault.
 */
export function expiredLead(says: readonly Ranked[], changedFile: string): Lead {
  const [error] = errorsIn(byScore(says));
  return { changedSinceExit: changedFile, ...error !== undefined && { error } };
}

function statementOf({ topic, score, text, brief = text }: Ranked, process: ProcessState): Lead | undefined {
  // A mere exit code explains nothing, and neither does the start phase, in which a member waits for a quorum.
  if (topic === "state") return score < ABOVE_WARNINGS ? undefined : { state: brief };
  return { error: brief, ...process === "failed" && score >= ABOVE_WARNINGS && { isFatal: true } };
}
