/**
 * The options of a simulated monitor. They come from its host's ceph.conf, and from the flags in Quorate's drop-in.
 * The config database is not simulated.
 *
 * @module
 */
import type { Settings } from "../../model/settings/settings.ts";
import { setKeys } from "../commands.ts";
import type { Host } from "../host.ts";
import type { ShellResult } from "../shell.ts";

type Files = ReadonlyMap<string, string>;

/** The config file of Ceph's clients. An operator creates it before the first monitor. */
export const CONFIG = "/etc/ceph/ceph.conf";

const FLAG = "--";
/** A flag with this prefix has a lower precedence than ceph.conf. */
const DEFAULT_FLAG = "--default-";

const select = (files: Files, isSelected: (key: string) => boolean): Settings =>
  Object.fromEntries(
    [...files].filter(([key]) => key !== CONFIG && isSelected(key))
      .map(([key, value]) => [key.replace(/^--(default-)?/, "").replaceAll("-", "_"), value]),
  );

export const inConfigFile = (files: Files): Settings => select(files, (key) => !key.startsWith(FLAG));

export const inDropIn = (files: Files): Settings => select(files, (key) => key.startsWith(FLAG));

/** The options of a monitor that starts with these files. */
export const optionsFrom = (files: Files): Settings => ({
  ...select(files, (key) => key.startsWith(DEFAULT_FLAG)),
  ...inConfigFile(files),
  ...select(files, (key) => !key.startsWith(DEFAULT_FLAG) && key.startsWith(FLAG)),
});

/** Replaces the drop-in. */
export function setFlags(host: Host, flags: readonly string[]): ShellResult {
  for (const key of host.env.keys()) if (key.startsWith(FLAG)) host.env.delete(key);
  return setKeys(host, flags);
}
