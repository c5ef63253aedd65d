/**
 * Tests advice by following it. In every case of a range:
 * - a refusal that needs an operator has a remedy or a precondition;
 * - every remedy changes the answer, and no sequence of remedies returns to an earlier state;
 * - with one readable copy of the data, the first remedies alone lead to a serving cluster, or a documented limit applies.
 */
import { keyOf, needsOperator, preconditionsOf } from "../../src/model/problems/refusal.ts";
import type { Remedy } from "../../src/model/advice/remedy.ts";
import { type Checked, possibleWorlds, told, worldOf } from "./check.ts";
import type { Habits } from "./habits.ts";
import type { Case } from "./kinds.ts";
import { limits } from "./limits.ts";
import { Operator } from "./operator.ts";

/**
 * Checks each case by letting a simulated operator follow Quorate's advice. The result's `ends` counts the cases
 * by outcome: the cluster already serves, serves after the advice, has no copy of its data left, or meets a known
 * limit (limits.ts).
 */
export function checkAdvice(all: Iterable<Case>, every: number, from: number, habits: Habits): Checked {
  const ends = new Map<string, number>();
  let cases = 0;
  for (const [c, world] of possibleWorlds(all, every, from, habits)) {
    cases++;
    const operator = new Operator(world);
    const served = operator.serves;
    const replay = (path: readonly Remedy[]): Operator => {
      const fresh = new Operator(worldOf(c, habits));
      for (const remedy of path) fresh.follow(remedy);
      return fresh;
    };
    const { end, story } = walk(operator, [], new Set(), replay, true);
    if (story !== undefined) return { cases, ends, wrong: told(c, story) };
    const name = served ? "serve" : end;
    ends.set(name, (ends.get(name) ?? 0) + 1);
  }
  return { cases, ends, wrong: undefined };
}

/** The result of following the first remedies, or a description of the failure. */
interface Walked {
  readonly end: string;
  readonly story?: readonly string[];
}

const answerOf = ({ refusals, serves }: Operator): string =>
  JSON.stringify([serves, refusals.map((r) => [keyOf(r), r.remedies, preconditionsOf(r)])]);

/**
 * Follows every sequence of remedies. `isFirst` is true if `path` has only the first remedy of each refusal.
 */
function walk(
  operator: Operator,
  path: readonly Remedy[],
  before: ReadonlySet<string>,
  replay: (path: readonly Remedy[]) => Operator,
  isFirst: boolean,
): Walked {
  const { state, remedies, refusals } = operator;
  const answer = answerOf(operator);
  const wrong = (what: string): Walked => ({
    end: "",
    story: [
      ...path.map((remedy) => `the operator follows ${JSON.stringify(remedy)}`),
      ...refusals.map((r) => `${r.rule} ${r.evidence}\n  fix: ${r.unblock}`),
      `then: ${what}`,
    ],
  });
  if (operator.wrong !== undefined) return wrong(operator.wrong);
  if (before.has(state)) return wrong("this state was there before");
  const bare = refusals.find((r) =>
    needsOperator(r) && !r.remedies?.length && preconditionsOf(r).length === 0
  );
  if (bare !== undefined) return wrong(`${bare.rule} has neither a remedy nor a precondition`);
  if (remedies.length === 0) {
    const end = isFirst ? endOf(operator) : "";
    return end === undefined ? wrong("no remedy is left, although a copy is readable") : { end };
  }
  const all = [...new Map(remedies.map((remedy) => [JSON.stringify(remedy), remedy])).values()];
  let end = "";
  for (const [at, remedy] of all.entries()) {
    const next = at === 0 ? operator : replay(path);
    next.follow(remedy);
    if (at === 0 && next.wrong === undefined && answerOf(next) === answer) {
      return wrong(`${JSON.stringify(remedy)} does not change the answer`);
    }
    const walked = walk(next, [...path, remedy], new Set([...before, state]), replay, isFirst && at === 0);
    if (walked.story !== undefined) return walked;
    if (at === 0) end = walked.end;
  }
  return { end };
}

/**
 * Classifies how a case has ended, or returns undefined for a dead end. At a documented limit, meeting the
 * preconditions must change Quorate's answer.
 */
function endOf(operator: Operator): string | undefined {
  const { world, refusals } = operator;
  if (operator.serves) return "serve after remedies";
  if (![...world.spots.keys()].some((node) => world.hasCopy(node))) return "have no copy";
  const named = refusals.flatMap(preconditionsOf);
  const answer = answerOf(operator);
  const limit = limits.find(({ applies, names }) =>
    applies(world) && named.some(({ kind }) => names.includes(kind))
  );
  operator.meet(named);
  return answerOf(operator) === answer ? undefined : limit?.name;
}
