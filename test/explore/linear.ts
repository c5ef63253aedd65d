/**
 * Checks whether the history of one register is linearizable. It uses Wing and Gong's search ("Testing and
 * verifying concurrent objects", 1993) with Lowe's memoization ("Testing for linearizability", 2017), as
 * porcupine does. One register at a time is enough, because linearizability is local (Herlihy and Wing,
 * 1990).
 *
 * @module
 */

/** What a register holds; null before the first write. */
export type Value = string | null;

/** A client's request and its answer. A `cas` without `found` got no answer. */
export type Does =
  | { readonly put: string }
  | { readonly get: Value }
  | { readonly cas: Value; readonly to: string; readonly found?: Value };

export interface Operation {
  readonly does: Does;
  /** When the request was sent, by the clock that all clients share. */
  readonly start: number;
  /**
   * When the answer arrived, or null if there was none. An unanswered request may take effect at any time
   * after `start`, or never.
   */
  readonly end: number | null;
}

export type Judgement =
  | { readonly is: "linearizable" }
  /** `stuck` has the operations that could not follow the longest valid order that was found. */
  | { readonly is: "not linearizable"; readonly stuck: readonly Operation[] }
  /** The search has exceeded `limit` states. */
  | { readonly is: "undecided" };

/** Judges the history of one register that begins empty. */
export function judge(history: readonly Operation[], limit = 2_000_000): Judgement {
  const ops = seenOrAnswered(history).toSorted((a, b) => a.start - b.start);
  const answered = ops.filter((op) => op.end !== null).length;
  const tried = new Set<string>();
  /**
   * The search stack has one frame for each placed operation, with the alternatives that are still to be
   * tried.
   */
  const frames: Frame[] = [{ done: 0n, state: null, answered: 0, next: candidates(ops, 0n) }];
  let best: Frame | undefined = frames[0];
  for (let frame = frames.at(-1); frame !== undefined; frame = frames.at(-1)) {
    if (frame.answered === answered) return { is: "linearizable" };
    if (frame.answered > (best?.answered ?? 0)) best = frame;
    const at = frame.next.shift();
    const op = at === undefined ? undefined : ops[at];
    if (at === undefined || op === undefined) {
      frames.pop();
      continue;
    }
    const state = step(frame.state, op);
    if (state === undefined) continue;
    const done = frame.done | (1n << BigInt(at));
    // Lowe's memoization: another order of the same operations that reaches the same state need not be
    // searched again.
    const key = `${done.toString(36)} ${state}`;
    if (tried.has(key)) continue;
    if (tried.add(key).size > limit) return { is: "undecided" };
    const count = frame.answered + (op.end === null ? 0 : 1);
    frames.push({ done, state, answered: count, next: candidates(ops, done) });
  }
  return { is: "not linearizable", stuck: candidates(ops, best?.done ?? 0n).flatMap((at) => ops[at] ?? []) };
}

interface Frame {
  /** The placed operations, with one bit for each. */
  readonly done: bigint;
  readonly state: Value;
  readonly answered: number;
  readonly next: number[];
}

/**
 * The operations that may come next: all that began before any remaining operation was answered. Unanswered
 * operations come last.
 */
function candidates(ops: readonly Operation[], done: bigint): number[] {
  const open: number[] = [];
  const silent: number[] = [];
  let first = Infinity;
  for (const [at, op] of ops.entries()) {
    if (op.start > first) break;
    if ((done >> BigInt(at)) & 1n) continue;
    (op.end === null ? silent : open).push(at);
    first = Math.min(first, op.end ?? Infinity);
  }
  return [...open, ...silent];
}

/** The state after an operation, or undefined if its answer is impossible in this state. */
function step(state: Value, { does, end }: Operation): Value | undefined {
  if ("put" in does) return does.put;
  if ("get" in does) return state === does.get ? state : undefined;
  if (does.found === undefined) return state === does.cas ? does.to : undefined;
  if (state !== does.found || end === null) return undefined;
  return does.found === does.cas ? does.to : state;
}

/**
 * Drops each unanswered write whose value no operation has seen. Every read and every swap reports the value
 * that it saw, even a failed swap. So nothing depends on such a write, and an order is just as valid without
 * it.
 */
function seenOrAnswered(history: readonly Operation[]): readonly Operation[] {
  let kept = history.filter((op) => op.end !== null);
  for (;;) {
    const seen = new Set(
      kept.flatMap(({ does }) => {
        if ("get" in does) return does.get;
        return "cas" in does ? sawOf(does) : [];
      }),
    );
    const more = history.filter((op) => !kept.includes(op) && seen.has(writtenBy(op)));
    if (more.length === 0) return kept;
    kept = [...kept, ...more];
  }
}
const sawOf = (does: { readonly cas: Value; readonly found?: Value }): Value =>
  does.found === undefined ? does.cas : does.found;

/** The value that an operation writes if it takes effect, or undefined if it writes nothing. */
export function writtenBy({ does }: Operation): Value {
  if ("put" in does) return does.put;
  return "cas" in does && (does.found === undefined || does.found === does.cas) ? does.to : null;
}
