/**
 * The short node check. It is the full check with a stub in place of each function that a healthy member does not need.
 * A check that reaches a stub prints no document, so no fact can come from a part that was not sent. The manager then
 * sends the full check.
 *
 * @module
 */
import type { Service } from "../playbook/contract/plugin.ts";
import { systemd } from "../supervisors/systemd/mod.ts";

/** The exit code of a short check that has reached a stub. */
export const NEEDS_FULL_CHECK = 75;

/** The part of `Service.rareFunctions` that all services share. */
const rareCoreFunctions: readonly string[] = [
  // Needed only if the member is stopped, or does not serve.
  "ask_beside",
  "look_errors",
  "look_filter_logs",
  "quorate_is_exiting",
  "quorate_is_unused_sample",
  "quorate_listens_elsewhere",
  "systemd_last_log",
  "systemd_changed_since_exit",
  // Needed only if the member is not the main process of its unit, and the unit has no start guard yet.
  "systemd_why_foreign",
  "systemd_check_stray_guard",
  // Needed only if no process has the service's name.
  "quorate_other_name",
  // Needed only if the plugin has found no data.
  "look_denied",
  "look_aside_times",
  "look_list_data_files",
  "look_empty_place",
];

/**
 * Whether the service supports the short check. Only systemd does, because other supervisors use more of the stubbed
 * functions for a healthy member.
 */
export const hasShortCheck = ({ rareFunctions, supervisor = systemd }: Service): boolean =>
  rareFunctions !== undefined && supervisor === systemd;

/**
 * Creates the file that marks the check as complete. A stub empties it, which works in any subshell, and even on a full
 * file system.
 */
export const markComplete = 'look_complete=$tmp/.complete\necho yes >"$look_complete"\n';
export const exitIfIncomplete = `[ -s "$look_complete" ] || exit ${NEEDS_FULL_CHECK}\n`;

const giveUp = 'look_give_up() {\n\t: >"$look_complete"\n\texit 1\n}\n';

const stubsFor = (names: readonly string[]): string =>
  giveUp + names.map((name) => `${name}() {\n\tlook_give_up\n}\n`).join("");

/**
 * The stubs for the functions that read a unit's scripts. A check needs those only if neither the unit's name nor its
 * start guard shows that it belongs to the service.
 */
export const unitProofStubs: string = stubsFor(["start_read", "systemd_check_stray_guard"]);

/** A cache, keyed by the plugin's shell text and then by its rare functions. The texts are long, and `shellFor` uses them as keys. */
const shellCache = new Map<string, Map<string, string>>();

/** The functions of the check and of the plugin, followed by the stubs that replace some of them. */
export function withoutRareFunctions(
  checkShell: string,
  { shell, rareFunctions = [] }: Pick<Service, "shell" | "rareFunctions">,
): string {
  return shellCache.getOrInsertComputed(shell, () => new Map()).getOrInsertComputed(
    rareFunctions.join(" "),
    () => `${checkShell}\n${shell}\n${stubsFor([...rareCoreFunctions, ...rareFunctions])}`,
  );
}
