/**
 * Finds calls of shell functions that the node would not have. Any other name is a binary, which only a host can confirm.
 *
 * @module
 */
import { parse, type ParsedScript, type SyntaxNode } from "unbash";
import { nearest } from "../../model/advice/did_you_mean.ts";
import { checkShell, tools } from "../../node/check.ts";
import { functionNames } from "../../node/shell.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import { nodesIn, withNormalizedShell } from "../load/shell_functions.ts";
import type { AuthoringFinding } from "./finding.ts";
import type { Script } from "./scripts.ts";

/** The words of a simple command. A word with an expansion is undefined. */
type Words = readonly (string | undefined)[];

/** All simple commands in a syntax tree. */
export const commandsIn = (root: SyntaxNode): readonly Words[] =>
  nodesIn(root).filter((node) => node.type === "Command").map(({ name, args }) =>
    [name, ...args].map((word) => word?.type === "Word" && !/[$`*]/.test(word.value) ? word.value : undefined)
  );

const definedIn = (root: SyntaxNode): readonly string[] =>
  nodesIn(root).flatMap((node) => node.type === "Function" ? [node.name.value] : []);

/** The commands of a script, except those in functions that the script defines but never mentions. */
function reachedIn({ commands }: ParsedScript, text: string): readonly Words[] {
  const byName = Map.groupBy(
    commands,
    ({ command }) => command.type === "Function" ? command.name.value : "",
  );
  const reached = new Set(byName.get(""));
  // The loop also visits the functions that it adds.
  for (const { pos, end } of reached) {
    for (const word of text.slice(pos, end).replaceAll(/^\s*#.*/gm, "").match(/\w+/g) ?? []) {
      const definition = byName.get(word)?.at(-1);
      if (definition !== undefined) reached.add(definition);
    }
  }
  return [...reached].flatMap(commandsIn);
}

interface Call {
  readonly name: string;
  /**
   * How the name is called. `binary`: through `timeout`, which cannot run a function. `diskId`: as the plugin's function
   * `diskId`.
   */
  readonly as: "any" | "binary" | "diskId";
}

/** The position of the plugin's `diskId` among the words of a call. */
const DISK_ID_AT: ReadonlyMap<string, number> = new Map([
  ["quorate_first", 4],
  ["quorate_latch", 4],
  ["quorate_ready", 2],
  ["quorate_set_aside", 3],
  ["quorate_start_new", 4],
  ["quorate_succeed", 5],
]);

function callsOf(words: Words, as: Call["as"] = "any"): readonly Call[] {
  const [name] = words;
  if (name === undefined || name.includes("/")) return [];
  return [{ name, as }, ...passedOn(name, words)];
}

/** The commands that a call takes as arguments. */
function passedOn(name: string, words: Words): readonly Call[] {
  if (name === "ask") return callsOf(words.slice(3), (words[2] ?? "0") === "0" ? "any" : "binary");
  if (name === "timeout" && /^\d/.test(words[1] ?? "")) return callsOf(words.slice(2), "binary");
  if (name === "quorate_edit") return callsOf(words.slice(2));
  if (name === "eval" && !words.includes(undefined)) {
    return commandsIn(parse(words.slice(1).join(" "))).flatMap((inner) => callsOf(inner));
  }
  const position = DISK_ID_AT.get(name);
  return position === undefined ? [] : callsOf([words[position]], "diskId");
}

const BUILTINS: readonly string[] = (
  ". : [ break cd command continue echo eval exec exit export false getopts kill local printf pwd read readonly return set " +
  "shift test trap true type ulimit umask unset wait"
).split(" ");

/** The prefixes of Quorate's own shell functions. No binary is expected to have such a name. */
const RESERVED = /^(?:quorate|sv|look|plain)_/;

const UNAVAILABLE: Readonly<Partial<Record<Script["kind"], string>>> = {
  management: "a command on the management node gets no shell functions",
  inner: "this command runs in a separate shell, which has no functions",
  command: "it exists only in lines of `ask`, such as those of the node check",
  probe: "a probe does not get the functions of `shell`, so define it in the probe",
};

interface Scope {
  readonly script: Script;
  /** `available` has the functions that this script can call, and `known` those that any script can call. */
  readonly available: ReadonlySet<string>;
  readonly known: ReadonlySet<string>;
}

interface Calls {
  readonly findings: readonly AuthoringFinding[];
  /** The names that are assumed to be binaries, except those that every node has. */
  readonly binaries: readonly string[];
}

/** The scripts must have no syntax error. Each name is reported once. */
export function checkCalls(scripts: readonly Script[], service: Service): Calls {
  const functions = functionsByKind(scripts, service);
  const known = new Set(functions.function);
  const declared = [...service.programs ?? []].map((path) => path.slice(path.lastIndexOf("/") + 1));
  const findings = new Map<string, AuthoringFinding>();
  const binaries = new Set<string>();
  for (const script of scripts) {
    const tree = parse(script.text);
    const commands = script.kind === "function" ? commandsIn(tree) : reachedIn(tree, script.text);
    const available = new Set([...functions[script.kind], ...definedIn(tree)]);
    const tested = commands.filter(([name]) => name === "command" || name === "type").flat();
    const calls = commands.flatMap((words) => callsOf(words));
    if (script.name === "check") calls.push(...callsOf([service.diskId], "diskId"));
    for (const call of calls) {
      const { name } = call;
      if (BUILTINS.includes(name) || tools.includes(name) || tested.includes(name)) continue;
      const finding = declared.includes(name) ? undefined : judgeCall(call, { script, available, known });
      if (finding !== undefined) findings.getOrInsert(name, { ...finding, near: [name] });
      if (!available.has(name)) binaries.add(name);
    }
    for (const [name, question = "NAME", seconds = "0"] of commands) {
      if (name !== "ask" || !available.has(name) || /^[\d.]+[smhd]?$/.test(seconds)) continue;
      findings.getOrInsert(`ask ${question}`, {
        severity: "error",
        message: `\`ask ${question}\` in ${script.name} has no time limit`,
        hint: "write `ask NAME SECONDS COMMAND…`",
        near: [`ask ${question}`],
      });
    }
  }
  return { findings: [...findings.values()], binaries: [...binaries].sort() };
}

