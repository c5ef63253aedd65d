import { stackSpot, textOfError } from "../../authoring/load/source_positions.ts";
import { EXIT } from "../exit_codes.ts";
import { OutputError, type Stream } from "./streams.ts";

/**
 * Reports an uncaught error, and returns the exit code. A defect gets a short message, and its stack trace with -v. A failed
 * write to stdout is not a defect, and an error in a user's file is reported with its position.
 */
export function crash({ err }: { readonly err: Stream }, isVerbose: boolean, error: unknown): number {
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
    isVerbose && error instanceof Error
      ? `${error.stack}\n`
      : "quorate: run the command again with -v to see the stack trace; the next run continues from the current state\n",
  );
  return EXIT.crash;
}
