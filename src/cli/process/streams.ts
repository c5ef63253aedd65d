/**
 * Standard output and standard error.
 *
 * @module
 */
import type { Size } from "../../report/run_checklist.ts";

export interface Stream {
  write(text: string): void;
  readonly terminal: boolean;
  size(): Size;
  /** Whether the stream's reader is known to have exited. */
  closed?(): boolean;
}

interface Target {
  writeSync(bytes: Uint8Array): number;
  isTerminal(): boolean;
}

const encoder = new TextEncoder();
const RETRY_MS = 5;

/** Output could not be written, usually because a disk is full. The message is the system's. */
export class OutputError extends Error {
  override readonly name = "OutputError";
}

/**
 * A stream that closes silently when its reader exits (`quorate journal | head`), because a run must not stop in the middle of a
 * change. With `strict`, any other error is thrown as an {@linkcode OutputError}.
 */
export function streamTo(target: Target, options: { readonly strict: boolean }): Stream {
  let open = true;
  return {
    write(text) {
      const bytes = encoder.encode(text);
      for (let at = 0; open && at < bytes.length;) {
        try {
          at += target.writeSync(bytes.subarray(at));
        } catch (error) {
          if (error instanceof Deno.errors.WouldBlock) pause(); // another process has made the pipe non-blocking
          else if (error instanceof Deno.errors.BrokenPipe || !options.strict) open = false;
          else throw new OutputError(error instanceof Error ? error.message : String(error));
        }
      }
    },
    closed: () => !open,
    terminal: target.isTerminal(),
    size() {
      try {
        const { columns, rows } = Deno.consoleSize();
        if (columns > 0 && rows > 0) return { columns, rows };
      } catch {
        // there is no terminal
      }
      return { columns: 80, rows: 24 };
    },
  };
}

const pause = (): unknown => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
