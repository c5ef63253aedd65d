/**
 * Loads an author's files as modules of this process. `"quorate"` and its subpaths resolve to the running modules, because a
 * playbook that extends a built-in one must not get another copy of it. The files have their own URL scheme. For a `file:`
 * URL, Deno prepares the imports before it calls any hook, and would download packages.
 *
 * @module
 */
import pTimeout from "p-timeout";
import { Console } from "node:console";
import { closeSync, fstatSync, openSync, readFileSync } from "node:fs";
import { basename, dirname, relative, resolve } from "node:path";
import process from "node:process";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { ConfigProblem } from "../../config/config.ts";
import { nearest } from "../../model/advice/did_you_mean.ts";
import { decode } from "../../config/find_file.ts";
import { NoSteps } from "../../playbook/dsl/malformed.ts";
import { forgetCalls, located } from "./call_sites.ts";
import { deniedVariable } from "./environment_access.ts";
import { rejectExitCalls } from "./exit_calls.ts";
import { isBuiltin, registerHooks } from "./node_module_hooks.ts";
import { javaScriptOf, NotTypeScript, type Spot } from "./source.ts";
import { fileOf, SCHEME, spotOfImport, spotOfKey, stackSpot, textOfError } from "./source_positions.ts";
import { expectStrayRejections } from "./stray_rejections.ts";
import { distrustOf } from "./file_permissions.ts";

/** The running modules, by the name under which they are imported. */
export type LoadedModules = Readonly<Record<string, object>>;

const PLUGINS = "quorate/plugins/";
const RUNNING = `${SCHEME}running/`;
/** The global key under which the generated proxy modules find the running modules. */
const KEY = Symbol.for("quorate.running");

const STUCK = "it does not finish loading: it is stuck on a top-level `await`";

/** A problem that was found while the runtime resolved or loaded a module. */
class LoadError extends Error {
  constructor(readonly problem: ConfigProblem) {
    super(problem.message);
  }
}

/** Loads an author's files. Create only one per process. */
export class Modules {
  readonly #texts = new Map<string, string>();
  readonly #imports = new Map<string, Set<string>>();
  readonly #running: LoadedModules;
  #firstProblem: ConfigProblem | undefined;
  #generation = 0;
  #hasFailed = false;

