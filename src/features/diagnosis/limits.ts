/**
 * Recognizes an error that names a limit of the JVM or of the operating system. A restart does not cure it.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { LoggedError, StartObstacle } from "../../model/problems/diagnosis.ts";

/** The first match counts, because Java reports other limits as an `OutOfMemoryError` too. */
const LIMITS: readonly (readonly [error: RegExp, limit: string])[] = [
  [/unable to create (new )?native thread|failed to create new OS thread/i, "threads (TasksMax)"],
  [/Java heap space|GC overhead limit/, "Java heap (-Xmx)"],
  [/\bOutOfMemoryError\b|\bout of memory\b|\bOOM killer\b/i, "memory"],
  [/too many open files|file descriptor limit .* too low/i, "open files (LimitNOFILE)"],
  [/file too large/i, "file size (LimitFSIZE)"],
];

export const limitNamedBy = (error: string): string | undefined =>
  LIMITS.find(([pattern]) => pattern.test(error))?.[1];

/** The limit that a member's fatal errors name, if any. */
export function reachedLimit(errors: readonly LoggedError[]): StartObstacle | undefined {
  const limit = limitNamedBy(
    errors.filter(({ kind }) => kind === "fatal").map(({ text }) => text).join("\n"),
  );
  return limit === undefined ? undefined : {
    evidence: `the service has reached its limit of ${limit}`,
    fix: advise({ raise: `the limit of ${limit}` }, ":", { manual: ["on-call.md", "Raise a limit"] }),
  };
}
