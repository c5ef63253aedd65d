/** A function that ends with more than a brace or parenthesis hides the next function, which then is missing on the host. */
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
    // The prefix tells them from the built-in functions of the same name.
    const found = new Set(functionNames(text.replaceAll(/^(?=\w+\(\) [{(]$)/gm, "own_")));
    const defined = text.match(/^\w+(?=\(\) [{(]$)/gm) ?? [];
    return defined.filter((name) => !found.has(`own_${name}`)).map((name) => `${file} ${name}`);
  });
  assert.deepEqual(missing, []);
});
