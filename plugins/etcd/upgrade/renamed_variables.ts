/**
 * Some variables have another name in the next version of etcd, which ignores the old name. Quorate renames
 * the variables of `options.env` in the environment file, right before the member restarts with that version.
 * If an operator wrote such a variable, the change is refused instead (`forbids.ts`).
 *
 * The former version can still start: 3.6 has both names, and the versions before and after it ignore unknown
 * variables.
 *
 * @module
 */
import {
  configures,
  given,
  type HostNode,
  node,
  parseVersion,
  run,
  sh,
  step,
  text,
  type Version,
} from "quorate";
import { inFile } from "../settings/drift.ts";
import type { EtcdOptions } from "../options.ts";
import type { Context } from "../context.ts";
import { configFileOf, type EtcdSettings } from "../settings/sources.ts";
import { namedForVersion, otherName } from "../versions/settings.ts";

/** The variables to rename before this version starts, as pairs of the current name and the new name. */
export function renames(
  { configureMembers, env }: EtcdOptions,
  settings: EtcdSettings,
  version: Version | undefined,
): readonly (readonly [string, string])[] {
  if (!configureMembers || !inFile(settings) || configFileOf(settings) !== undefined) return [];
  return Object.keys(namedForVersion(env, version, settings)).flatMap((name) => {
    const former = otherName(name);
    if (former === undefined) return [];
    const hasOnlyFormerName = settings[former] !== undefined && settings[name] === undefined;
    return hasOnlyFormerName ? [[former, name] as const] : [];
  });
}

/** The settings of a node as they are after these renames. */
export const renamed = (
  settings: EtcdSettings,
  pairs: readonly (readonly [string, string])[],
): EtcdSettings =>
  Object.fromEntries(
    Object.entries(settings).map(([key, value]) => [
      pairs.find(([former]) => former === key)?.[1] ?? key,
      value,
    ]),
  );

/** Renames the variables on the node of a member that is about to restart with this version. */
export function renameOn(host: HostNode, version: string, { seen, options }: Context) {
  const pairs = renames(options, seen.nodes[host.name]?.settings ?? {}, parseVersion(version));
  const words = pairs.map(([former, name]) => text`${former}=${name}`);
  const summary = pairs.map(([former, name]) => `${former} to ${name}`).join(", ");
  return given(pairs.length > 0, () => [
    step(`rename:${host.name}`, run(sh`etcd_rename ${options.envFile} ${words}`), {
      title: `rename ${summary} in ${options.envFile}`,
      on: node(host),
      effect: configures(host, "unchanged"),
      idempotent: true,
    }),
  ]);
}
