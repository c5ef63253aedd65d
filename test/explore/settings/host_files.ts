/**
 * Edits the files of a member as its operator would, and reads how its process was started.
 *
 * @module
 */
import type { Cluster } from "../types.ts";
import type { Values, Way } from "./types.ts";

/** Rewrites a file in place, so that it keeps its owner and mode. A missing file counts as empty. */
async function editFile(
  { lab }: Cluster,
  host: string,
  path: string,
  edit: (text: string) => string,
): Promise<void> {
  const before = await lab.must(host, `[ ! -e ${path} ] || cat ${path}`);
  await lab.must(host, `mkdir -p $(dirname ${path}) && cat >${path}`, { stdin: `${edit(before)}\n` });
}

/** The way that gives settings by an edit of this file. */
export const editing = (path: string, edit: (values: Values) => (text: string) => string): Way => ({
  give: (cluster, host, values) => editFile(cluster, host, path, edit(values)),
});

/** Sets keys in a file with one key on each line, and replaces their former lines. */
export const withLines = (values: Values, separator = "=") => (text: string): string =>
  [
    ...text.split("\n").filter((line) =>
      !Object.keys(values).some((key) => line.startsWith(key + separator))
    ),
    ...Object.entries(values).map(([key, value]) => key + separator + value),
  ].join("\n");

/** Adds words to a variable in an environment file. */
export const withWords = (variable: string, words: readonly string[]) => (text: string): string => {
  const former = pairsIn(text)[variable]?.replaceAll('"', "");
  return withLines({ [variable]: `"${[former ?? [], words].flat().join(" ")}"` })(text);
};

/** Inserts words after the first match. Throws if there is none, because the setting would silently be missing. */
export const withWordsAfter = (place: RegExp, words: readonly string[]) => (text: string): string => {
  if (!place.test(text)) throw new Error(`No line matches ${place} in:\n${text}`);
  return text.replace(place, (found) => [found, ...words].join(" "));
};

/** The path of the operator's own drop-in. */
export const dropInOf = (unit: string): string => `/etc/systemd/system/${unit}.d/tuning.conf`;

/** Adds `Environment=` lines to a drop-in. */
export const withEnvironment = (values: Values) => (text: string): string =>
  [text || "[Service]", ...Object.entries(values).map(([name, value]) => `Environment="${name}=${value}"`)]
    .join("\n");

/** Reads lines of the form `KEY=VALUE`, or with another separator. The last line of a key wins. */
export const pairsIn = (text: string, separator = "="): Values =>
  Object.fromEntries(
    text.matchAll(new RegExp(`^([^#\\s${separator}]+) *${separator} *(.*)$`, "gm"))
      .map(([, key = "", value = ""]) => [key, value]),
  );

export const withKeys = (values: Values, rename: (key: string) => string): Values =>
  Object.fromEntries(Object.entries(values).map(([key, value]) => [rename(key), value]));

export interface Process {
  readonly words: readonly string[];
  readonly environment: Values;
}

/** The oldest process of the service on a host. */
export async function processOn({ lab, process }: Cluster, host: string): Promise<Process> {
  const read = (file: string) => lab.must(host, `tr '\\0' '\\n' </proc/$(pgrep -xo ${process})/${file}`);
  const [words, environment] = await Promise.all([read("cmdline"), read("environ")]);
  return { words: words.split("\n"), environment: pairsIn(environment) };
}
