/**
 * The person's own editor.
 *
 * @module
 */
import type { Around } from "./process/process_env.ts";

/** `$VISUAL`, else `$EDITOR`, else vi: each may have arguments. */
export const editorOf = ({ env }: Pick<Around, "env">): string => env["VISUAL"] || env["EDITOR"] || "vi";

/** Opens a file in the editor, on this terminal. The exit code is the editor's; 127 says that there is none. */
export async function openIn(editor: string, file: string): Promise<number> {
  // The executable may start nothing but ssh and timeout; with 0 the latter sets no limit.
  const { code } = await new Deno.Command("timeout", {
    args: ["--foreground", "0", "sh", "-c", `${editor} "$1"`, "sh", file],
    stdin: "inherit",
    stdout: "inherit",
    stderr: "inherit",
  }).spawn().status;
  return code;
}
