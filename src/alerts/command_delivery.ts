/**
 * Delivers an alert to a command, as JSON on its standard input.
 *
 * @module
 */
import type { Message } from "./message.ts";

/** Rewrites a command line before it is started, for example to run it under the timer's restrictions. */
export type CommandWrapper = (words: readonly string[]) => readonly string[];

/**
 * The fixed environment of an alert command. It is the same under cron and systemd, and never includes the passphrase
 * of a key file.
 */
const ENVIRONMENT = { PATH: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin" };
const GRACE_S = 2;

const REDIRECT_OUTPUT = 'output=$1; shift; exec "$@" >"$output" 2>&1';

/** Runs the alert command. Returns why it has failed, or undefined on success. Never throws. */
export async function runCommand(
  [program = "", ...args]: readonly string[],
  message: Message,
  timeoutMs: number,
  dir: string,
  launch: CommandWrapper,
): Promise<string | undefined> {
  // Capture the output in a file instead of a pipe, because a process that the command leaves running may continue to
  // print.
  const output = await Deno.makeTempFile({ dir, prefix: ".alert-" }).catch(() => "/dev/null");
  try {
    const child = new Deno.Command("timeout", {
      args: [
        ...["-k", String(GRACE_S), String(timeoutMs / 1000)],
        ...["sh", "-c", REDIRECT_OUTPUT, "sh", output],
        ...launch([program, ...args]),
      ],
      clearEnv: true,
      env: ENVIRONMENT,
      stdin: "piped",
      stdout: "null",
      stderr: "null",
    }).spawn();
    const stdin = child.stdin.getWriter();
    // A command need not read all its input, so a broken pipe is not an error.
    const written = stdin.write(new TextEncoder().encode(JSON.stringify(message) + "\n")).then(() =>
      stdin.close()
    );
    const [{ code }] = await Promise.all([child.status, written.catch(() => {})]);
    if (code === 0) return undefined;
    const failure = `${program} ${failureText(code, timeoutMs)}`;
    const lastOutput = await tailOf(output);
    return lastOutput === "" ? failure : `${failure}: ${lastOutput}`;
  } catch (error) {
    return `${program} could not be started: ${error instanceof Error ? error.message : error}`;
  } finally {
    if (output !== "/dev/null") await Deno.remove(output).catch(() => {});
  }
}

/**
 * Describes an exit code. 124 and 137 come from `timeout`, and 126 and 127 from a shell that could not start the
 * command.
 */
function failureText(code: number, timeoutMs: number): string {
  if (code === 124 || code === 137) return `did not end within ${timeoutMs / 1000} s`;
  if (code === 126 || code === 127) return "could not be started";
  return `exited with code ${code}`;
}

const MAX_OUTPUT_BYTES = 1_000;

/** The end of the command's output, as one line. */
async function tailOf(path: string): Promise<string> {
  if (path === "/dev/null") return "";
  using file = await Deno.open(path);
  const { size } = await file.stat();
  await file.seek(Math.max(0, size - MAX_OUTPUT_BYTES), Deno.SeekMode.Start);
  const bytes = new Uint8Array(MAX_OUTPUT_BYTES);
  const read = await file.read(bytes) ?? 0;
  const lines = new TextDecoder().decode(bytes.subarray(0, read)).split("\n").map((line) => line.trim());
  return lines.filter((line) => line !== "").join(" / ");
}
