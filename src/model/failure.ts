/**
 * Finds the error in the output of a step that has failed.
 *
 * @module
 */
import type { Failure } from "./event.ts";

/** PagerDuty's summary has 1,024 characters, and the advice comes after the error. */
const LONGEST_ERROR = 400;

/** After a failed start, these lines of systemd follow the service's own error, and would leave no room for it. */
const OF_SYSTEMD =
  /^(\S+\.service: (Main process exited|Failed with result|Consumed|Scheduled restart)|Failed to start |Job for |See "systemctl )/;

/** The end of the step's output, in whole lines where possible. Undefined if it has none. */
export function errorOf({ output = "" }: Failure): string | undefined {
  const all = output.split("\n").map((line) => line.trim().replace(/\.$/, "")).filter((line) => line !== "");
  const own = all.filter((line) => !OF_SYSTEMD.test(line));
  const lines = own.length > 0 ? own : all;
  const fits = (_: string, at: number) =>
    at === lines.length - 1 || lines.slice(at).join("; ").length <= LONGEST_ERROR;
  const text = lines.filter(fits).join("; ");
  if (text === "") return undefined;
  return text.length <= LONGEST_ERROR ? text : `${text.slice(0, LONGEST_ERROR).toWellFormed()}..`;
}
