/**
 * Reads the secrets of playbooks and alerts on the management node.
 *
 * @module
 */
import { isUtf8 } from "node:buffer";
import { resolve } from "node:path";
import type { SecretSource } from "../playbook/dsl/command.ts";
import { reasonOf } from "../state/state_error.ts";

/** The file with the secret variables for scheduled runs, which do not inherit the operator's environment. */
const VARIABLES_FILE = "secrets.env";
/** The maximum size of a secret. Linux limits one argument or variable to 128 KiB. */
const MAX_BYTES = 64 * 1024;

type SecretReading =
  | { readonly value: string; readonly error?: never }
  | { readonly error: string; readonly value?: never };

/** Reads one secret. `folder` is the folder of the config. Never throws. */
export async function readSecret(source: SecretSource, folder: string): Promise<SecretReading> {
  if (source.env === undefined) return await readStoredSecret(source, folder);
  // Deno lets the executable read only listed variables, but a child process inherits all of them.
  const printed = await Promise.try(() =>
    new Deno.Command("timeout", { args: ["30", "printenv", source.env] }).output()
  )
    .catch(() => undefined);
  if (printed === undefined || printed.code > 1) {
    return { error: `the secret variable ${source.env} cannot be read, because printenv could not run` };
  }
  const value = new TextDecoder().decode(printed.stdout).replace(/\n$/, "");
  return value === "" ? await readStoredSecret(source, folder) : { value };
}

/** Like `readSecret`, but ignores this process's environment, as a scheduled run would. */
export async function readStoredSecret({ file, env }: SecretSource, folder: string): Promise<SecretReading> {
  const path = resolve(folder, file ?? VARIABLES_FILE);
  const isUnset = { error: `the secret variable ${env} is not set, and ${path} has no value for it` };
  try {
    const text = await readText(path);
    const value = env === undefined ? text.trimEnd() : variableIn(text, env);
    if (value !== "") return { value };
    return env === undefined ? { error: `the secret file ${path} is empty` } : isUnset;
  } catch (error) {
    if (env !== undefined && error instanceof Deno.errors.NotFound) return isUnset;
    return { error: `the secret file ${path} cannot be read: ${reasonOf(error, "read")}` };
  }
}

async function readText(path: string): Promise<string> {
  const { isFile, size } = await Deno.stat(path);
  if (!isFile) throw new Error("it is not a regular file");
  if (size > MAX_BYTES) throw new Error("it is larger than 64 KiB");
  const bytes = await Deno.readFile(path);
  // UTF-16 without a byte order mark is valid UTF-8, but has NUL bytes.
  if (!isUtf8(bytes) || bytes.includes(0)) throw new Error("it is not UTF-8 text");
  return new TextDecoder().decode(bytes);
}

/**
 * Reads a variable from the text of `secrets.env`. Its value is the rest of the line, because a password may contain
 * `#`, `$` or a backslash. Only a value in quotes can have a comment. Throws if the line can be read in both ways.
 */
function variableIn(text: string, name: string): string {
  const assignment = [...text.matchAll(new RegExp(`^[ \\t]*(?:export +)?${name}[ \\t]*=(.*)`, "gm"))].at(-1);
  if (assignment === undefined) return "";
  const { 1: rest = "", index } = assignment;
  const quoted = /^(["'])((?:(?!\1).)*)\1\s+#/.exec(rest.trim()) ?? /^(["'])(.*)\1$/.exec(rest.trim());
  if (quoted !== null) return quoted[2] ?? "";
  if (!/\s#/.test(rest)) return rest.trim();
  const line = text.slice(0, index).split(/\r\n?|\n/).length;
  throw new Error(`in line ${line}, " #" may begin a comment or belong to ${name}; put the value in quotes`);
}
