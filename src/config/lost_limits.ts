/**
 * Keeps the limits of the last accepted config in force while a config that looks cut off is unconfirmed. The file may
 * have other edits, and each of them may have lost a condition. So a limit holds if either file has it, and a permission
 * only if both have it.
 *
 * The limits include `paused`, `allow`, `window`, `readOnly`, `restartAfter`, the retention of backups, the accepted
 * `members:`, and options that were `false`. A new state directory has no accepted config, so it protects only against a
 * list of fewer than three members.
 *
 * @module
 */
import { resolve } from "node:path";
import type { BackupPolicy } from "../model/policy/backup_policy.ts";
import type { CutOffConfig } from "../model/policy/cut_off_config.ts";
import type { Policy } from "../model/facts/observation.ts";
import type { Config, ServiceConfig } from "./config.ts";
import { type ChangedKey, isCut } from "./outline.ts";
import { hostsOf } from "./shared_ports_and_paths.ts";

/** The parts of a policy that can forbid or delay a change. */
const LIMITS = [
  "paused",
  "allow",
  "window",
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
  readonly policy: Partial<Pick<Policy, typeof LIMITS[number] | "upgrade">>;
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
    policy: {
      ...Object.fromEntries(LIMITS.flatMap((key) => key in policy ? [[key, policy[key]]] : [])),
      ...policy.upgrade?.pause && { upgrade: { pause: policy.upgrade.pause } },
    },
    backup: policy.backup && localBackups(policy.backup, cwd),
    optionsOff: Object.keys(options).filter((key) => options[key] === false),
  };
}

const nodesOf = (service: ServiceConfig): readonly string[] => hostsOf(service).map(({ name }) => name);

function localBackups({ copyTo: _, dir, ...backup }: BackupPolicy, cwd: string): BackupPolicy {
  return { ...backup, ...dir !== undefined && { dir: resolve(cwd, dir) } };
}

/** What the services of an unconfirmed file have in common. */
export interface UnconfirmedFile {
  readonly cutOff: Pick<CutOffConfig, "path" | "lost" | "hasLostEndLine" | "lostServices">;
  readonly changed: readonly ChangedKey[];
  readonly nodes: Config["nodes"];
}

const NOT_ACCEPTED = "it is new in a config that may be truncated";

/**
 * The service of an unconfirmed config, with the members and limits that it had in the accepted one. So no member joins or
 * leaves for an edit, and a member whose line is lost is still repaired. A service that is new, or has none of its former
 * nodes, is only checked, because its limits are unknown.
 */
export function withLostLimits(
  written: ServiceConfig,
  limits: ServiceLimits | undefined,
  file: UnconfirmedFile,
): ServiceConfig {
  const members = limits?.members.flatMap((name) => file.nodes.find((node) => node.name === name) ?? []) ??
    [];
  if (limits === undefined || members.length === 0) {
    const { provision: _provision, publish: _publish, ...service } = written;
    return {
      ...service,
      policy: { ...service.policy, readOnly: NOT_ACCEPTED, backup: false, cutOff: file.cutOff },
    };
  }
  const changedAt = (...keys: readonly string[]): readonly ChangedKey[] =>
    keys.flatMap((key) => within(file.changed, `services.${written.name}.${key}`));
  const isKept = (...keys: readonly string[]): boolean => changedAt(...keys).length === 0;
  const { provision, publish, spares: writtenSpares, ...others } = written;
  const spares = writtenSpares?.filter(({ name }) =>
    limits.nodes.includes(name) && !limits.members.includes(name)
  );
  const service = { ...others, members, ...spares && { spares } };
  const options = changedAt("options", "nodeOptions");
  const hasLostAddress = nodesOf(service).some((node) =>
    ["host", "address"].some((key) => within(file.changed, `nodes.${node}.${key}`).length > 0)
  );
  return {
    ...service,
    ...provision && isKept("provision", "inventory") && { provision },
    ...publish && isKept("publish", "inventory") && { publish },
    options: { ...service.options, ...Object.fromEntries(limits.optionsOff.map((key) => [key, false])) },
    policy: {
      ...stricterPolicy(service.policy, limits, isKept),
      cutOff: {
        ...file.cutOff,
        lostNodes: limits.nodes.filter((node) => !nodesOf(service).includes(node)),
        ...(options.length > 0 || hasLostAddress) && { hasLostOptions: true },
        ...options.some(isCut) && { hasPartialOption: true },
        ...(options.some(({ how }) => how === "cutWithinLine") || hasLostAddress) && { hasWrongValue: true },
        ...!isKept("playbook") && { hasLostPlaybook: true },
      },
    },
  };
}

/** Optional work whose section has changed is turned off, because the section may lack its window. */
function stricterPolicy(written: Policy, limits: ServiceLimits, isKept: (key: string) => boolean): Policy {
  const { restartAfterMs, defrag, drill, reboot, stopDependents, skipStartCheck, confirmedCopy, ...policy } =
    written;
  const { restartAfterMs: formerRestartMs, ...former } = limits.policy;
  return {
    ...policy,
    ...former,
    ...policy.paused && { paused: true },
    ...policy.allow && { allow: policy.allow.filter((kind) => former.allow?.includes(kind) ?? true) },
    // `restartAfter: false` is the absence of this field.
    ...restartAfterMs !== undefined && formerRestartMs !== undefined && { restartAfterMs: formerRestartMs },
    ...defrag && isKept("policy.defrag") && { defrag },
    ...drill && isKept("policy.drill") && { drill },
    ...reboot && isKept("policy.reboot") && { reboot },
    ...stopDependents && isKept("policy.stopDependents") && { stopDependents },
    ...skipStartCheck && isKept("policy.startCheck") && { skipStartCheck },
    ...confirmedCopy !== undefined && isKept("confirmedCopy") && { confirmedCopy },
    ...!isKept("policy.removeUnfenced") && { removeUnfenced: false },
    ...!isKept("policy.backup") && { backup: limits.backup },
  };
}

/** The changed keys that are this key, a part of it, or a map that has it. */
const within = (changed: readonly ChangedKey[], key: string): readonly ChangedKey[] =>
  changed.filter(({ path }) => `${key}.`.startsWith(`${path}.`) || path.startsWith(`${key}.`));
