/**
 * Chooses the errors that a first screen quotes from the logs of the members.
 *
 * @module
 */
import { type Diagnosis, ERROR_KINDS, type LoggedError } from "../model/problems/diagnosis.ts";
import { shapeOf } from "../model/text/log_text.ts";

/** A quoted log message, with a heading that says who logged it and how often. */
export interface Quotation {
  readonly heading: string;
  readonly text: string;
}

interface ErrorOnNode extends LoggedError {
  readonly node: string;
}

/** One error, together with the same error on other members. */
type SharedError = readonly [ErrorOnNode, ...ErrorOnNode[]];

const MOST_ERRORS = 2;
/**
 * The total number of characters for the quoted errors, which gives the log about a third of the screen. The first
 * error, and each fatal one, is always quoted.
 */
const ROOM = 320;

const rankOf = ({ kind }: LoggedError): number => ERROR_KINDS.indexOf(kind);
const isSymptom = ({ kind }: LoggedError): boolean => kind === "connection";
const isTelling = ({ kind }: LoggedError): boolean => kind === "fatal" || kind === "specific";

/**
 * Chooses the errors to quote. `faulty` lists the nodes that have the problem, and is empty if all do. The errors of
 * the other nodes mostly just complain about those.
 */
export function quotationsOf(
  diagnoses: readonly Diagnosis[],
  faulty: readonly string[],
): readonly Quotation[] {
  const errors = diagnoses.flatMap(({ node, errors = [] }) => {
    const isBystander = faulty.length > 0 && !faulty.includes(node);
    const hasFatalError = errors.some(({ kind }) => kind === "fatal");
    return errors.filter(({ kind }) => kind !== "vague")
      .filter((error) => isBystander ? isTelling(error) : !(hasFatalError && isSymptom(error)))
      .map((error) => ({ ...error, node }));
  });
  const names = diagnoses.map(({ node }) => node);
  const byShape = Map.groupBy(
    errors.toSorted((a, b) => rankOf(a) - rankOf(b)),
    ({ text }) => shapeOf(text, names),
  );

  const shown: SharedError[] = [];
  for (const [first, ...others] of byShape.values()) {
    if (first !== undefined && addsTo(shown.map(([error]) => error), first)) shown.push([first, ...others]);
  }
  return shown.map((same) => ({ heading: headingOf(same), text: same[0].text }));
}

function addsTo(shown: readonly LoggedError[], error: LoggedError): boolean {
  if (shown.length === 0 || error.kind === "fatal") return true;
  if (shown.length >= MOST_ERRORS) return false;
  if (isSymptom(error) && shown.some(isSymptom)) return false;
  const length = [...shown, error].reduce((sum, { text }) => sum + text.length, 0);
  return length <= ROOM && !shown.some(({ text }) => isRepetition(text, error.text));
}

/**
 * Whether two lines are the same error. A service often logs one error at several levels, each time with another
 * prefix.
 */
function isRepetition(first: string, second: string): boolean {
  const innermost = (text: string): string =>
    shapeOf(text.split(": ").findLast((part) => part.length > 24) ?? text);
  return shapeOf(first).includes(innermost(second)) || shapeOf(second).includes(innermost(first));
}

const WRITERS = { member: "", supervisor: "the supervisor on ", kernel: "the kernel on " } as const;

/** The heading of a quoted error, such as "n1, and similarly n2, n3 (28 times):". */
function headingOf(same: SharedError): string {
  const [{ text, writer }] = same;
  const exact = new Set(same.filter((error) => error.text === text).map(({ node }) => node));
  const similar = new Set(same.map(({ node }) => node)).difference(exact);
  const count = same.reduce((sum, error) => sum + error.count, 0);
  const others = similar.size === 0 ? "" : `, and similarly ${[...similar].join(", ")}`;
  const times = count > same.length ? ` (${count} times)` : "";
  return `From ${WRITERS[writer]}${[...exact].join(", ")}${others}${times}:`;
}
