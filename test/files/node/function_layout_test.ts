/**
 * If a function's last line has more than the closing brace or parenthesis, the next function is not found
 * and is never sent to the host.
 */
import assert from "node:assert/strict";
import { functionNames } from "../../../src/node/shell.ts";

const root = new URL("../../../", import.meta.url);

function shellFilesIn(folder: string): readonly string[] {
  return [...Deno.readDirSync(new URL(folder, root))].flatMap(({ name, isDirectory }) => {
    if (isDirectory) return shellFilesIn(`${folder}/${name}`);
    return name.endsWith(".sh") ? [`${folder}/${name}`] : [];
  });
}

Deno.test("every function of a shell file has the layout that lets Quorate send it to a host", () => {
  const missing = ["src", "plugins"].flatMap(shellFilesIn).flatMap((file) => {
    const text = Deno.readTextFileSync(new URL(file, root));
    // The prefix `own_` distinguishes this file's functions from built-in functions of the same name.
    const found = new Set(functionNames(text.replaceAll(/^(?=\w+\(\) [{(]$)/gm, "own_")));
    const defined = text.match(/^\w+(?=\(\) [{(]$)/gm) ?? [];
    return defined.filter((name) => !found.has(`own_${name}`)).map((name) => `${file} ${name}`);
  });
  assert.deepEqual(missing, []);
});
