/**
 * An author's folder: the library, and the settings with which an editor, `tsc` and Deno find it.
 *
 * @module
 */
import { entries } from "./entries.ts";

/** The path of the library in an author's folder. */
export const LIBRARY = ".quorate";
/** The file name of the example playbook. */
export const EXAMPLE = "example.ts";

const compilerOptions = {
  strict: true,
  exactOptionalPropertyTypes: true,
  noUncheckedIndexedAccess: true,
  noImplicitOverride: true,
  // Quorate strips types without compiling. A type that is imported like a value would then be a missing export at run time.
  verbatimModuleSyntax: true,
} as const;

const json = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`;
const js = (path: string): string => `./${LIBRARY}/${path.replace(/\.ts$/, ".js")}`;

/** The settings for Deno's completion, `deno check` and `deno test`. */
export const denoJson: string = json({
  imports: Object.fromEntries(Object.entries(entries).map(([name, path]) => [name, js(path)])),
  compilerOptions,
  exclude: [`${LIBRARY}/`],
});

/** For `tsc` and the editors that use it. Tests are left out, because they need Deno's types. */
export const tsconfigJson: string = json({
  compilerOptions: {
    ...compilerOptions,
    target: "esnext",
    lib: ["esnext"],
    module: "preserve",
    moduleResolution: "bundler",
    noEmit: true,
    allowImportingTsExtensions: true,
    skipLibCheck: true,
    types: [],
    paths: Object.fromEntries(
      Object.entries(entries).map(([name, path]) => [name, [js(path).replace(/\.js$/, ".d.ts")]]),
    ),
  },
  include: ["**/*.ts"],
  exclude: [LIBRARY, "**/*_test.ts"],
});