function functionsByKind(
  scripts: readonly Script[],
  service: Service,
): Readonly<Record<Script["kind"], readonly string[]>> {
  const normalized = withNormalizedShell(service);
  const definedBy = (some: readonly Script[]) => some.flatMap(({ text }) => definedIn(parse(text)));
  const ofCheck = definedIn(parse(checkShell));
  const ofService = [
    ...functionNames(normalized.shell, normalized.supervisor),
    ...definedBy(scripts.filter(({ kind }) => kind === "function")),
  ];
  return {
    management: [],
    inner: [],
    command: [...ofService, ...definedBy(scripts.filter(({ name }) => name === "prelude"))],
    questions: [...ofService, ...ofCheck],
    probe: [...functionNames(""), ...ofCheck],
    // A function may rely on one that its caller defines.
    function: [...ofService, ...ofCheck, ...definedBy(scripts)],
  };
}

function judgeCall({ name, as }: Call, { script, available, known }: Scope): AuthoringFinding | undefined {
  const error = (what: string, hint?: string): AuthoringFinding => ({
    severity: "error",
    message: `${script.name} calls ${name}, ${what}`,
    hint,
  });
  // A function with a plain name, such as etcdctl, often wraps the binary of that name.
  const isPlain = /^[a-z\d.-]+$/.test(name);
  if (available.has(name)) {
    if (as !== "binary" || isPlain) return undefined;
    return error(
      "a shell function, with a time limit, which only a binary can have",
      "use `ask NAME 0`, and put `timeout` before the binaries in the function",
    );
  }
  const isQuestion = script.kind === "command" && (name === "ask" || name === "tell");
  if (known.has(name) && (!isPlain || isQuestion)) {
    return error("which is not defined there", UNAVAILABLE[script.kind]);
  }
  if (isPlain && as !== "diskId") return undefined;
  const didYouMean = nearest(name, available);
  const ifBinary = `if it is a binary, call it by its path, or as \`command ${name}\``;
  if (as === "diskId") {
    return { ...error("the plugin's diskId, but `shell` has no such function"), didYouMean };
  }
  if (RESERVED.test(name) || didYouMean !== undefined) {
    return { ...error("but there is no such shell function", ifBinary), didYouMean };
  }
  const prefix = /^[^_]+_/.exec(name)?.[0];
  if (prefix === undefined || !available.values().some((one) => one.startsWith(prefix))) return undefined;
  return { ...error(`which is none of the shell functions ${prefix}*`, ifBinary), severity: "warning" };
}
