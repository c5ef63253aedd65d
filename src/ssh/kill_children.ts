/**
 * Kills the processes that must not outlive the manager: each ProxyCommand, and the masters of the system's `ssh`.
 *
 * One small shell kills them when its input closes, which happens even after SIGKILL. Otherwise a proxy could keep a
 * connection, and with it a node's lock.
 *
 * @module
 */

import { within } from "./within.ts";

/**
 * A shell script that reads one line, and then replaces itself with a program. The line is sent once the warden knows the
 * process. `timeout` sets no limit here; it is used because it is one of the two programs that the executable may start.
 * SHELL is corrected because `ssh` runs commands with the user's shell, and a service account may have none.
 */
const START = 'case $SHELL in */nologin | */false) export SHELL=/bin/sh ;; esac; read -r go && exec "$@"';

/** How long a process may take to exit after SIGTERM. Then the warden kills the rest of its process group. */
const EXIT_MS = 500;

/**
 * The warden is a shell that reads the requests `watch PID`, `end PID` and `remove FOLDER`. When its input closes, it
 * kills all watched process groups, and deletes the folder. The input closes however the manager exits, even by SIGKILL.
 */
const WARDEN = `trap '' HUP INT TERM
lives() {
  kill -s 0 -- "-$1" || return
  # Without an init process that reaps them, exited processes remain as zombies, which do not count.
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

/** Starts and kills the helper processes of one fleet. */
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
      detached: true, // its own process group, so that Ctrl-C lets the manager finish its step over this connection
    }).spawn();
    this.#running.add(process);
    process.status.then(() => this.#running.delete(process));
    const input = process.stdin.getWriter();
    try {
      await this.#send(`watch ${process.pid}`);
      // If the process has already exited, its output reports why.
      input.write(new TextEncoder().encode("\n")).catch(() => {});
    } catch (thrown) {
      this.end(process);
      await Promise.all([input.abort(), process.stdout.cancel(), process.stderr.cancel()].map(quietly));
      throw thrown;
    }
    input.releaseLock();
    return process;
  }

  /** Kills a process and its children. */
  end(process: Deno.ChildProcess): void {
    // This is usually enough: `timeout` passes the signal on to its process group.
    terminate(process);
    // The warden's shell may have been killed before it read the request, so the signal is repeated when it exits.
    within(EXIT_MS, process.status).then(() => this.#send(`end ${process.pid}`)).then(() =>
      this.#shell?.process.status
    )
      .catch(() => {}).then(() => terminate(process));
  }

  /** Registers a folder to delete at the end. It need not exist yet. */
  async remove(folder: string): Promise<void> {
    this.#folder = folder;
    await this.#send(`remove ${folder}`);
  }

  /** Kills all remaining processes. */
  async close(): Promise<void> {
    this.#closed = true;
    if (this.#shell === undefined) return;
    await quietly(this.#shell.input.close());
    await this.#shell.process.status;
    // Processes and the folder remain only if the warden's shell was killed.
    await Promise.all([...this.#running].map((process) => {
      terminate(process);
      return process.status;
    }));
    if (this.#folder !== undefined) await quietly(Deno.remove(this.#folder, { recursive: true }));
  }

  async #send(line: string): Promise<void> {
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

/** Sends SIGTERM to `timeout`, which forwards it to its process group. */
function terminate(process: Deno.ChildProcess): void {
  try {
    process.kill();
  } catch {
    // The process has already exited.
  }
}

const quietly = (promise: Promise<unknown>): Promise<unknown> => promise.catch(() => {});
