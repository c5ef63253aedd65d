/**
 * The `alerts:` block of `quorate.yaml`.
 *
 * @module
 */
import * as v from "valibot";
import { duration, text } from "./fields.ts";

const about = v.description;
const optional = v.exactOptional;

/** The events that can send an alert. */
const ALERTS = ["change", "refusal", "failure", "quorumLost", "recovery"] as const;

export const alertsSchema = v.strictObject({
  webhook: optional(
    v.pipe(
      text("an http or https URL", /^https?:\/\/[^\s/?#]\S*$/),
      about("A URL that gets each alert as JSON by POST. Quorate prints only its host."),
    ),
  ),
  command: optional(
    v.pipe(
      v.array(text("text, in quotes where it could be read as a number"), "a list of words"),
      v.minLength(1, "a list of words, the first an absolute path"),
      about(
        "A program, by its absolute path, and its arguments. It gets each alert as JSON on its standard input.",
      ),
    ),
  ),
  on: optional(
    v.pipe(
      v.array(v.picklist(ALERTS, `one of ${ALERTS.join(", ")}`), `a list of ${ALERTS.join(", ")}`),
      about("Which events send an alert. Default: all."),
    ),
    [...ALERTS],
  ),
  timeout: optional(
    duration("How long the webhook and the command may take; at most 60s.", 1, 60_000),
    "10s",
  ),
}, "a map of webhook, command, on, timeout");

export type WrittenAlerts = v.InferOutput<typeof alertsSchema>;
