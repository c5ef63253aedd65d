import { existsSync } from "node:fs";
import { join } from "node:path";
import { advise } from "../../model/advice/advise.ts";
import { CertificateError, messageOf } from "./error.ts";

/** Throws CertificateError if the folder has one of these files. */
export function mustBeNew(dir: string, names: readonly string[]): void {
  const path = names.map((name) => join(dir, name)).find((one) => existsSync(one));
  if (path !== undefined) {
    throw new CertificateError(`${path} exists already`, advise({ choose: "another folder" }));
  }
}

/** Writes PEM files on this machine, all or none, and overwrites nothing. Only the owner can read a `.key` file. */
export function writeNew(dir: string, files: Readonly<Record<string, string>>): void {
  mustBeNew(dir, Object.keys(files));
  const created: string[] = [];
  try {
    Deno.mkdirSync(dir, { recursive: true, mode: 0o700 });
    for (const [name, text] of Object.entries(files)) {
      const path = join(dir, name);
      const mode = name.endsWith(".key") ? 0o600 : 0o644;
      using file = Deno.openSync(path, { write: true, createNew: true, mode });
      created.push(path);
      Deno.writeTextFileSync(path, `${text.trimEnd()}\n`);
      file.syncSync();
    }
  } catch (error) {
    created.forEach((path) => Deno.removeSync(path));
    throw new CertificateError(
      `cannot write to ${dir}: ${messageOf(error)}`,
      advise({ choose: "another folder" }),
    );
  }
}
