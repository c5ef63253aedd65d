/**
 * Runs test files in one process: `deno test test/together.ts -- FILE-OR-FOLDER…`. Deno loads the imports of each test file again,
 * which costs most files more than their tests do.
 *
 * @module
 */
import { fileURLToPath } from "node:url";

const root = new URL("../", import.meta.url);

/** The file itself, or all test files below a folder, in the order of their names. */
function filesIn(path: string): readonly string[] {
  if (path.endsWith("_test.ts")) return [path];
  return [...Deno.readDirSync(fileURLToPath(new URL(path, root)))]
    .toSorted((a, b) => a.name < b.name ? -1 : 1)
    .flatMap(({ name, isDirectory }) =>
      isDirectory || name.endsWith("_test.ts") ? filesIn(`${path}/${name}`) : []
    );
}

const paths = Deno.args.filter((arg) => !arg.startsWith("-"));
for (const file of paths.flatMap(filesIn)) await import(new URL(file, root).href);
