/**
 * Keeps small files in `/dev/shm`. The hardened systemd unit may write there, and files stay until the machine restarts. A shell does
 * the work, because Deno opens a path under /dev only with `--allow-all`, which the executable does not have.
 *
 * @module
 */

const TIMEOUT_S = 10;
/** How long one reading of the folder is reused, so that a pass does not start a process for each service. */
const REUSE_MS = 1_000;

/** Shell text that enters the folder only if this user owns it, because every user may create folders in `/dev/shm`. */
const ENTER_FOLDER = 'folder=$1; [ -O "$folder" ] && [ ! -L "$folder" ] && cd "$folder"';
const READ_ALL = `if ${ENTER_FOLDER}; then grep -H '' -- *.json; fi; true`;
const WRITE =
  `umask 077; name=$2; mkdir -p "$1" && ${ENTER_FOLDER} && cat >"$name.$$" && mv -f "$name.$$" "$name"`;
const REMOVE = `name=$2; ${ENTER_FOLDER} && rm -f "$name"`;

let reading: { readonly atMs: number; readonly output: Promise<string | undefined> } | undefined;

/** The text of the file `KEY.json`; undefined if there is none. */
export async function readShared(key: string): Promise<string | undefined> {
  if (reading === undefined || performance.now() - reading.atMs > REUSE_MS) {
    reading = { atMs: performance.now(), output: outputOf(READ_ALL) };
  }
  const prefix = `${key}.json:`;
  return (await reading.output)?.split("\n").find((line) => line.startsWith(prefix))?.slice(prefix.length);
}

/** Writes one line of text, or deletes the file if the text is undefined. Returns whether that has succeeded. */
export async function writeShared(key: string, line: string | undefined): Promise<boolean> {
  const output = await outputOf(line === undefined ? REMOVE : WRITE, `${key}.json`, line);
  reading = undefined;
  return output !== undefined;
}

/** Runs a shell script, and returns its output. Undefined if the script has failed. */
async function outputOf(script: string, name = "", input?: string): Promise<string | undefined> {
  try {
    const child = new Deno.Command("timeout", {
      args: [String(TIMEOUT_S), "sh", "-c", script, "sh", `/dev/shm/quorate-${Deno.uid()}`, name],
      stdin: input === undefined ? "null" : "piped",
      stdout: "piped",
      stderr: "null",
    }).spawn();
    // Ignore a failed write to its input. A script that fails reads no input, and its exit code reports the failure.
    const written = input !== undefined && new Blob([input]).stream().pipeTo(child.stdin).catch(() => {});
    const [{ success, stdout }] = await Promise.all([child.output(), written]);
    return success ? new TextDecoder().decode(stdout) : undefined;
  } catch {
    return undefined;
  }
}
