/**
 * Names the settings of a process, of a next start and of the config as the table does.
 *
 * @module
 */
import type { GivenSetting, GivenSettings, Settings, Version } from "quorate";
import type { EtcdOptions } from "../options.ts";
import { orderedBy, settingsOfVariable } from "./table_names.ts";

export type Variable = readonly [key: string, given: GivenSetting];

/** These variables as this version reads them. etcd ignores an empty one. */
export const givenSettings = (
  variables: readonly Variable[],
  version: Version | undefined,
): GivenSettings =>
  Object.fromEntries(
    variables.filter(([, { value, apparent }]) => value !== "" || apparent !== undefined).flatMap((
      [key, given],
    ) => settingsOfVariable(key, given.value, version).map(([name, value]) => [name, { ...given, value }])),
  );

/** What `options.env` orders. The check translates a container's paths to those of the host, so they cannot be compared. */
export const configuredSettings = ({ env, container }: EtcdOptions): Settings =>
  orderedBy(
    Object.fromEntries(Object.entries(env).filter(([, value]) => !container || !value.includes("/"))),
  );
