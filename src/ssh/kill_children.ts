/**
 * Kills the processes that must not outlive the manager: each ProxyCommand, and the masters of the system's `ssh`.
 *
 * @module
 */

import { within } from "./within.ts";

/**
 * Replaces itself with a program, after it has read one line. By then the warden knows the process. `timeout` sets no limit
 * here; it is one of the two programs that the executable may start. `ssh` runs commands with the user's shell, and a service
 * account may have none.
 */
const START = 'case $SHELL in */nologin | */false) export SHELL=/bin/sh ;; esac; read -r go && exec "$@"';

/** How long a program may take to end after the signal. Then the warden ends what is left of its process group. */
const ENDING_MS = 500;

/**
 * Ends process groups: one when it is told to, and all that are left when its input ends. Then it removes a folder.
 * That happens however the manager ends, by SIGKILL too, so nothing outlives it.
 */
const WARDEN = `trap '' HUP INT TERM
lives() {
  kill -s 0 -- "-$1" || return
  # Where no init reaps them, what has ended stays as a zombie.
  for stat in /proc/[0-9]*/stat; do
    read -r line <"$stat" || continue
    set -- "$1" \${line##*) }
    [ "$4" = "$1" ] && [ "$2" != Z ] && return
  done
  return 1
}
end() {
  kill -s TERM -- "-$1" && kill -s CONT -- "-$1" || return
  for pause in 0.01 0.04 0.15 0.3 0.5 1; do
    sleep $pause
    lives "$1" || return
  done
  kill -s KILL -- "-$1"
}
all=
folder=
while read -r what which; do
  if [ "$what" = remove ]; then
    folder=$which
    continue
  fi
  others=
  for one in $all; do [ "$one" = "$which" ] || others="$others $one"; done
  all=$others
  case $what in
  watch) all="$all $which" ;;
  end) if kill -s 0 -- "-$which"; then end "$which" & fi ;;
  esac
done
for group in $all; do if kill -s 0 -- "-$group"; then end "$group" & fi; done
wait
[ -z "$folder" ] || rm -rf -- "$folder"`;

/** Starts programs for the connections of one fleet, and ends them. None is left behind. */
export class Warden {
  #shell: { readonly process: Deno.ChildProcess; readonly input: WritableStreamDefaultWriter } | undefined;
  readonly #running = new Set<Deno.ChildProcess>();
  #folder: string | undefined;
  #closed = false;

  /** Starts a program with all its streams piped. Rejects if nothing can be started. */
  async start(
    words: readonly string[],
    env: Readonly<Record<string, string>> = {},
  ): Promise<Deno.ChildProcess> {
    if (this.#closed) throw new Error("it was closed");
    const process = new Deno.Command("timeout", {
      args: ["-k", "2", "0", "sh", "-c", START, "sh", ...words],
      env: { ...env },
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
      detached: true, // a group of its own: Ctrl-C ends the manager's step in good order, and no connection before it
    }).spawn();
    this.#running.add(process);
    process.status.then(() => this.#running.delete(process));
    const input = process.stdin.getWriter();
    try {
      await this.#tell(`watch ${process.pid}`);
      // A program that has ended already says so by its output.
      input.write(new TextEncoder().encode("\n")).catch(() => {});
    } catch (thrown) {
      this.end(process);
      await Promise.all([input.abort(), process.stdout.cancel(), process.stderr.cancel()].map(quietly));
      throw thrown;
    }
    input.releaseLock();
    return process;
  }

  /** Ends a program and all that it started. */
  end(process: Deno.ChildProcess): void {
    // This is usually enough: `timeout` passes the signal on to its process group.
    endByHand(process);
    // Somebody may have killed the shell, even after it got the line and before it read it.
    within(ENDING_MS, process.status).then(() => this.#tell(`end ${process.pid}`)).then(() =>
      this.#shell?.process.status
    )
      .catch(() => {}).then(() => endByHand(process));
  }

  /** Has a folder removed at the end, which need not be there yet. */
  async remove(folder: string): Promise<void> {
    this.#folder = folder;
    await this.#tell(`remove ${folder}`);
  }

  /** Ends all programs that are left. */
  async close(): Promise<void> {
    this.#closed = true;
    if (this.#shell === undefined) return;
    await quietly(this.#shell.input.close());
    await this.#shell.process.status;
    // What follows is left only if somebody killed the shell.
    await Promise.all([...this.#running].map((process) => {
      endByHand(process);
      return process.status;
    }));
    if (this.#folder !== undefined) await quietly(Deno.remove(this.#folder, { recursive: true }));
  }

  async #tell(line: string): Promise<void> {
    if (this.#shell === undefined) {
      const process = new Deno.Command("timeout", {
        args: ["0", "sh", "-c", WARDEN],
        stdin: "piped",
        stdout: "null",
        stderr: "null",
        detached: true,
      }).spawn();
      this.#shell = { process, input: process.stdin.getWriter() };
    }
    await this.#shell.input.write(new TextEncoder().encode(`${line}\n`));
  }
}

/** `timeout` hands the signal on. */
function endByHand(process: Deno.ChildProcess): void {
  try {
    process.kill();
  } catch {
    // It has ended.
  }
}

const quietly = (promise: Promise<unknown>): Promise<unknown> => promise.catch(() => {});
