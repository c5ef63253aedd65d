/**
 * Turns the ways out of an assessment into commands that the operator can paste. It adds no advice.
 *
 * @module
 */
import type { WayBack } from "../model/audit.ts";
import type { Way } from "../model/way.ts";
import { quote } from "../playbook/dsl/render.ts";
import { sentence } from "./sentence.ts";

/** How the operator has named the cluster. A pasted command must find the same one. */
export interface Invocation {
  /** There is no config, and these flags have found the cluster: "--from n1". */
  readonly search?: string | undefined;
  /** The arguments that select the config and the state directory, such as `["-c", "site.yaml"]`. */
  readonly args?: readonly string[] | undefined;
  /** The members are only a guess from the settings. These commands repeat the search with one more host. */
  readonly widerSearch?: readonly string[] | undefined;
}

/** A command of Quorate for the config of this invocation. */
const commandLine = (words: readonly string[], { args = [] }: Invocation): string =>
  ["quorate", ...words, ...args].map(quote).join(" ");

/** The options that a way sets, as flags of a search, so that no editor is needed. */
const optionFlags = ({ remedies }: Way): string =>
  remedies.flatMap((remedy) =>
    remedy.do === "set" && remedy.key.startsWith("options.") && typeof remedy.value !== "object"
      ? ` --option ${quote(`${remedy.key.slice("options.".length)}=${remedy.value}`)}`
      : []
  ).join("");

/** The commands are not joined with `&&`, because `init` exits with 2 to 4 if the cluster needs a repair. */
function commandsOf(service: string, way: Way, invocation: Invocation): readonly string[] {
  if (way.widensSearch) return invocation.widerSearch ?? [];
  const search = invocation.search && invocation.search + optionFlags(way);
  if (search && way.command?.[0] === "audit") return [`quorate audit ${search}`];
  if (way.command === undefined) {
    return [search ? `quorate audit ${search}` : commandLine(["status", service], invocation)];
  }
  return [...search ? [`quorate init ${search}`] : [], commandLine(way.command, invocation)];
}

/** Without a config, `explain` finds the cluster as `audit` has, and a restart needs `init` first. */
export function withSearch(text: string, { search }: Invocation): string {
  if (search === undefined) return text;
  return text.replaceAll(/`(quorate explain (?!S\d)[^\s`]+)`/g, (_, command) => `\`${command} ${search}\``)
    .replaceAll("`quorate status` shows", () => `\`quorate audit ${search}\` shows`)
    .replace(/(?<=with )(?=`quorate (maintain|restart) )/, () => `\`quorate init ${search}\`, then `);
}

/** A way as `audit -o json` prints it. */
export const wayBack = (service: string, way: Way, invocation: Invocation): WayBack => ({
  rung: way.rung,
  text: withSearch(way.text, invocation),
  ...way.loses !== null && { loses: way.loses },
  preconditions: way.preconditions,
  commands: commandsOf(service, way, invocation),
});

/** What the operator does by hand, if anything, and the commands that follow. */
export function actionOf(
  service: string,
  way: Way,
  invocation: Invocation,
): { readonly paragraphs: readonly string[]; readonly commands: readonly string[] } {
  const commands = commandsOf(service, way, invocation);
  if (way.instruction === undefined) return { paragraphs: [], commands };
  const instruction = sentence(withSearch(way.instruction.trimEnd(), invocation));
  if (way.widensSearch) return { paragraphs: [instruction], commands };
  const then = way.command === undefined ? "Then check again:" : "Then run:";
  // An instruction of several lines ends with a shell command, to which nothing may be added.
  return {
    paragraphs: instruction.includes("\n") ? [instruction, then] : [`${instruction} ${then}`],
    commands,
  };
}
