/**
 * Writes docs/exports.md from the groups of mod.ts.
 *
 * @module
 */
import { code, row } from "./markdown.ts";

/**
 * Internal helpers of the rules and reports. They are still exported only because an earlier release exported
 * them.
 */
export const INTERNAL: readonly string[] = [
  ...["changesMembership", "changesRecord", "effectTraits", "hostOf", "interrupts", "irreversible"],
  ...["keepsMarks", "putsAway", "quiet", "sideBySide", "touchesVotes", "preflightNodeOf", "votesByItself"],
  ...["Acting", "Asking", "baseId", "Common", "isActing", "isCases", "latesOf", "Written"],
  ...["probeText", "quorumText", "titleOf", "transferText", "whereText", "withInputText"],
];

/** The exports that most authors need, by purpose. */
const FIRST: readonly (readonly [purpose: string, names: readonly string[]])[] = [
  ["write a [plugin](plugins.md)", ["raftService", "sh"]],
  ["add a step to a [playbook](playbooks.md)", [
    "extend",
    "withHooks",
    "withTable",
    "step",
    "run",
    "node",
    "management",
    "nothing",
  ]],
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
  const deprecated = new Map(
    [...read("src/playbook/deprecated.ts").matchAll(/@deprecated Use (`\w+`)[^]*?^export \w+ (\w+)/gm)]
      .map(([, successor = "", name = ""]) => [name, successor]),
  );
  const supported = exportGroups().flatMap(({ title, names }) => {
    const own = names.filter((name) =>
      !INTERNAL.includes(name) && !deprecated.has(name) && !FIRST.some(([, first]) => first.includes(name))
    );
    return own.length === 0 ? [] : [`### ${title}`, listOf(own)];
  });
  return [
    '# Exports of "quorate"',
    "<!-- Generated from mod.ts by `deno task docs`. Do not edit. -->",
    "Most authors need only these names. After `quorate types`, your editor shows the documentation of each.",
    [row("to", "import"), row("-", "-"), ...FIRST.map(([to, names]) => row(to, names.map(code).join(", ")))]
      .join("\n"),
    "## Advanced",
    "These are supported too, and serve [the full contract](plugin-contract.md). Internal and deprecated names keep working, " +
    "but new code should not use them.",
    ...supported,
    "## Internal",
    "Quorate's own rules and reports use these names. A playbook or plugin does not need them.",
    listOf(INTERNAL),
    "## Deprecated",
    [row("name", "use instead"), row("-", "-"), ...[...deprecated].map(([name, use]) => row(code(name), use))]
      .join("\n"),
  ].join("\n\n");
}
