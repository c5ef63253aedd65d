/**
 * Reads the secrets of playbooks on the management node.
 *
 * @module
 */
import { resolve } from "node:path";
import type { SecretSource } from "../../playbook/dsl/command.ts";
import { reasonOf } from "../../state/state_error.ts";
import { here } from "../local_exec.ts";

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
  // Read the variable through a shell. Deno lets the executable read only listed variables, but a child process
  // inherits all of them.
  const reply = await here(`printf %s "\${${source.env}-}"`, { timeoutMs: 30_000 });
  if (reply.kind !== "exited" || reply.code !== 0) {
    return { error: `the secret variable ${source.env} cannot be read, because no shell could run` };
  }
  const value = new TextDecoder().decode(reply.stdout);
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
  const text = new TextDecoder().decode(await Deno.readFile(path));
  if (text.includes("\0") || text.includes("\uFFFD")) throw new Error("it is not UTF-8 text");
  return text;
}

/**
 * Reads a variable from the text of `secrets.env`. Its value is the rest of the line, because a password may contain
 * `#`, `$` or a backslash.
 */
function variableIn(text: string, name: string): string {
  const lines = [...text.matchAll(new RegExp(`^[ \\t]*(?:export +)?${name}[ \\t]*=(.*)`, "gm"))];
  return (lines.at(-1)?.[1] ?? "").trim().replace(/^(["'])(.*)\1$/, "$2");
}
