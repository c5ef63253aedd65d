/**
 * docs/cases.md: what each case is, and its phases in every built-in playbook.
 *
 * @module
 */
import { cases } from "../../src/cli/help/explain_cases.ts";
import { type Case, isCase } from "../../src/model/runs/change.ts";
import { code } from "./markdown.ts";
import { builtInTables, listsOf } from "./tables.ts";

export function casesPage(): string {
  return [
    "# The cases",
    "<!-- Made by `deno task docs` from src/cli/help/explain_cases.ts and the built-in playbooks. -->",
    "Each change belongs to one case. Quorate makes repairs first, then removes dead members, and then adds new ones. " +
    "The lists show each [playbook's](playbooks.md#edit-a-built-in-playbook) phases; those in brackets run in parallel. " +
    "`quorate explain CASE` prints the steps for your config, with their ids, nodes, guards and commands.",
    ...Object.entries(cases).flatMap(([name, { when, does }]) => [
      `## ${name}`,
      `Due when ${when}. Quorate ${does}.`,
      ...isCase(name) ? [phases(name)] : [],
    ]),
  ].join("\n\n");
}

/** Playbooks with the same list share a line. */
function phases(kind: Case): string {
  const lists = Object.entries(builtInTables).flatMap(([name, one]) =>
    listsOf(one, kind).map(({ variant, order }) => ({
      name,
      variant: variant === "" ? "" : ` (${code(variant)})`,
      order: order.map((group) => group.length > 1 ? `[${group.join(", ")}]` : group.join()).join(", "),
    }))
  );
  return [...Map.groupBy(lists, ({ variant, order }) => variant + order).values()]
    .map((same) =>
      `- ${same.map(({ name }) => name).join(", ")}${same[0]?.variant}: ${code(same[0]?.order ?? "")}`
    )
    .join("\n");
}
