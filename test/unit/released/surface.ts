/**
 * What users of a release build on, as text: commands and flags, exit codes, keys of the config, fields of JSON, exports,
 * metrics, step ids, the shell functions of the manual, and files on nodes.
 * `deno run -A test/unit/released/surface.ts` prints it.
 *
 * @module
 */
import process from "node:process";
import { appFor } from "../../../src/cli/app.ts";
import { EXIT } from "../../../src/cli/cli.ts";
import { configFormat } from "../../../src/manager/registry.ts";
import { configJsonSchema } from "../../../src/config/json_schema.ts";
import { exitCodeOf } from "../../../src/model/problems/exit_codes.ts";
import { nodeShell } from "../../../src/node/shell.ts";
import { matches, nodeFiles, stepIds, textOf } from "./on_nodes.ts";

const app = await appFor();
const root = new URL("../../../", import.meta.url);
const inManual = new Set(matches(textOf("docs"), /\bquorate_\w+/g));

/** Modules that others import, and those whose types are printed as JSON. */
const exported = [
  "mod.ts",
  "src/authoring/testing/mod.ts",
  "plugins/etcd/mod.ts",
  "plugins/zookeeper/mod.ts",
  "plugins/ceph-mon/mod.ts",
  "plugins/kafka-kraft/mod.ts",
];
const printed: Readonly<Record<string, readonly string[]>> = {
  "src/report/hosts_json.ts": ["HostsDocument", "HostStatus", "HostProblem"],
  "src/report/plan_json.ts": ["PlanDocument"],
  "src/features/status/json_and_exit_code.ts": ["StatusDocument", "MemberStatus"],
  "src/model/runs/event.ts": ["Event", "Happening", "StepName", "Failure", "Outcome"],
  "src/model/problems/refusal.ts": ["Refusal"],
  "src/model/quorum/quorum.ts": ["Quorum"],
  "src/alerts/message.ts": ["Message", "MessageKind"],
};

/** The modules from which the types of another module inherit fields. */
const BASES: Readonly<Record<string, readonly string[]>> = {
  "src/model/problems/refusal.ts": ["src/model/problems/problem.ts"],
};

