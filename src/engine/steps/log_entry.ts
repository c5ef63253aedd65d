/**
 * Describes a step for the system log of its node (SECURITY.md). The entry has only names, and never the step's command or
 * output, which may contain secrets.
 *
 * @module
 */
import type { SystemLogEntry } from "../../model/io/fleet.ts";
import { HIDDEN_VALUE, isSecret } from "../../model/text/secret.ts";
import type { ServiceRun } from "../outside.ts";

/** `logger` cuts a line at 1 KiB, and the fields after a long name must survive that. */
const LONGEST_VALUE = 100;

/** The entry for the step with this id. An unknown field is left out. */
export function logEntryOf({ service, outside }: ServiceRun, step: string): SystemLogEntry {
  const { id, user, change } = outside.describeRun?.() ?? {};
  const fields = { run: id, by: user, service: service.name, change, step };
  const known = Object.entries(fields).flatMap(([key, value]) => value ? [`${key}=${valueText(value)}`] : []);
  return { text: known.join(" ") };
}

/** Quotes a value unless it is a plain word, so that no name can begin another field or line, or control a terminal. */
function valueText(value: string): string {
  // A playbook may build the id of a step from a URL with a login.
  const shown = isSecret("", value) ? HIDDEN_VALUE : value.slice(0, LONGEST_VALUE);
  const printable = shown.replaceAll(/[\p{C}\p{Zl}\p{Zp}]/gu, "?");
  return /^[\w.:@/-]+$/.test(printable) ? printable : JSON.stringify(printable);
}
