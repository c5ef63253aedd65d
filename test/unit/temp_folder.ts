import { dirname } from "node:path";

/** A temporary folder with these files in its subfolder `under`. It is removed at the end of the block, also if a test fails. */
export function tempFolder(
  files: Readonly<Record<string, string>> = {},
  under = "",
): Disposable & { readonly path: string } {
  const path = Deno.makeTempDirSync();
  Deno.mkdirSync(`${path}/${under}`, { recursive: true });
  for (const [name, text] of Object.entries(files)) {
    Deno.mkdirSync(dirname(`${path}/${under}/${name}`), { recursive: true });
    Deno.writeTextFileSync(`${path}/${under}/${name}`, text);
  }
  return { path, [Symbol.dispose]: () => Deno.removeSync(path, { recursive: true }) };
}
