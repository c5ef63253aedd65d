/**
 * Finds the error in the output of a step that has failed.
 *
 * @module
 */
import type { Failure } from "./event.ts";

/** PagerDuty limits a summary to 1,024 characters, and the advice must still fit after the error. */
const LONGEST_ERROR = 400;

/** The lines that systemd logs after a failed start. They would crowd out the service's own error. */
const SYSTEMD_LINE =
  /^(\S+\.service: (Main process exited|Failed with result|Consumed|Scheduled restart)|Failed to start |Job for |See "systemctl )/;

/** The end of the step's output, in whole lines where possible. Undefined if it has none. */
export function errorOf({ output = "" }: Failure): string | undefined {
  const allLines = output.split("\n").map((line) => line.trim().replace(/\.$/, "")).filter((line) =>
    line !== ""
  );
  const serviceLines = allLines.filter((line) => !SYSTEMD_LINE.test(line));
  const lines = serviceLines.length > 0 ? serviceLines : allLines;
  const fitsInLimit = (_: string, index: number) =>
    index === lines.length - 1 || lines.slice(index).join("; ").length <= LONGEST_ERROR;
  const text = lines.filter(fitsInLimit).join("; ");
  if (text === "") return undefined;
  return text.length <= LONGEST_ERROR ? text : `${text.slice(0, LONGEST_ERROR).toWellFormed()}..`;
}
