/**
 * Builds the executable with `deno compile`: one file with the runtime and the bundle. That needs a special
 * runtime, `denort`, which Deno takes from `DENORT_BIN`, from its cache, or from its download site. npm does
 * not have it.
 *
 * @module
 */
import { heap, permissions } from "./permissions.ts";
import type { Machine } from "./runtime.ts";

/**
 * Writes the executable, or returns the reason why it could not. The result still needs a smoke test, because
 * `DENORT_BIN` can name any file.
 */
export async function standalone(
  path: string,
  bundle: string,
  machine: Machine,
): Promise<string | undefined> {
  const { success, stderr } = await new Deno.Command(Deno.execPath(), {
    args: [
      "compile",
      "--quiet",
      "--no-config",
      "--no-lock",
      "--no-npm",
      "--no-remote",
      "--no-prompt",
      // Deno 2.9.5 would load bytecode from /tmp/deno-compile-NAME.cache, which any local user can create.
      "--no-code-cache",
      heap,
      ...permissions,
      `--target=${machine.target}`,
      `--output=${path}`,
      `${bundle}/main.js`,
    ],
    env: { NO_COLOR: "1" },
    stdin: "null",
    stdout: "null",
  }).output();
  if (!success) {
    await Deno.remove(path).catch(() => {});
    return reasonOf(new TextDecoder().decode(stderr));
  }
  const elf = await elfMachine(path);
  if (elf === machine.elf) return undefined;
  await Deno.remove(path);
  return `the runtime that it was given is for another machine (ELF ${elf}, not ${machine.elf})`;
}

/** Extracts the innermost causes from Deno's error output, and drops the stack trace. */
function reasonOf(said: string): string {
  const lines = said.split(/\n\s*Stack backtrace/, 1)[0]?.split("\n") ?? [];
  const causes = lines.map((line) => line.replace(/^\s*\d+:\s*/, "").trim()).filter((line) => line !== "");
  return causes.filter((line) => !/^(?:Caused by:|error: Writing |Setting up base|Writing binary)/.test(line))
    .slice(0, 2).join(": ");
}

async function elfMachine(path: string): Promise<number | undefined> {
  using file = await Deno.open(path);
  const head = new Uint8Array(20);
  await file.read(head);
  const isElf = head[0] === 0x7f && head[1] === 0x45 && head[2] === 0x4c && head[3] === 0x46;
  return isElf ? new DataView(head.buffer).getUint16(18, true) : undefined;
}
