/**
 * Lets the shell of this machine parse scripts, without running them. The parser library accepts all of bash, which a node's `sh`
 * may not be.
 *
 * @module
 */
import { parse } from "unbash";
import { here } from "../../manager/local_exec.ts";
import { quote } from "../../playbook/dsl/render.ts";
import { nodesIn } from "../load/shell_functions.ts";
import type { AuthoringFinding } from "./finding.ts";
import type { Script } from "./scripts.ts";

interface Syntax {
  /** The shell that has parsed the scripts; undefined if none could run. */
  readonly shell: string | undefined;
  readonly findings: readonly AuthoringFinding[];
}

interface Fault {
  readonly line: number;
  readonly message: string;
}

/** Prints the name of the shell, and then the error of each script. Each ends with a NUL byte. */
const PARSE = `shell=sh
! command -v dash >/dev/null || shell=dash
printf '%s\\0' "$shell"
parse() {
	error=$(printf '%s\\n' "$1" | "$shell" -n 2>&1) && error=''
	printf '%s\\0' "$error"
}
`;

export async function checkSyntax(scripts: readonly Script[]): Promise<Syntax> {
  const calls = scripts.map(({ text }) => `parse ${quote(text)}\n`).join("");
  const reply = await here(PARSE + calls, { timeoutMs: 120_000 });
  const hasRun = reply.kind === "exited" && reply.code === 0;
  const [shell, ...errors] = hasRun ? new TextDecoder().decode(reply.stdout).split("\0") : [];
  const findings = new Map<string, AuthoringFinding>();
  for (const [index, script] of scripts.entries()) {
    const fault = shellFault(errors[index] ?? "") ?? parserFault(script.text);
    if (fault !== undefined) findings.getOrInsert(script.name, findingOf(script, fault));
  }
  return { shell, findings: [...findings.values()] };
}

/** dash begins its error with `dash: 3: `, and bash with `sh: line 3: `. */
function shellFault(error: string): Fault | undefined {
  if (error === "") return undefined;
  const [, line = "1", message = error] = /(\d+): (?:syntax error:? )?(.*)/i.exec(error) ?? [];
  return { line: Number(line), message };
}

/** A shell accepts a here-document without an end, but that would swallow whatever Quorate appends. */
function parserFault(text: string): Fault | undefined {
  const script = parse(text);
  const open = nodesIn(script).find((node) => node.type === "HereDoc" && node.closing === undefined);
  const fault = open ? { pos: open.pos, message: "a here-document has no end" } : script.errors?.[0];
  return fault && { line: text.slice(0, fault.pos).split("\n").length, message: fault.message };
}

function findingOf({ name, text, kind }: Script, { line, message }: Fault): AuthoringFinding {
  const lines = text.trimEnd().split("\n").slice(0, line).map((one) => one.trim());
  const last = lines.at(-1) ?? "";
  const key = `${name.split(/[. ]/).at(-1)}:`;
  // Search for prefixes, because the author's file has placeholders where the script has values. Skip short fragments
  // such as `done`, which could match anywhere.
  const fragments = [lines.slice(-2).join("\n"), ...lines.slice(-4).toReversed().flatMap(beginningsOf)]
    .filter((one) => one.length >= 8);
  return {
    severity: "error",
    message: `shell syntax error in ${name}: ${message}`,
    hint: `the shell stops at line ${lines.length} of that text: ${last.slice(0, 200)}`,
    near: kind === "inner" ? [key, ...fragments] : [...fragments, key],
  };
}

/** The prefixes of a line that end at a word, the longest first. */
function beginningsOf(line: string): readonly string[] {
  const words = line.split(" ", 20);
  return words.map((_, dropped) => words.slice(0, words.length - dropped).join(" "));
}
