/**
 * Checks the types of an author's file with the running Deno. This works only from source: an executable has no compiler.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import type { ConfigProblem } from "../../config/config.ts";

/** The compiler's errors for a file and its imports, with the settings of an author's folder. */
export async function typeProblems(path: string): Promise<readonly ConfigProblem[]> {
  const config = fileURLToPath(new URL("../../../deno.json", import.meta.url));
  const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["check", "-q", "--no-lock", "--config", config, path],
    env: { NO_COLOR: "1" },
  }).output();
  const decoder = new TextDecoder();
  const output = `${decoder.decode(stdout)}${decoder.decode(stderr)}`;
  const problems = await Promise.all([...output.matchAll(ERROR)].map(problemOf));
  if (success || problems.length > 0) return problems;
  const message = `its types could not be checked: ${output.trim().replace(/^error: /, "")}`;
  return [{ severity: "error", path, line: 0, column: 0, message }];
}

/**
 * Matches one compiler error: "TS2345 [ERROR]: …", explanations, the source line, its underline, and "at
 * file:///…:LINE:COLUMN".
 */
const ERROR = /^(TS\d+) \[ERROR\]: ([\s\S]*?)\n {4}at (file:\/\/\S+):(\d+):(\d+)$/gm;

async function problemOf(
  [, code, output = "", url = "", line, column]: RegExpExecArray,
): Promise<ConfigProblem> {
  const path = fileURLToPath(url);
  const lines = output.split("\n");
  // One character is marked by ^, more of them by ~.
  const underlineLength = /[~^]+/.exec(lines.at(-1) ?? "")?.[0].length ?? 0;
  const [message = "", ...explanations] = underlineLength === 0 ? lines : lines.slice(0, -2);
  return {
    severity: "error",
    path,
    text: await Deno.readTextFile(path),
    line: Number(line),
    column: Number(column),
    endColumn: Number(column) + underlineLength,
    message: `${message} (${code})`,
    hint: explanations.at(-1)?.trim(),
  };
}
