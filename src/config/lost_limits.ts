/**
 * Keeps the limits of the last accepted config in force while a config that looks cut off is unconfirmed. Permissions
 * are never carried over.
 *
 * The limits include `paused`, `allow`, `readOnly`, `restartAfter`, the retention of backups, the accepted
 * `members:`, and options that were `false`. An incomplete `provision`, `publish`, `defrag`, `drill` or `reboot` is
 * not used. A new state directory has no accepted config, so it protects only against a list of fewer than three
 * members.
 *
 * @module
 */
import { resolve } from "node:path";
import type { BackupPolicy } from "../model/backup_policy.ts";
import type { CutOffConfig } from "../model/cut_off_config.ts";
import type { Policy } from "../model/observation.ts";
import type { Config, ServiceConfig } from "./config.ts";
import type { LostKey } from "./outline.ts";
import { hostsOf } from "./shared_ports_and_paths.ts";

/** The parts of a policy that can forbid or delay a repair. Planned changes are all held back anyway. */
const LIMITS = [
  "paused",
  "allow",
  "readOnly",
  "existing",
  "onlyListedHosts",
  "restartAfterMs",
  "replaceAfterMs",
  "replaceLimit",
  "removalWindowMs",
  "repairTries",
  "stabilizeMs",
  "joinTimeoutMs",
] as const satisfies readonly (keyof Policy)[];

/** What a service's config forbids. It contains no secret. */
export interface ServiceLimits {
  readonly policy: Partial<Pick<Policy, typeof LIMITS[number]>>;
  /** The retention and the folder of the backups, without their remote copies. */
  readonly backup: BackupPolicy | false;
  /** The options that are false, such as `configureMembers`. */
  readonly optionsOff: readonly string[];
  readonly members: readonly string[];
  /** The members and spares. */
  readonly nodes: readonly string[];
}

/** A relative folder starts at `cwd`. */
export function limitsOf(service: ServiceConfig, cwd: string): ServiceLimits {
  const { policy, options } = service;
  return {
    members: service.members.map(({ name }) => name),
    nodes: nodesOf(service),
    policy: Object.fromEntries(LIMITS.flatMap((key) => key in policy ? [[key, policy[key]]] : [])),
    backup: policy.backup && localBackups(policy.backup, cwd),
    optionsOff: Object.keys(options).filter((key) => options[key] === false),
  };
}

const nodesOf = (service: ServiceConfig): readonly string[] => hostsOf(service).map(({ name }) => name);

function localBackups({ copyTo: _, dir, ...backup }: BackupPolicy, cwd: string): BackupPolicy {
  return { ...backup, ...dir !== undefined && { dir: resolve(cwd, dir) } };
}

/** The service with the members of the accepted config, so that a member whose line is lost is still repaired. */
export const withLostMembers = (
  service: ServiceConfig,
  { members }: ServiceLimits,
  nodes: Config["nodes"],
): ServiceConfig => ({
  ...service,
  members: members.flatMap((name) => nodes.find((node) => node.name === name) ?? []),
});

/**
 * The service of an unconfirmed config, with the limits that it had in the accepted one. Optional work whose section has
 * lost anything is turned off, because the rest may be half a command, or lack its window.
 */
export function withLostLimits(
  service: ServiceConfig,
  limits: ServiceLimits,
  file: Pick<CutOffConfig, "path" | "lostServices">,
  lost: readonly LostKey[],
): ServiceConfig {
  const lostOf = (...keys: readonly string[]): readonly LostKey[] =>
    keys.flatMap((key) => lostAt(lost, `services.${service.name}.${key}`));
  const hasLost = (...keys: readonly string[]): boolean => lostOf(...keys).length > 0;
  const options = lostOf("options", "nodeOptions");
  const hasLostAddress = nodesOf(service).some((node) =>
    ["host", "address"].some((key) => lostAt(lost, `nodes.${node}.${key}`).length > 0)
  );
  const { provision, publish, ...others } = service;
  const { restartAfterMs, defrag, drill, reboot, ...policy } = service.policy;
  const { restartAfterMs: formerRestartMs, ...formerLimits } = limits.policy;
  return {
    ...others,
    ...provision && !hasLost("provision", "inventory") && { provision },
    ...publish && !hasLost("publish", "inventory") && { publish },
    options: { ...service.options, ...Object.fromEntries(limits.optionsOff.map((key) => [key, false])) },
    policy: {
      ...policy,
      ...formerLimits,
      // A shorter value in the last line looks like a cut, so the file may also be stricter than the accepted one.
      ...policy.paused && { paused: true },
      ...policy.allow && { allow: policy.allow },
      // `restartAfter: false` is the absence of this field.
      ...restartAfterMs !== undefined && formerRestartMs !== undefined && { restartAfterMs: formerRestartMs },
      ...defrag && !hasLost("policy.defrag") && { defrag },
      ...drill && !hasLost("policy.drill") && { drill },
      ...reboot && !hasLost("policy.reboot") && { reboot },
      ...hasLost("policy.backup") && { backup: limits.backup },
      cutOff: {
        ...file,
        lost: lost.map(({ path }) => path),
        lostNodes: limits.nodes.filter((node) => !nodesOf(service).includes(node)),
        ...(options.length > 0 || hasLostAddress) && { hasLostOptions: true },
        ...options.some(({ cut }) => cut !== undefined) && { hasPartialOption: true },
        ...(options.some(({ cut }) => cut === "withinLine") || hasLostAddress) && { hasWrongValue: true },
        ...hasLost("playbook") && { hasLostPlaybook: true },
      },
    },
  };
}

/** The lost keys that are this key, a part of it, or a map that has it. */
const lostAt = (lost: readonly LostKey[], key: string): readonly LostKey[] =>
  lost.filter(({ path }) => `${key}.`.startsWith(`${path}.`) || path.startsWith(`${key}.`));
