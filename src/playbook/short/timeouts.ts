/**
 * The time limits of the author's commands. A plugin may change their defaults, and a config their values.
 *
 * @module
 */
import { millis } from "../../model/text/duration.ts";
import type { OptionsSpec } from "../contract/options.ts";
import type { BaseOptions, Spec } from "./spec.ts";

const USUAL_STATUS_SECONDS = 3;
const LIMITS = {
  status: { usual: `${USUAL_STATUS_SECONDS}s`, doc: "The limit of each command in a check of a node." },
  logEnd: { usual: "2m", doc: "The limit for reading the end of a member's log." },
  copy: { usual: "1h", doc: "The limit for reading or restoring all data of a member." },
} as const;

type Limit = keyof typeof LIMITS;

const defaultOf = (spec: Spec, limit: Limit): string => spec.timeouts?.[limit] ?? LIMITS[limit].usual;

export function timeoutOptions(spec: Spec): OptionsSpec {
  const option = (limit: Limit): OptionsSpec[string] => ({
    kind: "duration",
    doc: LIMITS[limit].doc,
    default: defaultOf(spec, limit),
  });
  return { statusTimeout: option("status"), logEndTimeout: option("logEnd"), copyTimeout: option("copy") };
}

/** The limit in whole seconds. It is never 0, with which `timeout` would wait forever. */
export function secondsFor(limit: Limit, spec: Spec, options: BaseOptions): number {
  const name = `${limit}Timeout`;
  // If the author has declared an option with this name, it is not read as a time limit.
  const configured: unknown = spec.options?.[name] ? undefined : Reflect.get(options, name);
  const limitMs = typeof configured === "number" ? configured : millis(defaultOf(spec, limit)) ?? 0;
  return Math.max(1, Math.ceil(limitMs / 1000));
}

/**
 * The time that a check needs beyond the usual limit. The commands for both ids, `quorumRead` and `status` run one after the
 * other.
 */
export function extraCheckMs(spec: Spec, options: BaseOptions): number {
  const commands = [spec.data.clusterId, spec.data.memberId, spec.quorumRead, spec.status].filter(Boolean);
  return commands.length *
    Math.max(0, secondsFor("status", spec, options) - USUAL_STATUS_SECONDS) * 1000;
}
