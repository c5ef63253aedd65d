/**
 * Writes the pages in docs/ that are made of the program itself: `deno task docs`. A test holds them to it.
 *
 * @module
 */
import { advisoriesPage } from "./docs/advisories.ts";
import { casesPage } from "./docs/cases.ts";
import { commandsPage } from "./docs/commands.ts";
import { configPage } from "./docs/config.ts";
import { exportsPage } from "./docs/exports.ts";
import { formatted } from "./docs/markdown.ts";
import { withRuleKinds } from "./docs/rule_kinds.ts";

const inDocs = (name: string): URL => new URL(`../docs/${name}`, import.meta.url);

/** The pages as they should be, by their names in docs/. */
export async function pages(): Promise<Readonly<Record<string, string>>> {
  return {
    "advisories.md": await formatted(advisoriesPage()),
    "commands.md": await formatted(await commandsPage()),
    "config.md": await formatted(configPage()),
    "cases.md": await formatted(casesPage()),
    "exports.md": await formatted(exportsPage()),
    "refusals.md": await formatted(withRuleKinds(await Deno.readTextFile(inDocs("refusals.md")))),
  };
}

if (import.meta.main) {
  for (const [name, text] of Object.entries(await pages())) {
    await Deno.writeTextFile(inDocs(name), text);
  }
}
