/**
 * Answers the completion scripts, which call `quorate __complete WORD…`. The last word is the one at the cursor.
 *
 * @module
 */
import { proposeCompletions } from "@stricli/core";
import { appFor } from "../app.ts";
import { commandAt, normalise } from "../argv.ts";
import { isCase } from "../../model/runs/change.ts";
import { cases } from "./explain_cases.ts";
import type { Cli } from "../cli.ts";

/** Prints one proposal on each line, followed by a tab and its description. */
export default async function complete(cli: Cli, words: readonly string[]): Promise<void> {
  // bash splits words at "=", so `--color=al` arrives as three words.
  const typed = words.filter((word, i) => word !== "=" || i === words.length - 1);
  const partial = typed.at(-1) === "=" ? "" : typed.at(-1) ?? "";
  const inputs = [...parserWords(typed.slice(0, -1), partial), partial];
  const proposals = await proposeCompletions(await appFor(inputs[0]), inputs, cli);
  // Flags are proposed only after a "-", so that they do not clutter the names.
  const shown = partial === "" ? proposals.filter((p) => p.kind !== "argument:flag") : proposals;
  const lines = new Set(shown.map((p) => `${p.completion}\t${briefOf(p.completion, p.brief)}`));
  cli.out.write([...lines].map((line) => line + "\n").join(""));
}

/** The words before the cursor, as the parser needs them. */
function parserWords(before: readonly string[], partial: string): readonly string[] {
  const hasCommand = commandAt(before) !== before.length;
  if (hasCommand) return normalise(before);
  // Only global flags may come before the command, so complete them as if the command were `validate`.
  return partial.startsWith("-") || awaitsValue(before) ? ["validate", ...before] : [];
}

/**
 * The description of a proposal. A case gets its own description, which is more useful than that of the argument of
 * `explain`.
 */
const briefOf = (word: string, brief: string): string =>
  isCase(word) ? cases[word].when : brief.split("\n", 1)[0] ?? "";

const awaitsValue = (before: readonly string[]): boolean =>
  ["-c", "--config", "--color", "--state"].includes(before.at(-1) ?? "") &&
  commandAt(before.slice(0, -1)) === before.length - 1;
