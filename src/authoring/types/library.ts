/**
 * The library for an author's folder: one file of declarations for any editor, and bundled JavaScript that runs their
 * tests. It is generated from the sources. An executable has none, so scripts/compile embeds the result. No generated
 * file is committed, so none can be out of date.
 *
 * @module
 */
import { createRequire } from "node:module";
import { basename, dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import * as esbuild from "esbuild";
import ts from "typescript";
import about from "../../../deno.json" with { type: "json" };
import { entries } from "./entries.ts";
import { EXAMPLE } from "./folder.ts";

const DECLARATIONS = "quorate.d.ts";
/** Keeps the names of the declared modules apart from those of packages. */
const PREFIX = "quorate-internal/";
/** An import of one of Quorate's modules. The examples in comments stay as they are. */
const IMPORT = /(^(?:import|export) .*from "|\bimport\(")(\.[^"]*|quorate[^"]*)"/gm;
const moduleOf = (path: string): string => path.replace(/\.[jt]s$/, "");
const ROOT = fileURLToPath(new URL("../../../", import.meta.url));
const sources = Object.fromEntries(Object.entries(entries).map(([name, path]) => [name, `${ROOT}${path}`]));

/** Paths and texts of all files of the library. */
export async function library(): Promise<Readonly<Record<string, string>>> {
  const files: Record<string, string> = {
    [EXAMPLE]: Deno.readTextFileSync(`${ROOT}examples/playbook.ts`),
    [DECLARATIONS]: declarations(),
    ...await bundled(),
  };
  for (const path of Object.values(entries)) {
    const module = moduleOf(path);
    const reference = `/// <reference path="./${relative(dirname(path), DECLARATIONS)}" />`;
    files[`${module}.d.ts`] = `${reference}\nexport * from "${PREFIX}${module}";\n`;
    files[`${module}.js`] = `// @ts-self-types="./${basename(module)}.d.ts"\n${files[`${module}.js`]}`;
  }
  return files;
}

async function bundled(): Promise<Readonly<Record<string, string>>> {
  const { outputFiles } = await esbuild.build({
    entryPoints: Object.values(sources),
    alias: sources,
    absWorkingDir: ROOT,
    outbase: ROOT,
    outdir: ROOT,
    chunkNames: "shared/[hash]",
    bundle: true,
    splitting: true,
    minifyWhitespace: true,
    format: "esm",
    platform: "node",
    write: false,
    plugins: [packages],
  });
  return Object.fromEntries(outputFiles.map(({ path, text }) => [relative(ROOT, path), text]));
}

/** Finds packages in Deno's cache, so that they are bundled, and an author's tests need no network. */
const packages: esbuild.Plugin = {
  name: "packages",
  setup(build) {
    build.onResolve({ filter: /^[@a-z][^:]*$/ }, ({ path, importer }) => {
      if (Object.hasOwn(sources, path)) return undefined;
      const isDirect = Object.hasOwn(about.imports, path);
      return {
        path: isDirect ? fileURLToPath(import.meta.resolve(path)) : createRequire(importer).resolve(path),
      };
    });
  },
};

/** One `declare module` for each module whose types the entry points need. Authors do not need those of the engine. */
function declarations(): string {
  const program = ts.createProgram(Object.values(sources), {
    ...ts.convertCompilerOptionsFromJson(about.compilerOptions, ROOT).options,
    target: ts.ScriptTarget.ESNext,
    module: ts.ModuleKind.Preserve,
    moduleResolution: ts.ModuleResolutionKind.Bundler,
    lib: ["lib.esnext.d.ts", "lib.dom.d.ts"],
    types: [],
    declaration: true,
    emitDeclarationOnly: true,
    // `deno check` has checked the sources.
    noCheck: true,
    skipLibCheck: true,
    paths: Object.fromEntries(Object.entries(sources).map(([name, path]) => [name, [path]])),
    rootDir: ROOT,
    outDir: ROOT,
  });
  const needed = new Set(Object.values(entries).map(moduleOf));
  const modules: string[] = [];
  for (const module of needed) {
    const source = program.getSourceFile(`${ROOT}${module}.ts`);
    if (source === undefined) continue;
    const { diagnostics } = program.emit(source, (_, text) => {
      const body = text.replaceAll(/^(export )?declare /gm, "$1").replaceAll(IMPORT, (_, before, path) => {
        const imported = moduleOf(entries[path] ?? join(dirname(module), path));
        needed.add(imported);
        return `${before}${PREFIX}${imported}"`;
      });
      modules.push(`declare module "${PREFIX}${module}" {\n${body}}\n`);
    });
    // The compiler skips a module with an error, and all its types would silently become `any`.
    const [error] = diagnostics;
    if (error) throw new Error(`${module}: ${ts.flattenDiagnosticMessageText(error.messageText, " ")}`);
  }
  return modules.join("");
}
