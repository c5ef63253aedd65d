/**
 * Writes the journal, one event per line. It is an audit log that the engine never reads. A run that has nothing to do,
 * or yields to another manager, writes nothing, because such runs of a timer would bury the rest.
 *
 * @module
 */
import { dirname } from "node:path";
import type { Event } from "../model/runs/event.ts";
import { statePaths } from "./paths.ts";

interface Journal {
  /** Adds one line. Throws the file system's error. */
  append(event: Event): void;
}

export interface JournalRotation {
  readonly maxBytes: number;
  /** How many rotated files are kept besides the current one. `journal.jsonl.1` is the newest of them. */
  readonly keep: number;
}
const ROTATION: JournalRotation = { maxBytes: 10 * 1024 * 1024, keep: 5 };

/** The journal in a state directory. */
export function fileJournal(dir: string, rotation: JournalRotation = ROTATION): Journal {
  const path = statePaths(dir).journal;
  return { append: (event) => void appendLine(path, lineOf(event), rotation) };
}

/**
 * Adds a line to a rotated file, and returns the number of bytes. It is one write to a file opened for appending, so
 * the lines of concurrent processes never mix. Throws the file system's error.
 */
export function appendLine(path: string, text: string, rotation: JournalRotation): number {
  Deno.mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  rotate(path, rotation);
  using file = Deno.openSync(path, { read: true, append: true, create: true, mode: 0o600 });
  const line = new TextEncoder().encode(`${lacksFinalNewline(file) ? "\n" : ""}${text}\n`);
  const written = file.writeSync(line);
  if (written < line.length) throw new Error(`${path}: a line could be written only partially`);
  return written;
}

const lineOf = (event: Event): string =>
  JSON.stringify(event, (_, value) => typeof value === "bigint" ? value.toString() : value);

/** Whether the last line is incomplete, because a process died while it wrote. The next line must not be joined to it. */
function lacksFinalNewline(file: Deno.FsFile): boolean {
  if (file.statSync().size === 0) return false;
  const last = new Uint8Array(1);
  file.seekSync(-1, Deno.SeekMode.End);
  file.readSync(last);
  return last[0] !== 0x0a;
}

function rotate(path: string, { maxBytes, keep }: JournalRotation): void {
  if (sizeOf(path) < maxBytes) return;
  using lock = Deno.openSync(`${path}.lock`, { write: true, create: true, mode: 0o600 });
  if (!lock.tryLockSync(true)) return; // another process is rotating the file
  if (sizeOf(path) < maxBytes) return;
  for (let n = keep; n >= 1; n--) {
    const from = n === 1 ? path : `${path}.${n - 1}`;
    if (sizeOf(from) > 0) Deno.renameSync(from, `${path}.${n}`);
  }
}

/** The size of a file, or zero if it does not exist. */
export function sizeOf(path: string): number {
  try {
    return Deno.statSync(path).size;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return 0;
    throw error;
  }
}

const uneventful: readonly Event["event"][] = ["runStarted", "leased", "leaseless", "observed", "yielded"];

/**
 * Returns a function that journals the events of one run. It buffers them until the run does something worth recording. A
 * check with the same result as the previous one is left out.
 */
export function recorder(journal: Journal): (event: Event) => void {
  let buffered: Event[] | undefined = [];
  let lastSummary = "";
  return (event) => {
    if (event.event === "stepProgress") return;
    if (event.event === "observed") {
      const summary = JSON.stringify([event.case, event.state, event.quorum]);
      if (summary === lastSummary) return;
      lastSummary = summary;
    }
    const isEdit = event.event === "runStarted" && event.configChanges !== undefined;
    const isUneventful = (uneventful.includes(event.event) && !isEdit) ||
      (event.event === "runEnded" && (event.outcome === "steady" || event.outcome === "yielded"));
    if (buffered !== undefined && isUneventful) {
      buffered.push(event);
      return;
    }
    const lines = [...buffered ?? [], event];
    buffered = undefined;
    lines.forEach((line) => journal.append(line));
  };
}
