/**
 * Writes docs/exports.md from the groups of mod.ts.
 *
 * @module
 */
import { code, row } from "./markdown.ts";
import { shellFunctionsSection } from "./shell_functions.ts";

/** The exports that most authors need, by purpose. */
const FIRST: readonly (readonly [purpose: string, names: readonly string[]])[] = [
  ["write a [plugin](plugins.md)", ["raftService", "sh"]],
  ["add a step to a [playbook](playbooks.md)", [
    "extend",
    "withHooks",
    "withTable",
    "local",
    "webhook",
    "step",
    "run",
    "node",
    "management",
    "nothing",
  ]],
  ["make a [probe](playbooks.md#make-a-probe)", ["answers", "not", "all", "any"]],
];

const read = (path: string): string => Deno.readTextFileSync(new URL(`../../${path}`, import.meta.url));

/** The names that mod.ts exports, under the comment that starts their group. */
export const exportGroups = (): readonly { readonly title: string; readonly names: readonly string[] }[] =>
  read("mod.ts").split(/^\/\/ /m).slice(1).map((group) => ({
    title: group.slice(0, group.indexOf("\n")).replace(/\.$/, ""),
    names: [...group.matchAll(/\{([^}]*)\} from/g)].flatMap(([, list = ""]) =>
      list.match(/\w+(?=\s*(?:,|$))/g) ?? []
    ),
  }));

const listOf = (names: readonly string[]): string =>
  `${names.toSorted((a, b) => a.localeCompare(b, "en")).map(code).join(", ")}.`;

export function exportsPage(): string {
  const supported = exportGroups().flatMap(({ title, names }) => {
    const own = names.filter((name) => !FIRST.some(([, first]) => first.includes(name)));
    return own.length === 0 ? [] : [`### ${title}`, listOf(own)];
  });
  return [
    '# Exports of "quorate"',
    "<!-- Generated from mod.ts by `deno task docs`. Do not edit. -->",
    "Most authors need only these names. After `quorate types`, your editor shows the documentation of each.",
    [row("to", "import"), row("-", "-"), ...FIRST.map(([to, names]) => row(to, names.map(code).join(", ")))]
      .join("\n"),
    "## Advanced",
    "These are supported too, and serve [the full contract](plugins.md#the-full-contract).",
    ...supported,
    ...shellFunctionsSection(),
  ].join("\n\n");
}
