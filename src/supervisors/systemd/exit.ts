/**
 * Describes how the main process of a unit has exited.
 *
 * @module
 */

/** The signal names in numerical order, starting at 1. The numbers are the same on x86_64 and arm64. */
const SIGNALS =
  "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN TTOU URG XCPU XFSZ"
    .split(" ");

/** Values of `si_code` in waitid(2): the process has exited, or a signal has killed it. */
export const CLD_EXITED = 1;
export const CLD_KILLED = 2;

/** The values of `Result=` that explain a signal. */
const REASONS: Readonly<Record<string, string>> = {
  "oom-kill": " for lack of memory",
  timeout: " after a timeout of systemd",
  watchdog: " by systemd's watchdog",
};

/**
 * Describes the exit of a process. `code` is `ExecMainCode`, an `si_code` of waitid(2). Undefined if the process has
 * not exited, or has exited with 0.
 */
export function exitText(
  code: number | undefined,
  status: number | undefined,
  result = "",
): string | undefined {
  // No process has run, so the code and the status may be those of an earlier start.
  if (result === "resources") return "systemd could not prepare its start";
  if (!code || !status) return undefined;
  if (code === CLD_EXITED) return `exit code ${status}`;
  const name = SIGNALS[status - 1];
  return `killed with ${name === undefined ? `signal ${status}` : `SIG${name}`}${REASONS[result] ?? ""}`;
}
