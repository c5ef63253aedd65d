/**
 * Prints how the time of a run is spent.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import type { Event } from "../../src/model/runs/event.ts";
import type { Cost } from "./client.ts";
import { quorateOf } from "./manager.ts";
import type { Span } from "./traced.ts";

/** Times of day, in milliseconds. */
type Period = Pick<Span, "from" | "to">;

interface Line {
  readonly at: number;
  readonly text: string;
}

/** One line for each event and wait in this period: when it came, and how long it took, in milliseconds. Waits are indented. */
export function timeline({ from, to }: Period, events: readonly Event[], spans: readonly Span[]): string {
  const ofEvents = events.flatMap((event): readonly Line[] => {
    if (event.event === "stepStarted" || event.event === "stepWaiting") return [];
    const took = "ms" in event ? event.ms : undefined;
    const id = "step" in event && typeof event.step === "object" ? event.step.id : "";
    return [line(Date.parse(event.time) - from, took, `${event.event} ${id}`)];
  });
  const ofSpans = spans.filter((span) => span.to - span.from > 1)
    .map((span) => line(span.from - from, span.to - span.from, `    ${span.on.padEnd(3)} ${span.what}`));
  return [...ofEvents, ...ofSpans, line(to - from, undefined, "end")]
    .filter(({ at }) => at >= 0 && at <= to - from)
    .toSorted((a, b) => a.at - b.at).map(({ text }) => text).join("\n");
}

/** The timeline of an `apply -o json`. */
export function timelineOfRun({ stdout, startedAt, ms }: Cost, spans: readonly Span[] = []): string {
  const events: readonly Event[] = stdout.trim().split("\n").map((text) => JSON.parse(text));
  return timeline({ from: startedAt, to: startedAt + Math.ceil(ms) }, events, spans);
}

const THIS_TREE = fileURLToPath(new URL("../..", import.meta.url)).replace(/\/$/, "");

/** The command that runs the source of a tree, and writes its spans to a file when it exits. */
export function traced(file: string, tree: string = THIS_TREE): readonly string[] {
  return [...quorateOf(tree).slice(0, -1), fileURLToPath(new URL("traced.ts", import.meta.url)), tree, file];
}

export const readSpans = async (file: string): Promise<readonly Span[]> =>
  JSON.parse(await Deno.readTextFile(file));

function line(at: number, took: number | undefined, what: string): Line {
  const cells = [
    `${Math.round(at)}`.padStart(8),
    `${took === undefined ? "" : Math.round(took)}`.padStart(6),
  ];
  return { at, text: `${cells.join(" ")}  ${what.trimEnd()}` };
}
