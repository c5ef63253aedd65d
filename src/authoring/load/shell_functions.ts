/**
 * Rewrites the shell functions of a custom plugin in the layout of Quorate's own. Everything that selects, shortens or prints
 * functions can then work by lines, and only a run with a custom plugin needs a parser.
 *
 * @module
 */
import { forEachChild, parse, type Statement, type SyntaxNode } from "unbash";
import type { Service } from "../../playbook/contract/plugin.ts";
import { quote } from "../../playbook/dsl/render.ts";
import { systemd } from "../../supervisors/systemd/mod.ts";

/** A node of the syntax tree, and all nodes below it. */
export function nodesIn(root: SyntaxNode): readonly SyntaxNode[] {
  const nodes: SyntaxNode[] = [];
  const visit = (node: SyntaxNode): void => {
    nodes.push(node);
    forEachChild(node, visit);
  };
  visit(root);
  return nodes;
}

interface ShellFunction {
  readonly name: string;
  /** The compound command, with its redirections and here-documents. */
  readonly body: string;
  /** Its quoted text or its here-documents have lines that look like indentation or comments. */
  readonly hasVerbatimLines: boolean;
}

interface Definitions {
  readonly functions: readonly ShellFunction[];
  /** The commands outside any function. No node gets them. */
  readonly others: readonly string[];
}

/** Splits shell text into its functions. Returns undefined if the text has a syntax error. */
export function definitionsIn(shell: string): Definitions | undefined {
  const { commands, errors = [] } = parse(shell);
  if (errors.length > 0) return undefined;
  return {
    functions: commands.flatMap((statement) => functionOf(statement, shell) ?? []),
    others: commands.filter(({ command }) => command.type !== "Function")
      .map(({ pos, end }) => shell.slice(pos, end)),
  };
}

function functionOf({ command }: Statement, shell: string): ShellFunction | undefined {
  if (command.type !== "Function") return undefined;
  const { pos, end } = command.body;
  const nodes = nodesIn(command.body);
  // A here-document that begins on the last line of a function follows the function.
  const following = nodes.filter((node) => node.type === "HereDoc").filter(({ body }) => body.pos >= end)
    .map(({ body, closing }) => shell.slice(body.pos, (closing ?? body).end));
  return {
    name: command.name.value,
    body: [shell.slice(pos, end), ...following].join("\n"),
    hasVerbatimLines: nodes.some((node) =>
      (node.type === "Word" || node.type === "HereDocBody") && /^(?:\t|\s*#)/m.test(node.text)
    ),
  };
}

function inOwnLayout({ name, body, hasVerbatimLines }: ShellFunction): string {
  const hasBrackets = /^[{(]\n[\s\S]*\n[)}]$/.test(body);
  const inner = hasBrackets ? body.slice(2, -2) : body;
  if (hasVerbatimLines || /^[)}]$/m.test(inner)) {
    // The empty quotes keep each line from being taken for a comment, for indentation, or for the end of the function.
    return `${name}() {\n\teval ${quote(body).replaceAll("\n", "\n''")}\n}\n`;
  }
  return hasBrackets ? `${name}() ${body}\n` : `${name}() {\n\t${body}\n}\n`;
}

/**
 * Whether the functions already have Quorate's layout; false if that is in doubt. Most plugins have it, which saves the
 * parser's 10 ms in each run.
 */
function hasOwnLayout(shell: string): boolean {
  const isSimple = (line: string): boolean =>
    !/\(\s*\)|\bfunction\s|<</.test(line) &&
    !/["']/.test(line.replaceAll(/\\.|"(?:\\.|[^"\\])*"|'[^']*'/g, ""));
  const rest = shell.replaceAll(/^[ \t]*#.*/gm, "").replaceAll(
    /^\w+\(\) [{(]\n((?:[ \t].*\n|\n)*)[)}]$/gm,
    (whole, body: string) => body.split("\n").every(isSimple) ? "" : whole,
  );
  return rest.trim() === "";
}

const rewritten = new Map<string, string>();

/** Text with a syntax error stays as it is: the error may be in a function that no command needs. `quorate check` reports it. */
export const normalizedShell = (shell: string): string =>
  rewritten.getOrInsertComputed(
    shell,
    () => hasOwnLayout(shell) ? shell : definitionsIn(shell)?.functions.map(inOwnLayout).join("") ?? shell,
  );

/** The same service, with the functions of its plugin and its supervisor in Quorate's layout. */
export function withNormalizedShell(service: Service): Service {
  const { shell = "", supervisor } = service;
  return {
    ...service,
    shell: normalizedShell(String(shell)),
    ...supervisor && {
      supervisor: {
        ...supervisor,
        shell: normalizedSupervisorShell(supervisor.shell),
        overrides: normalizedShell(supervisor.overrides ?? ""),
      },
    },
  };
}

/** A supervisor may begin with systemd's functions, which need no parser. */
const normalizedSupervisorShell = (shell: string): string =>
  shell.startsWith(systemd.shell)
    ? `${systemd.shell}\n${normalizedShell(shell.slice(systemd.shell.length))}`
    : normalizedShell(shell);
