/** No import cycle, no type name with two meanings, and no export that nothing uses. */
import assert from "node:assert/strict";
import { codeOf, files, filesIn, imports, importsOf } from "./imports.ts";

Deno.test("no files import each other in a cycle", () => {
  // The simulated world, its hosts and its services refer to each other's types.
  const counted = imports.filter(({ from, typeOnly, lazy }) =>
    !lazy && !(typeOnly && from.startsWith("src/sim/"))
  );
  const next = Map.groupBy(counted, (i) => i.from);
  const done = new Set<string>();
  const cycles: string[] = [];
  const visit = (file: string, path: readonly string[]): void => {
    if (path.includes(file)) cycles.push([...path.slice(path.indexOf(file)), file].join(" → "));
    if (path.includes(file) || done.has(file)) return;
    for (const { to } of next.get(file) ?? []) visit(to, [...path, file]);
    done.add(file);
  };
  files.forEach((file) => visit(file, []));
  assert.deepEqual(cycles, []);
});

Deno.test("no two files export a type under the same name", () => {
  const names = files.flatMap((file) =>
    codeOf(file).match(/(?<=^export (?:type|interface|class) )\w+/gm) ?? []
  );
  const repeated = new Set(names.filter((name, at) => names.indexOf(name) !== at));
  // Each plugin has its Bound and its Context. Both types named Subject are released.
  assert.deepEqual(repeated, new Set(["Bound", "Context", "Subject"]));
});

/** The entry modules, which playbooks and plugins import. */
const isEntry = (file: string) => /^(mod|src\/authoring\/testing\/mod|plugins\/[^/]+\/mod)\.ts$/.test(file);

Deno.test("every export is public, or named by a file that imports its module", () => {
  const all = [...files, ...["test", "scripts", "examples"].flatMap(filesIn)];
  const words = new Map(all.map((file) => [file, new Set(codeOf(file).match(/\w+/g))]));
  const importers = Map.groupBy(all.flatMap(importsOf), (i) => i.to);
  const isPublic = (file: string): boolean =>
    isEntry(file) ||
    (importers.get(file) ?? []).some(({ from }) =>
      new RegExp(`export (type )?\\* from "[^"]*/${file.split("/").at(-1)}"`).test(codeOf(from)) &&
      isPublic(from)
    );
  // test/unit/released reads the types of JSON output by name, and the registry leads to each simulator model.
  const pinned = new Set([...words.get("test/unit/released/surface.ts") ?? [], "modelFor"]);
  const unused = files.filter((file) => !isPublic(file)).flatMap((file) =>
    [...codeOf(file).matchAll(/^export (?:async )?(?:const|function\*?|class|type|interface) (\w+)/gm)]
      .flatMap(([, name = ""]) =>
        pinned?.has(name) || importers.get(file)?.some(({ from }) => words.get(from)?.has(name))
          ? []
          : `${file} ${name}`
      )
  );
  assert.deepEqual(unused, []);
});