/** Returns the public interface as a map from each name to its parts, such as `plan: --output=json`. */
export async function surface(): Promise<ReadonlyMap<string, readonly string[]>> {
  const types = await Promise.all([
    ...exported.map((module) => typesOf(module)),
    ...Object.entries(printed).map(([module, names]) => typesOf(module, names)),
  ]);
  return new Map([
    ...commands(),
    ["exit codes", Object.entries({ ...EXIT, ...exitCodeOf }).map(([name, code]) => `${name}=${code}`)],
    ["config", [...found(configJsonSchema(configFormat), "")]],
    ...types.flat(),
    ...stepIds(),
    ["metrics", matches(textOf("src/alerts"), /^ +(quorate_\w+): \[/gm)],
    ["shell functions", matches(nodeShell, /^(quorate_\w+)\(\)/gm).filter((name) => inManual.has(name))],
    ["files on nodes", nodeFiles()],
  ]);
}

function commands(): readonly (readonly [string, readonly string[]])[] {
  const { root: routes } = app;
  if (!("getAllEntries" in routes)) return [];
  return routes.getAllEntries().map(({ name, target }) => {
    const { flags = {}, aliases = {} } = "parameters" in target ? target.parameters : {};
    const words = Object.entries(flags).flatMap(([flag, about]) => {
      const long = `--${flag.replaceAll(/[A-Z]/g, (c) => `-${c.toLowerCase()}`)}`;
      return [long, ..."values" in about ? about.values.map((value) => `${long}=${value}`) : []];
    });
    return [`quorate ${name.original}`, [...words, ...Object.keys(aliases).map((letter) => `-${letter}`)]];
  });
}

/** What `deno doc` reports of one export. */
interface Documented {
  readonly name: string;
  readonly declarations: readonly {
    readonly def?: {
      readonly extends?: unknown;
      readonly tsType?: { readonly kind?: string; readonly repr?: string; readonly value?: unknown };
    };
  }[];
}

interface TypeReference {
  readonly repr?: string;
  readonly value?: { readonly typeParams?: readonly TypeReference[] };
}

/**
 * Returns the exports of a module, each with the fields and string literals of its type, and of the types
 * that it extends or aliases.
 */
async function typesOf(
  module: string,
  names?: readonly string[],
): Promise<readonly (readonly [string, readonly string[]])[]> {
  const modules = [module, ...BASES[module] ?? []];
  const args = ["doc", "--json", ...modules];
  const { stdout } = await new Deno.Command(Deno.execPath(), { args, cwd: root }).output();
  const { nodes } = JSON.parse(new TextDecoder().decode(stdout));
  const symbolsOf = (one: string): readonly Documented[] => nodes[new URL(one, root).href].symbols;
  const symbols = modules.flatMap(symbolsOf);
  const wordsOf = (name: string | undefined): readonly string[] =>
    (symbols.find((one) => one.name === name)?.declarations ?? []).flatMap((declaration) => {
      const { extends: bases, tsType } = declaration.def ?? {};
      const parts = tsType?.kind === "intersection" && Array.isArray(tsType.value) ? tsType.value : [tsType];
      const named = [...Array.isArray(bases) ? bases : [], ...parts.filter((one) => one?.kind === "typeRef")];
      return [...found(declaration, ""), ...named.flatMap(inherited)];
    });
  const inherited = ({ repr, value }: TypeReference): readonly string[] => {
    if (repr !== "Omit") return wordsOf(repr);
    const [base, keys] = value?.typeParams ?? [];
    const omitted = [...found(keys, "")].map((word) => word.slice(1));
    return wordsOf(base?.repr).filter((word) => !omitted.includes(word.replace(/[.=].*/, "")));
  };
  return symbolsOf(module).filter(({ name }) => names?.includes(name) ?? true)
    .map(({ name }) => [`${module} ${name}`, [...new Set(wordsOf(name))]]);
}

/** Keys of a type description or schema whose contents are not part of the public interface. */
const SILENT = ["location", "jsDoc", "params", "typeParams", "description", "title", "$schema", "resolution"];

/**
 * Yields the keys and string literals anywhere in a JSON Schema, or in a type description from `deno doc`.
 */
function* found(value: unknown, place: string): Generator<string> {
  if (Array.isArray(value)) { for (const one of value) yield* found(one, place); }
  if (typeof value !== "object" || value === null || Array.isArray(value)) return;
  const of: Readonly<Record<string, unknown>> = { ...value };
  if (of["kind"] === "string" && typeof of["string"] === "string") yield `${place}=${of["string"]}`;
  if (Array.isArray(of["enum"])) { for (const one of of["enum"]) yield `${place}=${one}`; }
  if (typeof of["default"] !== "object" && of["default"] !== undefined) yield `${place}:${of["default"]}`;
  for (const [key, one] of Object.entries(of)) {
    if (SILENT.includes(key)) continue;
    const isKeys = (key === "properties" || key === "methods") && typeof one === "object" && one !== null;
    if (!isKeys) yield* found(one, place);
    else {
      for (const [name, about] of Array.isArray(one) ? one.map((p) => [p.name, p]) : Object.entries(one)) {
        const below = place === "" ? name : `${place}.${name}`;
        yield below;
        yield* found(about, below);
      }
    }
  }
}

export const asText = (all: ReadonlyMap<string, readonly string[]>): string =>
  [...all].map(([name, has]) => `${name}: ${[...new Set(has)].join(" ")}`.trimEnd() + "\n").join("");

// Loading a playbook redirects the console to standard error.
if (import.meta.main) process.stdout.write(asText(await surface()));
