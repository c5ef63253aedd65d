import { readdirSync } from "node:fs";
import { fileURLToPath } from "node:url";

/** The files of `src` and `plugins` whose names match, as paths from the root. */
export const sourceFiles = (pattern: RegExp): readonly string[] =>
  ["src", "plugins"].flatMap((folder) => {
    const path = fileURLToPath(new URL(`../../${folder}`, import.meta.url));
    const names = readdirSync(path, { recursive: true, encoding: "utf8" });
    return names.filter((name) => pattern.test(name)).map((name) => `${folder}/${name}`);
  });
