/** The source files and their import lines, for the tests of the code's structure. */
import { dirname, join, normalize } from "node:path";

const root = new URL("../../", import.meta.url).pathname;

export interface Import {
  readonly from: string;
  /** For a project file, its path from the root. Otherwise the import specifier as written. */
  readonly to: string;
  readonly typeOnly: boolean;
  /** True for a dynamic `import()`. */
  readonly lazy: boolean;
}

export function filesIn(folder: string): readonly string[] {
  return [...Deno.readDirSync(join(root, folder))].flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    if (entry.isDirectory) return filesIn(path);
    return path.endsWith(".ts") ? [path] : [];
  });
}

/** Returns the text of a file without its comments, because examples in comments contain import lines. */
export const codeOf = (path: string): string =>
  Deno.readTextFileSync(join(root, path)).replace(/\/\*[\s\S]*?\*\/|^\s*\/\/.*$/gm, "");

export function importsOf(path: string): readonly Import[] {
  const named = /^(?:import|export)( type)?\s+(?:\{[^}]*\}|\*(?: as \w+)?|\w+)\s+from\s+"([^"]+)"/gm;
  const bare = /^import()\s+"([^"]+)"|\bimport\("([^"]+)"\)/gm;
  const code = codeOf(path);
  return [...code.matchAll(named), ...code.matchAll(bare)].map(([, type, first, lazy]) => {
    const target = first ?? lazy ?? "";
    const resolved = target.startsWith(".") ? normalize(join(dirname(path), target)) : target;
    const to = target === "quorate" ? "mod.ts" : resolved;
    return { from: path, to, typeOnly: type === " type", lazy: lazy !== undefined };
  });
}

export const files = [...filesIn("src"), ...filesIn("plugins"), "mod.ts"];
export const imports = files.flatMap(importsOf);
