/**
 * Normalizes versions, and the options that say how to install them.
 *
 * @module
 */
import { resolve } from "node:path";
import type { Options } from "../playbook/contract/options.ts";
import { checksumLine } from "../playbook/standard/install_source.ts";
import { badKey, type ConfigFinding, type Place } from "./source_positions.ts";

/** Removes the `v` of a release tag: `v3.5.33` becomes `3.5.33`. */
export const withoutV = (version: string): string => version.replace(/^v(?=\d+\.\d)/, "");

/** The options that `ProgramSources` names: their keys are versions. */
const SOURCES = ["archives", "installCommands"] as const;

const textsOf = (option: Options[string]): readonly (readonly [string, string])[] | undefined => {
  if (typeof option !== "object") return undefined;
  const all = Object.entries(option);
  return all.every((entry): entry is [string, string] => typeof entry[1] === "string") ? all : undefined;
};

export const installCommandsOf = ({ installCommands }: Options): Readonly<Record<string, string>> =>
  Object.fromEntries(textsOf(installCommands) ?? []);

/** The options with plain versions, and with archives by their absolute paths. Relative ones start at `folder`. */
export function withSources(options: Options, folder: string): Options {
  const placed = (line: string): string => {
    const file = checksumLine(line);
    if (file === undefined || !/^[0-9a-f]{64}$/i.test(file.sha256)) return line;
    return `${file.sha256.toLowerCase()}  ${
      file.path.startsWith("/") ? file.path : resolve(folder, file.path)
    }`;
  };
  const changed = SOURCES.flatMap((name) => {
    const texts = textsOf(options[name])?.map(([version, text]) => [
      withoutV(version),
      name === "archives" ? text.split("\n").map(placed).join("\n") : text,
    ]);
    return texts === undefined ? [] : [[name, Object.fromEntries(texts)]];
  });
  return changed.length === 0 ? options : { ...options, ...Object.fromEntries(changed) };
}

/** Reports a version that is listed both with and without its `v`. */
export function* versionsTwice(options: Options, place: Place): Generator<ConfigFinding> {
  for (const name of SOURCES) {
    const versions = new Set(textsOf(options[name])?.map(([version]) => version));
    for (const version of versions) {
      if (version === withoutV(version) || !versions.has(withoutV(version))) continue;
      yield badKey([...place, name, version], `${withoutV(version)} is given twice`, "one of the two");
    }
  }
}
