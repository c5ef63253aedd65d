/**
 * Reads the parts of a config with errors that say how to report those errors.
 *
 * @module
 */
import { dirname } from "node:path";
import * as v from "valibot";
import { alertProblems, alertsOf, alertsSchema, type Receivers } from "./alerts.ts";
import type { Config } from "./config.ts";
import type { Loaded } from "./find_file.ts";
import { fileSchema } from "./schema.ts";
import { withSharedKeys } from "./shared_keys.ts";
import { readSource } from "./source_positions.ts";
import { isMap } from "./unknown_keys.ts";

/** A part that is missing, or has an error, is undefined. */
export interface ReadableParts {
  readonly services: readonly string[] | undefined;
  readonly alerts: Receivers | undefined;
  readonly metrics: Config["metrics"] | undefined;
}

export function readableParts(
  { text, path, shared }: Pick<Loaded, "text" | "path" | "shared">,
): ReadableParts {
  const { source } = readSource(text, path);
  const value = source && withSharedKeys(source, shared?.source).value;
  const written = isMap(value) ? value : {};
  const { entries } = fileSchema(v.unknown(), v.unknown());
  const services = v.safeParse(entries.services, written.services);
  const metrics = v.safeParse(entries.metrics, written.metrics);
  return {
    services: services.success ? Object.keys(services.output) : undefined,
    alerts: shared?.errors.length ? undefined : validAlerts(written.alerts, dirname(path)),
    metrics: metrics.success ? metrics.output : undefined,
  };
}

function validAlerts(written: unknown, folder: string): Receivers | undefined {
  const { success, output } = v.safeParse(alertsSchema, written);
  if (!success || [...alertProblems(output)].length > 0) return undefined;
  return alertsOf(output, folder);
}
