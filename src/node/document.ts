/**
 * Decodes the document that a node check prints. A part that is incomplete counts as missing.
 *
 * @module
 */
import type { Asked, Asks } from "../playbook/contract/plugin.ts";

export const DOCUMENT_START = '{"quorate":1,';

export interface Document {
  /**
   * The node's wall clock when the check began, in milliseconds since 1970. It is the modification time of the check's
   * first file.
   */
  readonly timeMs: number | undefined;
  /** The node's uptime when the check began, in milliseconds. */
  readonly begunMs: number | undefined;
  /** How long the check took on the node, in milliseconds. */
  readonly tookMs: number | undefined;
  readonly missing: readonly string[];
  /** The answers by service name. A service whose answers are damaged is missing. */
  readonly services: ReadonlyMap<string, Asks>;
}

/** Reads a check's standard output; undefined unless the whole document is there. Text before it does not matter. */
export function readDocument(stdout: Uint8Array): Document | undefined {
  const found = jsonIn(stdout);
  if (!isRecord(found) || !Array.isArray(found.missing) || !Array.isArray(found.services)) {
    return undefined;
  }
  const [begun, ended] = [found.begun, found.ended].map(decimal);
  const first = Math.min(...found.services.flatMap(timesOf));
  return {
    timeMs: Number.isFinite(first) ? first * 1000 : undefined,
    begunMs: begun === undefined ? undefined : begun * 1000,
    tookMs: begun === undefined || ended === undefined ? undefined : (ended - begun) * 1000,
    missing: found.missing.filter((tool) => typeof tool === "string"),
    services: new Map(
      found.services.flatMap((part: unknown) =>
        isRecord(part) && typeof part.name === "string" ? [[part.name, readAnswers(part) ?? {}]] : []
      ),
    ),
  };
}

function jsonIn(stdout: Uint8Array): unknown {
  const text = new TextDecoder().decode(stdout);
  const begin = text.lastIndexOf(`\n${DOCUMENT_START}`);
  return begin === -1 ? undefined : unlessInvalid((): unknown => JSON.parse(text.slice(begin + 1)));
}

/** Rewrites a check's output, applying `edit` to each answer's errors, and to the output of each query that has failed. */
export function withEditedErrors(stdout: Uint8Array, edit: (text: string) => string): Uint8Array {
  const found = jsonIn(stdout);
  if (!isRecord(found) || !Array.isArray(found.services)) return stdout;
  const services = found.services.map((part: unknown) => isRecord(part) ? editedPart(part, edit) : part);
  return new TextEncoder().encode(`\n${JSON.stringify({ ...found, services })}\n`);
}

function editedPart(part: Record<string, unknown>, edit: (text: string) => string): unknown {
  const texts = readFiles(part);
  if (texts === undefined) return part;
  const times = timesOf(part);
  const edited = [...texts].map(([name, text]) => {
    const hasFailed = name.endsWith(".out") && texts.get(name.replace(/out$/, "code")) !== "0\n";
    return { name, text: hasFailed || name.endsWith(".err") ? edit(text) : text };
  });
  const encoder = new TextEncoder();
  return {
    ...part,
    files: [...edited.map(({ name, text }, index) => [name, encoder.encode(text).length, times[index]]), 0],
    bytes: encoder.encode(edited.map(({ text }) => text).join("")).toBase64(),
  };
}

/** When each file of a service's answers was last written to, in seconds. */
const timesOf = (part: unknown): readonly number[] =>
  isRecord(part) && Array.isArray(part.files)
    ? part.files.flatMap((file: unknown) =>
      Array.isArray(file) && typeof file[2] === "number" ? [file[2]] : []
    )
    : [];

/** The files of a service's answers, or undefined where their sizes and bytes do not agree. */
function readFiles({ files, bytes }: Record<string, unknown>): ReadonlyMap<string, string> | undefined {
  if (!Array.isArray(files) || typeof bytes !== "string" || files.at(-1) !== 0) return undefined;
  const all = unlessInvalid(() => Uint8Array.fromBase64(bytes));
  if (all === undefined) return undefined;
  const texts = new Map<string, string>();
  const whole = new TextDecoder().decode(all);
  // Usually each byte is one character. Then a slice of the whole text is enough, and costs less than decoding each part.
  const textOf = whole.length === all.length
    ? (from: number, to: number) => whole.slice(from, to)
    : (from: number, to: number) => new TextDecoder().decode(all.subarray(from, to));
  let at = 0;
  for (const file of files.slice(0, -1) as readonly unknown[]) {
    if (!Array.isArray(file)) return undefined;
    const [name, size] = file as readonly unknown[];
    if (typeof name !== "string" || typeof size !== "number" || !Number.isSafeInteger(size) || size < 0) {
      return undefined;
    }
    texts.set(name, textOf(at, at + size));
    at += size;
  }
  return at === all.length ? texts : undefined;
}

function readAnswers(part: Record<string, unknown>): Asks | undefined {
  const texts = readFiles(part);
  if (texts === undefined) return undefined;
  return Object.fromEntries(
    [...texts].flatMap(([name, code]): readonly [string, Asked][] => {
      const ask = name.replace(/\.code$/, "");
      // Only `tell` writes no error file, and its code is always 0. Any other answer without that file is incomplete.
      const out = texts.get(`${ask}.out`);
      const err = texts.get(`${ask}.err`) ?? (code === "0\n" ? "" : undefined);
      if (ask === name || out === undefined || err === undefined || !/^\d+\n$/.test(code)) return [];
      return [[ask, { code: codeOf(Number(code)), out, err: err.replace(OS_ERROR, "") }]];
    }),
  );
}

/** uutils before 0.7 appends this to an error message. Callers match the end of such messages. */
const OS_ERROR = / \(os error \d+\)$/gm;
/** Maps the exit codes of `timeout` to "timedOut": 124, or 137 if it had to kill the command. */
const codeOf = (code: number): number | "timedOut" => (code === 124 || code === 137 ? "timedOut" : code);
const decimal = (value: unknown): number | undefined =>
  typeof value === "string" && /^\d+(\.\d+)?$/.test(value) ? Number(value) : undefined;
const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === "object" && value !== null && !Array.isArray(value);
function unlessInvalid<T>(decode: () => T): T | undefined {
  try {
    return decode();
  } catch {
    return undefined;
  }
}
