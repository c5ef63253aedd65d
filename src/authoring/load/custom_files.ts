/**
 * Loads and checks an operator's own playbooks and plugins, and keeps their errors away from other services.
 *
 * @module
 */
import { neededCases } from "../../model/runs/change.ts";
import type { ConfigProblem, OwnFiles, OwnPlaybook, OwnPlugin } from "../../config/config.ts";
import { optionsSchema } from "../../config/options.ts";
import type { OptionSpec } from "../../playbook/contract/options.ts";
import type { Plugin } from "../../playbook/contract/define_plugin.ts";
import { isCases } from "../../playbook/dsl/playbook.ts";
import { guardPlaybook, guardPlugin } from "./runtime_errors.ts";
import { withValidation } from "./validate_service.ts";
import { type LoadedModules, Modules } from "./modules.ts";
import { spotOf } from "./source_positions.ts";

const DEFAULT = /\bexport\s+(default)\b/;
const PLUGIN_NAME = /^[A-Za-z][A-Za-z0-9._-]*$/;

/** Loads custom files into this process; `running` is what they import. Create only one per process. */
export class CustomFiles implements OwnFiles {
  readonly modules: Modules;
  readonly #taken: readonly string[];

  constructor(running: LoadedModules, plugins: readonly Plugin[]) {
    this.modules = new Modules(running);
    this.#taken = plugins.map((p) => p.name);
  }

  async playbook(path: string): Promise<OwnPlaybook | ConfigProblem> {
    const value = await this.#exported(path, "export default extend(playbook, { … });");
    if ("severity" in value) return value;
    const cases = value.default;
    if (isCases(cases)) {
      return {
        path,
        cases,
        sources: this.#sourcesOf(path),
        guard: (service) => guardPlaybook(service, this.modules, path),
      };
    }
    const given = typeof cases === "object" && cases !== null ? Object.entries(cases) : [];
    const has = new Set(given.filter(([, steps]) => typeof steps === "function").map(([name]) => name));
    const missing = neededCases.filter((name) => !has.has(name));
    return this.modules.problem(path, spotOf(this.modules.textOf(path), DEFAULT), {
      message: has.size === 0
        ? "this is not a playbook"
        : `the playbook does not define the case ${missing.join(", ")}`,
      expected: `a function for each of ${neededCases.join(", ")}, as returned by playbook() or extend()`,
    });
  }

  async plugin(path: string): Promise<OwnPlugin | ConfigProblem> {
    const value = await this.#exported(path, "export default definePlugin({ … });");
    if ("severity" in value) return value;
    const wrong = (description: { readonly message: string; readonly expected: string }) =>
      this.modules.problem(path, spotOf(this.modules.textOf(path), DEFAULT), description);
    const plugin = value.default;
    if (!isPlugin(plugin)) {
      return wrong({
        message: "this is not a plugin",
        expected: "what definePlugin({ name, options, playbook, describe }) gives",
      });
    }
    if (!PLUGIN_NAME.test(plugin.name) || this.#taken.includes(plugin.name)) {
      return wrong({
        message: `a custom plugin cannot be called "${plugin.name}"`,
        expected: `a single word other than ${this.#taken.join(", ")}`,
      });
    }
    try {
      optionsSchema(plugin.options);
    } catch (error) {
      return wrong({
        message: `the options of the plugin cannot be read: ${
          error instanceof Error ? error.message : error
        }`,
        expected: "the fields kind and doc in each option, plus the fields that its kind requires",
      });
    }
    // A run with only a custom playbook does not load the shell parser.
    const { withNormalizedShell } = await import("./shell_functions.ts");
    return {
      path,
      plugin: withValidation(plugin),
      sources: this.#sourcesOf(path),
      guard: (service) => guardPlugin(withNormalizedShell(service), this.modules, path),
    };
  }

  /** Loads a playbook or a plugin, depending on what the file exports. */
  async either(path: string): Promise<OwnPlugin | OwnPlaybook | ConfigProblem> {
    const value = await this.modules.load(path);
    return !isProblem(value) && isPlugin(value.default) ? this.plugin(path) : this.playbook(path);
  }

  #sourcesOf(path: string): readonly string[] {
    return [...this.modules.reach(path)].map((one) => this.modules.textOf(one)).sort();
  }

  async #exported(path: string, expected: string): Promise<{ readonly default: unknown } | ConfigProblem> {
    const value = await this.modules.load(path);
    if (isProblem(value)) return value;
    if ("default" in value) return { default: value.default };
    return this.modules.problem(path, undefined, { message: "the file has no default export", expected });
  }
}

const isProblem = (value: Readonly<Record<string, unknown>> | ConfigProblem): value is ConfigProblem =>
  "severity" in value && "message" in value && "line" in value;

const kinds: readonly OptionSpec["kind"][] = [
  "string",
  "path",
  "integer",
  "boolean",
  "duration",
  "list",
  "map",
  "group",
];
function isPlugin(value: unknown): value is Plugin {
  if (typeof value !== "object" || value === null) return false;
  const { name, options, bind }: Readonly<Record<string, unknown>> = { ...value };
  return typeof name === "string" && typeof bind === "function" && typeof options === "object" &&
    options !== null &&
    Object.values(options).every((one: unknown) =>
      typeof one === "object" && one !== null && "kind" in one && kinds.some((kind) => kind === one.kind)
    );
}
