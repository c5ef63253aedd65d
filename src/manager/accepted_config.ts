/**
 * The record of the config file that a run has last accepted. It shows whether the file has lost its end since, and
 * which lists of fewer than three members an operator has confirmed.
 *
 * @module
 */
import { join } from "node:path";
import * as v from "valibot";
import { hashOf } from "../alerts/problems.ts";
import type { Config, ServiceConfig } from "../config/config.ts";
import { limitsOf, type ServiceLimits, type UnconfirmedFile, withLostLimits } from "../config/lost_limits.ts";
import {
  changedKeys,
  type ConfigOutline,
  isCut,
  type KeyTree,
  lostEndOf,
  outlineOf,
} from "../config/outline.ts";
import { cutOffRefusal } from "../model/policy/cut_off_config.ts";
import { MIN_MEMBERS } from "../model/quorum/quorum.ts";
import type { Refusal } from "../model/problems/refusal.ts";
import { statePaths } from "../state/paths.ts";
import { storedRecord } from "../state/record.ts";

interface AcceptedConfig {
  readonly outline: ConfigOutline;
  readonly services: Readonly<Record<string, ServiceLimits>>;
  /** By service: the short list of members that an operator has confirmed. It is dropped when the list changes. */
  readonly confirmedMembers: Readonly<Record<string, string>>;
}

/** A config file that has loaded. */
interface ConfigFile {
  /** The absolute path. */
  readonly path: string;
  readonly text: string;
  readonly config: Config;
}

const keyTree: v.GenericSchema<KeyTree> = v.union([
  v.string(),
  v.number(),
  v.record(v.string(), v.lazy(() => keyTree)),
]);
const limitsShape = v.object({
  policy: v.object({ paused: v.boolean(), allow: v.optional(v.array(v.string())) }),
  backup: v.union([v.literal(false), v.object({ keep: v.number() })]),
  optionsOff: v.array(v.string()),
  members: v.array(v.string()),
  nodes: v.array(v.string()),
});
const schema = v.object({
  outline: v.object({
    lines: v.array(v.tuple([v.number(), v.number()])),
    endsWithNewline: v.boolean(),
    keys: keyTree,
    last: v.optional(v.object({
      levels: v.array(v.array(v.string())),
      openLevels: v.number(),
      lastLength: v.number(),
      isUnterminated: v.boolean(),
    })),
  }),
  services: v.record(v.string(), v.custom<ServiceLimits>((value) => v.is(limitsShape, value))),
  confirmedMembers: v.record(v.string(), v.string()),
});

/** The record's file in the state directory `dir`, for the config file at the absolute `path`. */
export const acceptedConfigPath = (dir: string, path: string): string =>
  join(statePaths(dir).acceptedConfigs, `${hashOf(path)}.json`);

const recordOf = (dir: string, path: string) =>
  storedRecord<AcceptedConfig>(acceptedConfigPath(dir, path), schema);

const membersOf = ({ members }: ServiceConfig): string => members.map(({ name }) => name).sort().join();

/** The service, with the permission to shrink to its present list of members. */
export const withShrinkConfirmed = (service: ServiceConfig): ServiceConfig =>
  service.members.length >= (service.policy.minMembers ?? MIN_MEMBERS)
    ? service
    : { ...service, policy: { ...service.policy, minMembers: service.members.length } };

/**
 * The config as runs must use it: held back if it looks cut off, and otherwise with the confirmed shrinks. `isComplete`:
 * an operator says that the file is not cut off. Without a readable record, the config is returned as it is.
 */
export function comparedWithAccepted(file: ConfigFile, dir: string, isComplete: boolean): Config {
  const { config } = file;
  const accepted = recordOf(dir, file.path).read().value;
  if (accepted === undefined) return config;
  const unconfirmed = isComplete ? undefined : unconfirmedFile(file, accepted);
  if (unconfirmed === undefined) {
    const services = config.services.map((service) =>
      accepted.confirmedMembers[service.name] === membersOf(service) ? withShrinkConfirmed(service) : service
    );
    return { ...config, services };
  }
  const limits = new Map(Object.entries(accepted.services));
  const services = config.services.map((service) =>
    withLostLimits(service, limits.get(service.name), unconfirmed)
  );
  // Half a URL may name another host, and half a command may do anything.
  const hasHalfReceiver = unconfirmed.changed.some((key) =>
    isCut(key) && /^alerts\.(?!(receivers\.[^.]+\.)?(on|timeout)$)/.test(key.path)
  );
  const { alerts, ...others } = config;
  return { ...others, services, ...alerts && !hasHalfReceiver && { alerts } };
}

/** Undefined unless the file looks cut off. */
function unconfirmedFile(
  { path, text, config }: ConfigFile,
  accepted: AcceptedConfig,
): UnconfirmedFile | undefined {
  const outline = outlineOf(text, config);
  const lostEnd = lostEndOf(accepted.outline, outline, text);
  if (lostEnd === undefined) return undefined;
  const changed = changedKeys(accepted.outline, outline);
  const services = new Map(config.services.map((service) => [service.name, service]));
  const lostMembers = Object.entries(accepted.services).filter(([name, { members }]) =>
    members.some((member) => services.get(name)?.members.every((node) => node.name !== member))
  );
  const lost = [
    ...lostMembers.map(([name]) => `services.${name}.members`),
    ...changed.filter(({ how }) => how !== "edited").map((key) => key.path),
  ];
  if (lostEnd === "lastEntries" && lost.length === 0) return undefined;
  // A file that ends with `# end` is trusted, unless that would end a limit or remove a member.
  if (lostEnd === "appendedEntries" && lost.every((key) => /^(alerts|metrics)\b/.test(key))) return undefined;
  const lostServices = Object.keys(accepted.services).filter((name) => !services.has(name));
  const cutOff = { path, lost, lostServices, ...lostEnd === "endLine" && { hasLostEndLine: true as const } };
  return { cutOff, changed, nodes: config.nodes };
}

/** The problem of a compared config that looks cut off. It is that of the last service, which a cut damages. */
export function cutOffRefusalOf({ services }: Config): Refusal | undefined {
  const last = services.at(-1);
  return last?.policy.cutOff && cutOffRefusal(last.policy.cutOff, last.name);
}

/**
 * Records the file as accepted, unless it looks cut off. `shrinking` names the services whose lists of members an
 * operator has just confirmed. Throws the file system's error.
 */
export async function acceptConfig(
  { path, text, config }: ConfigFile,
  { dir, cwd }: { readonly dir: string; readonly cwd: string },
  shrinking: readonly string[],
): Promise<void> {
  if (config.services.some(({ policy }) => policy.cutOff !== undefined)) return;
  const record = recordOf(dir, path);
  const before = record.read().value?.confirmedMembers ?? {};
  const confirmed = config.services.filter((service) =>
    service.members.length < MIN_MEMBERS &&
    (shrinking.includes(service.name) || before[service.name] === membersOf(service))
  );
  const accepted = {
    outline: outlineOf(text, config),
    services: Object.fromEntries(config.services.map((service) => [service.name, limitsOf(service, cwd)])),
    confirmedMembers: Object.fromEntries(confirmed.map((service) => [service.name, membersOf(service)])),
  };
  if (!record.holds(accepted)) await record.write(accepted);
}
