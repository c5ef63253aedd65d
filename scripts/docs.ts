/**
 * `deno task docs` writes the generated pages in docs/, and the generated comment of each built-in playbook. Tests check that
 * they are up to date.
 *
 * @module
 */
import { advisoriesPage } from "./docs/advisories.ts";
import { casesPage } from "./docs/cases.ts";
import { commandsPage } from "./docs/commands.ts";
import { configPage } from "./docs/config.ts";
import { exportsPage } from "./docs/exports.ts";
import { formatted } from "./docs/markdown.ts";
import { PLAYBOOK_FILES, withAdditionsComment } from "./docs/playbook_comments.ts";
import { withRuleKinds } from "./docs/rule_kinds.ts";

const inDocs = (name: string): URL => new URL(`../docs/${name}`, import.meta.url);

/** Returns the expected text of each generated page, by its file name in docs/. */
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
  for (const path of PLAYBOOK_FILES) {
    const file = new URL(`../${path}`, import.meta.url);
    await Deno.writeTextFile(file, withAdditionsComment(await Deno.readTextFile(file)));
  }
}
