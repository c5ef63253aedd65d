import { stackSpot, textOfError } from "../../load/source_positions.ts";
import { type Cli, EXIT } from "../cli.ts";
import { OutputError } from "./streams.ts";

/**
 * A defect: a short message, and the stack for whoever asks. A full disk under stdout is none, and what escapes from an author's
 * file is told with its place. Returns the exit code.
 */
export function crash({ err }: Pick<Cli, "err">, loud: boolean, error: unknown): number {
  if (error instanceof OutputError) {
    err.write(`quorate: standard output could not be written: ${error.message}\n`);
    return EXIT.failed;
  }
  const own = stackSpot(error);
  if (own !== undefined) {
    const place = `${own.path}:${own.spot.line}:${own.spot.column}`;
    err.write(
      `quorate: ${place}: ${textOfError(error)}. An async call in that file failed, and nothing ` +
        "awaited it. Remove the call, or catch its errors\n",
    );
    return EXIT.crash;
  }
  const message = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  err.write(`quorate: this should not have happened: ${message}\n`);
  err.write(
    loud && error instanceof Error
      ? `${error.stack}\n`
      : "quorate: run the command again with -v to see the stack trace; the next run continues from the current state\n",
  );
  return EXIT.crash;
}
