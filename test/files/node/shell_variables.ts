/** Finds the variables that a shell function reads without setting them, and those that its comment declares. */
import { parse, type SyntaxNode } from "unbash";
import { nodesIn } from "../../../src/authoring/load/shell_functions.ts";

export interface ShellFunction {
  readonly name: string;
  /** The variables that the function reads and does not set. */
  readonly inputs: readonly string[];
  readonly assigned: readonly string[];
  /**
   * The variables that the function declares in comment lines of the form `# Reads: one, other (from
   * SOURCE).`
   */
  readonly declared: readonly { readonly variable: string; readonly source: string }[];
}

/** Upper-case names are environment variables. */
const isOwnName = (name: string): boolean => /^[a-z]\w*$/.test(name);

function variablesRead(node: SyntaxNode): readonly string[] {
  if (node.type === "SimpleExpansion") return [node.text.slice(1)];
  if (node.type === "ParameterExpansion") return [node.parameter];
  return node.type === "ArithmeticWord" ? [node.value.replace(/^\$/, "")] : [];
}

function variablesSet(node: SyntaxNode): readonly string[] {
  if (node.type === "Assignment") return [node.name];
  if (node.type === "For") return [node.name.value];
  if (node.type !== "Command" || !["read", "local", "getopts"].includes(node.name?.value ?? "")) return [];
  return node.args.map(({ text }) => text);
}

function declarationsAtEnd(text: string): ShellFunction["declared"] {
  const lines = text.trimEnd().split("\n");
  const comment = lines.slice(lines.findLastIndex((line) => !line.startsWith("#")) + 1);
  return comment.filter((line) => line.startsWith("# Reads: "))
    .flatMap((line) => [...line.matchAll(/[:;] ([\w, ]+) \(from ([^)]+)\)/g)])
    .flatMap(([, names = "", source = ""]) => names.split(", ").map((variable) => ({ variable, source })));
}

export function functionsIn(text: string): readonly ShellFunction[] {
  return parse(text).commands.flatMap(({ command, pos }) => {
    if (command.type !== "Function") return [];
    const nodes = nodesIn(command.body);
    const assigned = new Set(nodes.flatMap(variablesSet));
    const read = new Set(nodes.flatMap(variablesRead).filter(isOwnName));
    return [{
      name: command.name.value,
      inputs: [...read.difference(assigned)].toSorted(),
      assigned: [...assigned],
      declared: declarationsAtEnd(text.slice(0, pos)),
    }];
  });
}
