/**
 * Turns flags, variables and the lines of settings files into facts.
 *
 * @module
 */
import { type Fact, maskedAs } from "./fact.ts";
import { type Gathered, linesOf, sectionsOf } from "./gather.ts";
import type { Secrets } from "./secrets.ts";

/** Splits a command line at the blanks outside quotes, and removes the quotes. */
export const wordsOf = (line: string): readonly string[] =>
  (line.match(/(?:[^\s"']+|"[^"]*"|'[^']*'|["'])+/g) ?? []).map((word) => word.replaceAll(/["']/g, ""));

const OWN_ID = /(node|broker|server|member|directory)[._-]?id$/i;

export function settingFact(secrets: Secrets, name: string, value: string, source?: string): Fact {
  return {
    topic: "setting",
    name,
    ...maskedAs(value, secrets.value(name, value)),
    ...source && { source },
    ...OWN_ID.test(name) && { isIndividual: true },
  };
}

/** Splits a command line into the flags that have a value, which count as settings, and the remaining words. */
export function splitFlags(
  words: readonly string[],
): { flags: (readonly [string, string])[]; rest: string[] } {
  const flags: (readonly [string, string])[] = [];
  const rest: string[] = [];
  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? "";
    const next = words[at + 1] ?? "-";
    const [, name, value = ""] = /^(--[\w.-]+|-D[\w.-]+|-XX:\w+)=(.*)$/s.exec(word) ??
      /^(-Xm[sx])(.+)$/.exec(word) ?? [];
    if (name !== undefined) flags.push([name, value]);
    else if (/^--[a-z][\w-]*$/.test(word) && !next.startsWith("-")) flags.push([word, words[++at] ?? ""]);
    else rest.push(word);
  }
  return { flags, rest };
}

/** The facts of one assignment. Its value may be a whole list of flags, such as the options of a JVM. */
export function assignmentFacts(
  secrets: Secrets,
  name: string,
  value: string,
  source?: string,
): readonly Fact[] {
  const hasFlags = /^-[-A-Za-z]/.test(value);
  // Test the name with a harmless value. That value is hidden only if the name itself suggests a secret.
  const hasSecretName = secrets.value(name, "0") !== "0";
  if (!hasFlags || hasSecretName) return [settingFact(secrets, name, value, source)];
  const { flags, rest } = splitFlags(wordsOf(value));
  // Prepend a dummy program name, because `command` never hides its first word.
  const shownRest = secrets.command(["program", ...rest]).slice("program ".length);
  return [
    { ...settingFact(secrets, name, "", source), ...maskedAs(rest.join(" "), shownRest) },
    ...flags.map(([flag, flagValue]) => settingFact(secrets, flag, flagValue, source)),
  ];
}

export function settingFacts({ asks, dataDir }: Gathered, secrets: Secrets): readonly Fact[] {
  const files = [...sectionsOf(asks, "settings"), ["the manifest", linesOf(asks.manifest?.out)] as const];
  return files.flatMap(([source, lines]) => {
    // A file in the data directory may repeat a key of the config file. Give its facts a suffix, so that they do not
    // override the config's value.
    const suffix = source.startsWith(`${dataDir}/`) ? " of the data" : "";
    return factsInFile(source, lines, suffix, secrets);
  });
}

const INI_SECTION = /^\s*\[([\w. -]+)\]\s*$/;
/** `KEY=VALUE`, `KEY: VALUE` and `- --flag=VALUE`, which covers environment files, properties, INI files and manifests. */
const ASSIGNMENT =
  /^\s*(?:export |- )?["']?(-{0,2}[A-Za-z][\w.-]{0,80}(?: [a-z]+){0,6})\s*(?:=(?!=)|: )\s*(\S.*?)\s*$/;
const QUOTED = /^(["'])(.*)\1;?$/;

function factsInFile(
  source: string,
  lines: readonly string[],
  suffix: string,
  secrets: Secrets,
): readonly Fact[] {
  let section = "";
  // A pod manifest has an environment variable's name on one line, and its value on the next.
  let pendingVariable = "";
  return lines.flatMap((line): readonly Fact[] => {
    section = INI_SECTION.exec(line)?.[1]?.concat("/") ?? section;
    const [, key, text = ""] = ASSIGNMENT.exec(line) ?? [];
    if (key === undefined) return [];
    const value = text.replace(QUOTED, "$2");
    const name = key === "value" ? pendingVariable || key : key;
    pendingVariable = key === "name" && /^\w+$/.test(value) ? value : "";
    const namesListItem = key === "name" && /^\s*- /.test(line);
    if (namesListItem) return [];
    const isImageName = key === "image" && /^[\w./:-]+$/.test(value);
    if (isImageName) return [{ topic: "setting", name, value, source }];
    return assignmentFacts(secrets, section + name, value, source).map((fact) => ({
      ...fact,
      name: fact.name + suffix,
    }));
  });
}
