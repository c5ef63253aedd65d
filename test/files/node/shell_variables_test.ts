/** Each shell function declares the variables that it gets from elsewhere; see CONTRIBUTING.md. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { sourceFiles } from "../source_files.ts";
import { EXEMPT } from "../../../scripts/shellcheck_exempt.ts";
import { functionsIn } from "./shell_variables.ts";

const root = fileURLToPath(new URL("../../../", import.meta.url));
const functions = sourceFiles(/\.sh$/).flatMap((file) =>
  functionsIn(Deno.readTextFileSync(`${root}${file}`)).map((found) => ({ ...found, file }))
);
const checked = functions.filter(({ file }) => !EXEMPT.includes(file));

Deno.test("functionsIn() finds inputs in quotes, arithmetic and here-documents, but not in awk programs", () => {
  const [found] = functionsIn(`# Reads: dir, count (from outer); unit (from the caller).
sample() {
  own="$dir/$1" && read -r line
  for each in $((count + 1)); do awk '{ print $field }' "$HOME/$own$each$line"; done
  cat <<END
\${unit%.service}
END
}`);
  assert.deepEqual(found?.inputs, ["count", "dir", "unit"]);
  assert.deepEqual(found?.declared.map(({ source }) => source), ["outer", "outer", "the caller"]);
});

Deno.test("the Reads: lines of each shell function list exactly its inputs", () => {
  assert.ok(checked.length > 500);
  const wrong = checked.filter(({ inputs, declared }) =>
    inputs.join() !== declared.map(({ variable }) => variable).toSorted().join()
  );
  const advice = wrong.map(({ file, name, inputs }) => {
    const needed = inputs.length === 0 ? "no Reads: line" : `"# Reads: ${inputs.join(", ")} (from SOURCE)."`;
    return `${file}: the comment of ${name} must have ${needed}`;
  });
  assert.deepEqual(advice, []);
});

Deno.test("a Reads: line names only files that exist, and functions that set the variable", () => {
  const isValid = (file: string, variable: string, source: string) => {
    if (source === "the caller") return true;
    if (source.includes("/")) return existsSync(`${root}${source}`);
    const named = functions.filter(({ name }) => name === source);
    // The core cannot rely on the function of one plugin, only on one that each plugin may define.
    const isOfOnePlugin = named.length === 1 && named[0]?.file.startsWith("plugins/");
    if (file.startsWith("src/") && isOfOnePlugin) return false;
    return named.some(({ assigned }) => assigned.includes(variable));
  };
  const wrong = checked.flatMap(({ file, name, declared }) =>
    declared.map((each) => ({ file, name, ...each }))
  )
    .filter(({ file, variable, source }) =>
      !source.split(" or ").every((each) => isValid(file, variable, each))
    );
  assert.deepEqual(wrong, []);
});