  constructor(running: LoadedModules) {
    this.#running = Object.fromEntries(
      Object.entries(running).map(([name, module]) => [name, name === "quorate" ? located(module) : module]),
    );
    Object.assign(globalThis, { [KEY]: this.#running });
    // Programs parse standard output, so what an author's file prints must not appear there.
    Object.assign(console, new Console(process.stderr));
    rejectExitCalls();
    expectStrayRejections();
  }

  /** Whether a file has changed since it was loaded, or could not be loaded. */
  isOutdated(): boolean {
    return this.#hasFailed || [...this.#texts.keys()].some((path) => !this.#isUnchanged(path));
  }
  /** Files are read again when they are next loaded. The runtime never frees their former modules. */
  reload(): void {
    this.#generation++;
    this.#hasFailed = false;
    this.#texts.clear();
    this.#imports.clear();
    forgetCalls();
  }
  #isUnchanged(path: string): boolean {
    try {
      return decode(this.#bytes(path), path).text === this.textOf(path);
    } catch {
      return false;
    }
  }
  #urlOf(path: string): string {
    return pathToFileURL(path).href.replace(/^file:/, SCHEME) +
      (this.#generation === 0 ? "" : `?${this.#generation}`);
  }

  /** A file and all that it imports, the nearest first. Files are listed by path, and running modules by name. */
  reach(path: string): ReadonlySet<string> {
    const reached = new Set([path]);
    // The loop also visits what it adds.
    for (const one of reached) this.#imports.get(one)?.forEach((next) => reached.add(next));
    return reached;
  }
  /** The built-in plugin that a file is written for. Of several, it is the one with the shortest chain of imports. */
  pluginOf(path: string): string | undefined {
    return [...this.reach(path)].find((one) => one.startsWith(PLUGINS))?.slice(PLUGINS.length);
  }
  /** Whether a file may be written for this plugin: the file imports the plugin, or the plugin is not built in. */
  suits(path: string, plugin: string): boolean {
    const name = `${PLUGINS}${plugin}`;
    return this.reach(path).has(name) || !Object.hasOwn(this.#running, name);
  }
  /** The text of a file; empty until the file has been read. */
  textOf(path: string): string {
    return this.#texts.get(path) ?? "";
  }

  /** A file's exports, or the problem of the file or of one of its imports. Load one file at a time. */
  async load(path: string, limitMs = 60_000): Promise<Readonly<Record<string, unknown>> | ConfigProblem> {
    this.#firstProblem = undefined;
    const hooks = this.#hook();
    try {
      return await pTimeout(import(this.#urlOf(path)), { milliseconds: limitMs, message: new Error(STUCK) });
    } catch (error) {
      this.#hasFailed = true;
      return this.#firstProblem ?? this.problemOf(error, path);
    } finally {
      // While hooks are registered, Deno 2.9 parses the JSON that a CommonJS package requires as JavaScript.
      hooks.deregister();
    }
  }

  #hook() {
    return registerHooks({
      resolve: (specifier, context, next) => {
        if (specifier.startsWith(SCHEME)) return { url: specifier, format: "module", shortCircuit: true };
        const from = fileOf(context.parentURL ?? "");
        if (from === undefined) return next(specifier, context);
        if (isBuiltin(specifier)) return next(specifier.replace(/^(?!node:)/, "node:"), context);
        return { url: this.#resolve(specifier, from), format: "module", shortCircuit: true };
      },
      load: (url, context, next) => {
        if (!url.startsWith(SCHEME)) return next(url, context);
        return { source: this.#load(url), format: "module", shortCircuit: true };
      },
    });
  }

  /** An error that a file has thrown, at its position. Without a position, the problem is about the whole file. */
  problemOf(error: unknown, path: string): ConfigProblem {
    // For `NoSteps`, the author's function has already returned, so the stack does not show it. Its key is searched for
    // instead.
    const at = error instanceof NoSteps
      ? { path, spot: spotOfKey(this.textOf(path), error.id, 1) }
      : stackSpot(error);
    return this.problem(at?.path ?? path, at?.spot, deniedVariable(error) ?? { message: textOfError(error) });
  }

  /** A problem in one of the files. */
  problem(
    path: string,
    spot: Spot & { readonly endColumn?: number } | undefined,
    description: Pick<ConfigProblem, "message" | "expected" | "didYouMean" | "hint">,
  ): ConfigProblem {
    return {
      severity: "error",
      path,
      text: this.textOf(path),
      line: spot?.line ?? 0,
      column: spot?.column ?? 0,
      endColumn: spot?.endColumn,
      ...description,
    };
  }

  #resolve(specifier: string, from: string): string {
    if (Object.hasOwn(this.#running, specifier)) {
      this.#recordImport(from, specifier);
      return `${RUNNING}${specifier}`;
    }
    const refuse = (description: Parameters<Modules["problem"]>[2]): never => {
      throw this.#stop(this.problem(from, spotOfImport(this.textOf(from), specifier), description));
    };
    const names = Object.keys(this.#running);
    if (/^(?:\.{0,2}\/|file:)/.test(specifier)) {
      const path = specifier.startsWith("file:")
        ? fileURLToPath(specifier)
        : resolve(dirname(from), specifier);
      if (!path.endsWith(".ts")) {
        refuse({ message: `${specifier} cannot be imported`, expected: "a file whose name ends with .ts" });
      }
      const cycle = this.#importChain(path, from);
      if (cycle !== undefined) {
        const names = [from, ...cycle].map((one) => relative(dirname(from), one) || basename(one));
        refuse({
          message: `the imports are circular: ${names.join(" → ")}`,
          hint: "move the shared code into a separate file; import types with `import type`",
        });
      }
      this.#recordImport(from, path);
      if (!exists(path)) {
        refuse({ message: `there is no file ${path}`, expected: "a relative path that ends with .ts" });
      }
      return this.#urlOf(path);
    }
    const download = /^(?:npm|jsr|https?|data|blob):/.test(specifier);
    return refuse({
      message: download
        ? `${specifier} cannot be imported: Quorate fetches nothing`
        : `there is no module ${specifier} to import`,
      expected: `one of ${names.join(", ")}, a relative .ts file, or a Node module such as node:path`,
      didYouMean: download ? undefined : nearest(specifier, names),
      hint: download ? "copy the code that you need into a .ts file in the same folder" : undefined,
    });
  }

  #recordImport(from: string, what: string): void {
    this.#imports.set(from, (this.#imports.get(from) ?? new Set()).add(what));
  }

  /** The imports that lead from one file to another. */
  #importChain(from: string, to: string): readonly string[] | undefined {
    if (from === to) return [to];
    for (const next of this.#imports.get(from) ?? []) {
      const way = this.#importChain(next, to);
      if (way !== undefined) return [from, ...way];
    }
    return undefined;
  }

  #load(url: string): string {
    const path = fileOf(url);
    if (path !== undefined) return this.#read(path, url);
    const name = url.slice(RUNNING.length);
    const exported = Object.keys(this.#running[name] ?? {}).filter((one) => one !== "default");
    return `export const { ${exported.join(", ")} } = globalThis[Symbol.for("quorate.running")]["${name}"];`;
  }

  #read(path: string, url: string): string {
    const { text, problem } = decode(this.#bytes(path), path);
    this.#texts.set(path, text);
    if (problem !== undefined) throw this.#stop({ ...problem, text });
    try {
      return javaScriptOf(text, url);
    } catch (error) {
      if (!(error instanceof NotTypeScript)) throw error;
      throw this.#stop(this.problem(path, error.spot, { message: error.message }));
    }
  }

  /** The file is checked while it is open, so that it cannot be swapped after the check. */
  #bytes(path: string): Uint8Array {
    let fd: number | undefined;
    try {
      fd = openSync(path, "r");
      const distrust = distrustOf(path, fstatSync(fd), Deno.uid());
      if (distrust === undefined) return readFileSync(fd);
      const expected = "a file that only you or root can write, in folders that only you or root can write";
      throw this.#stop(this.problem(path, undefined, { ...distrust, expected }));
    } catch (error) {
      if (error instanceof LoadError) throw error;
      throw this.#stop(this.problem(path, undefined, { message: `it cannot be read: ${reasonOf(error)}` }));
    } finally {
      if (fd !== undefined) closeSync(fd);
    }
  }

  /** The runtime wraps the errors of hooks, so the first problem is stored here. */
  #stop(problem: ConfigProblem): LoadError {
    this.#firstProblem ??= problem;
    return new LoadError(problem);
  }
}

const exists = (path: string): boolean => {
  try {
    return Deno.statSync(path).isFile;
  } catch (error) {
    // Reading the file reports the error.
    return !(error instanceof Deno.errors.NotFound);
  }
};

/** Why a file cannot be read, by the code of Node's error. */
const REASONS = new Map<unknown, string>([
  ["ENOENT", "there is no such file"],
  ["EACCES", "permission denied"],
  ["EISDIR", "it is a directory"],
]);

function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return REASONS.get("code" in error ? error.code : undefined) ?? error.message;
}
