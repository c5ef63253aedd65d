/**
 * Turns the repair options of an assessment into commands that the operator can paste. It adds no advice.
 *
 * @module
 */
import { PROCEDURES } from "../model/advice/advice_steps.ts";
import type { Way } from "../model/advice/way.ts";
import { quote } from "../playbook/dsl/render.ts";
import { sentence } from "./sentence.ts";

/** How the operator has selected the cluster. A suggested command must select the same cluster. */
export interface Invocation {
  /** Without a config: the flags that found the cluster, such as "--from n1". */
  readonly search?: string | undefined;
  /** The arguments that select the config and the state directory, such as `["-c", "site.yaml"]`. */
  readonly args?: readonly string[] | undefined;
  /** Set if the members are only a guess from the settings: the commands that repeat the search with one more host. */
  readonly widerSearch?: readonly string[] | undefined;
  /** The node that this command explains. No advice refers to the command that is running. */
  readonly explained?: string | undefined;
}

/** A command of Quorate for the config of this invocation. */
const commandLine = (words: readonly string[], { args = [] }: Invocation): string =>
  ["quorate", ...words, ...args].map(quote).join(" ");

/** The config options that a repair sets, as `--option` flags for a search, so that no editor is needed. */
const optionFlags = ({ remedies }: Pick<Way, "remedies">): string =>
  remedies.flatMap((remedy) =>
    remedy.do === "set" && remedy.key.startsWith("options.") && typeof remedy.value !== "object"
      ? ` --option ${quote(`${remedy.key.slice("options.".length)}=${remedy.value}`)}`
      : []
  ).join("");

/**
 * The commands for one repair option. They are not joined with `&&`, because `init` exits with 2 to 4 if the cluster
 * needs a repair.
 */
export function commandsOf(
  service: string,
  way: Pick<Way, "command" | "remedies" | "widensSearch">,
  invocation: Invocation,
): readonly string[] {
  if (way.widensSearch) return invocation.widerSearch ?? [];
  const search = invocation.search && invocation.search + optionFlags(way);
  if (search && way.command?.[0] === "audit") return [`quorate audit ${search}`];
  if (way.command === undefined) {
    return [search ? `quorate audit ${search}` : commandLine(["status", service], invocation)];
  }
  return [...search ? [`quorate init ${search}`] : [], commandLine(way.command, invocation)];
}

/**
 * Adapts the commands in a text to the invocation. Without a config, `explain` gets the same search flags as `audit`, and a
 * restart needs `init` first.
 */
export function withSearch(advice: string, { search, explained }: Invocation): string {
  const running = `\`quorate explain ${explained}\``;
  const text = advice.replaceAll(`with ${running}`, "above").replaceAll(running, "the evidence above");
  if (search === undefined) return text;
  const withNode = (command: string, topic: string): string =>
    PROCEDURES.some((name) => name === topic) ? command : `\`quorate explain ${topic} ${search}\``;
  return text.replaceAll(/`quorate explain (?!S\d)([^\s`]+)`/g, withNode)
    .replaceAll("`quorate status` shows", () => `\`quorate audit ${search}\` shows`)
    .replace(/(?<=with |run )(?=`quorate (maintain|restart) )/, () => `\`quorate init ${search}\`, then `);
}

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
  // After a shell command, the next sentence needs its own paragraph.
  const endsWithCommand = /\n|[^.:?]$/.test(instruction);
  return {
    paragraphs: endsWithCommand ? [instruction, then] : [`${instruction} ${then}`],
    commands,
  };
}
