/**
 * The commands that write settings into etcd's config file. Only the changed values go to the node, and the file stays there.
 *
 * The test start reads an edited copy, so the file changes only after that test. Before an edit, Quorate records in
 * /run/quorate-etcd what the process has read. A run that is killed before the restart therefore leaves a visible
 * difference.
 *
 * The file keeps its comments, owner and mode. Quorate does not change a setting for which the file has no key, an
 * existing member's URLs and TLS settings, a section that is shared through a YAML anchor, or a file in `/run` or in
 * a container.
 *
 * @module
 */
import { type Command, type NodeFacts, parseVersion, type Settings, sh } from "quorate";
import type { EtcdOptions } from "../../options.ts";
import { otherName } from "../../versions/settings.ts";
import { CONFIG_MISSING, CONFIG_READ, type EtcdSettings } from "../sources.ts";
import { appliedValues } from "./defaults.ts";
import { jsonValue, pathOf } from "./keys.ts";

/** The path of the node's config file, if Quorate is able to edit or create it. */
export function editableConfigFile(
  settings: EtcdSettings | undefined,
  { container }: EtcdOptions,
): string | undefined {
  const path = settings?.[CONFIG_READ] ?? settings?.[CONFIG_MISSING];
  // A file in /run is generated at a boot or a start, which would undo the edit.
  const isLasting = path !== undefined && !/^\/(var\/run|run|dev|proc)\//.test(path);
  return isLasting && !container ? path : undefined;
}

/** Whether etcd reads two values of a key as the same. The empty text stands for a missing key. */
const isSameInFile = (key: string, one: string, other: string): boolean =>
  jsonValue(key, one) === jsonValue(key, other);

/** Those of the `wanted` settings that the node's file lacks, and that etcd of this version can get from a file. */
export function missingInFile(
  wanted: Settings,
  facts: Pick<NodeFacts, "settings"> | undefined,
  version: string | undefined,
): Settings {
  const present = appliedValues(facts?.settings ?? {}, version);
  return Object.fromEntries(
    Object.entries(wanted).filter(([key, value]) => {
      const current = present[key] ?? "";
      return pathOf(key, parseVersion(version)) !== undefined && !isSameInFile(key, current, value);
    }),
  );
}

/** The lines for edit.awk. An empty value removes the key. etcd 3.6 does not start with both names of a renamed key. */
const editsOf = (settings: Settings): readonly string[] =>
  Object.entries(settings).flatMap(([key, value]) => {
    const other = otherName(key);
    return [...other === undefined || other in settings ? [] : [[other, ""] as const], [key, value] as const];
  }).flatMap(([key, value]) => {
    const path = pathOf(key);
    return path === undefined ? [] : `${path}=${value === "" ? "" : jsonValue(key, value)}`;
  });

/** Writes these settings, and creates the file if it is missing. */
export const editCommand = (file: string, settings: Settings): Command =>
  sh`etcd_config_set ${file} ${editsOf(settings)}`;

/** The variables with which a test start gets these settings, while the file stays unchanged. They go before the command. */
export function testStartEdits(file: string | undefined, settings: Settings): Command {
  const edits = editsOf(settings);
  if (file === undefined || edits.length === 0) return sh``;
  return sh`etcd_config_file=${file} etcd_config_edits="$(printf '%s\\n' ${edits})" `;
}
