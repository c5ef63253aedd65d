/**
 * Runs several read-only scripts on a node with one SSH command, which saves a round trip and seven processes for each script.
 *
 * @module
 */
import type { Fleet, Reply } from "../../model/io/fleet.ts";
import { quoteScript } from "../../playbook/dsl/render.ts";

/** Marks the line on standard error that ends one script's output and gives its exit code. */
const SEPARATOR = "quorate-test-ended";

/**
 * Joins the scripts into one. Each script but the last runs in a subshell, so that its variables, its `exit` and its
 * syntax errors do not affect the others.
 */
const joined = (scripts: readonly string[]): string =>
  scripts.map((text, index) =>
    index === scripts.length - 1
      ? text
      : `(eval ${quoteScript(text)})\nprintf '\\n${SEPARATOR} %s\\n' "$?" >&2\n`
  ).join("");

const exited = (code: number, stderr: string): Reply => ({
  kind: "exited",
  code,
  stdout: new Uint8Array(),
  stderr: new TextEncoder().encode(stderr),
});

/**
 * The replies of the scripts in their order, without standard output. Each script gets `timeoutMs`. The list ends before the first
 * script that gives no answer, so a host that hangs is not waited for once per script.
 */
export async function runInTurn(
  fleet: Pick<Fleet, "run">,
  node: string,
  scripts: readonly string[],
  timeoutMs: number,
): Promise<readonly Reply[]> {
  const replies: Reply[] = [];
  while (replies.length < scripts.length) {
    const before = replies.length;
    const reply = await fleet.run(node, joined(scripts.slice(before)), { timeoutMs });
    if (reply.kind !== "exited" && reply.kind !== "timedOut") break;
    // The parts alternate between the standard error of a script and its exit code.
    const parts = new TextDecoder().decode(reply.stderr).split(new RegExp(`\\n${SEPARATOR} (\\d+)\\n`));
    for (let index = 1; index < parts.length; index += 2) {
      replies.push(exited(Number(parts[index]), parts[index - 1] ?? ""));
    }
    if (reply.kind === "exited") replies.push(exited(reply.code, parts.at(-1) ?? ""));
    // Stop if the batch has made no progress. Otherwise earlier scripts used part of the timeout, so the interrupted
    // script runs again.
    else if (replies.length === before) break;
  }
  return replies;
}
