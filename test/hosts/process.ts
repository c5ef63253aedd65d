/**
 * Runs processes on this machine, either to completion or in the background.
 *
 * @module
 */

export interface Finished {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface SpawnOptions {
  /** Variables that are added to this process's own environment. */
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
  /** Data for the program's standard input, which is then closed. By default the input is empty. */
  readonly stdin?: string | Uint8Array | ReadableStream<Uint8Array<ArrayBuffer>>;
}

export interface RunOptions extends SpawnOptions {
  /** @default 120000 */
  readonly timeoutMs?: number;
}

export interface Ended extends Finished {
  readonly signal: Deno.Signal | null;
}

/** A running program, with its output so far and its exit status. */
export interface Running extends AsyncDisposable {
  readonly pid: number;
  /** Resolves when the process has ended and both its outputs are closed. */
  readonly exited: Promise<Ended>;
  stdout(): string;
  stderr(): string;
  /**
   * Waits until the standard output or error matches. Throws if the program exits first, or after `timeoutMs`
   * (60 s).
   */
  says(pattern: RegExp, timeoutMs?: number): Promise<RegExpExecArray>;
  /** Sends a signal. It does nothing if the process has exited. */
  kill(signal?: Deno.Signal): void;
}

const alive = new Set<Deno.ChildProcess>();

/** Starts a program, and tracks it until it exits, so that `endAll` can kill it. */
function start(program: string, options: Deno.CommandOptions): Deno.ChildProcess {
  const child = new Deno.Command(program, options).spawn();
  alive.add(child);
  child.status.finally(() => alive.delete(child));
  return child;
}

/**
 * Kills all programs that this process has started and that still run. Call it on exit, before the lab is
 * removed.
 */
export function endAll(): void {
  for (const child of alive) {
    try {
      child.kill("SIGKILL");
    } catch { /* ended just now */ }
  }
}

/** Runs `argv` with the terminal or streams of this process, and returns its exit code. */
export async function attached(
  argv: readonly string[],
  options: { readonly stdin?: "inherit" | "null" } = {},
): Promise<number> {
  const [program = "", ...args] = argv;
  return (await start(program, { args, stdin: options.stdin ?? "inherit" }).status).code;
}

/** Starts `argv`, and collects its output as it arrives. */
export function spawn(argv: readonly string[], options: SpawnOptions = {}): Running {
  const [program = "", ...args] = argv;
  const child = start(program, {
    args,
    stdin: options.stdin === undefined ? "null" : "piped",
    stdout: "piped",
    stderr: "piped",
    ...(options.env && { env: { ...options.env } }),
    ...(options.cwd !== undefined && { cwd: options.cwd }),
  });

  const said = { stdout: "", stderr: "" };
  let heard = Promise.withResolvers<void>();
  let over = false;
  const collect = async (from: ReadableStream<Uint8Array<ArrayBuffer>>, to: keyof typeof said) => {
    for await (const text of from.pipeThrough(new TextDecoderStream())) {
      said[to] += text;
      heard.resolve();
      heard = Promise.withResolvers();
    }
  };
  const feed = async () => {
    const { stdin } = options;
    if (stdin === undefined) return;
    const bytes = typeof stdin === "string" ? new TextEncoder().encode(stdin) : stdin;
    const input = bytes instanceof Uint8Array ? new Blob([new Uint8Array(bytes)]).stream() : bytes;
    // Stop writing when the program exits, because an endless input would otherwise hide the exit.
    const ended = new AbortController();
    child.status.then(() => ended.abort());
    try {
      await input.pipeTo(child.stdin, { signal: ended.signal });
    } catch { /* a program may end without reading all of its input */ }
  };
  const end = async (): Promise<Ended> => {
    const [status] = await Promise.all([
      child.status,
      collect(child.stdout, "stdout"),
      collect(child.stderr, "stderr"),
      feed(),
    ]);
    over = true;
    heard.resolve();
    return { code: status.code, signal: status.signal, ...said };
  };
  const exited = end();
  const kill = (signal: Deno.Signal = "SIGTERM") => {
    try {
      child.kill(signal);
    } catch { /* already ended */ }
  };

  return {
    pid: child.pid,
    exited,
    stdout: () => said.stdout,
    stderr: () => said.stderr,
    kill,
    says: async (pattern, timeoutMs = 60_000) => {
      const deadline = performance.now() + timeoutMs;
      for (;;) {
        const match = pattern.exec(said.stdout) ?? pattern.exec(said.stderr);
        if (match) return match;
        if (over || performance.now() >= deadline) {
          const why = over ? "it ended" : `${timeoutMs} ms passed`;
          throw new Error(`${argv.join(" ")}: ${why} before ${pattern}\n${said.stdout}${said.stderr}`);
        }
        await within(heard.promise, deadline - performance.now());
      }
    },
    [Symbol.asyncDispose]: async () => {
      kill("SIGKILL");
      await exited;
    },
  };
}

/** Runs `argv` until it exits. After `timeoutMs`, kills the process and throws. */
export async function run(argv: readonly string[], options: RunOptions = {}): Promise<Finished> {
  const timeoutMs = options.timeoutMs ?? 120_000;
  const running = spawn(argv, options);
  const ended = await within(running.exited, timeoutMs);
  if (!ended) {
    running.kill("SIGKILL");
    throw new Error(
      `${argv.join(" ")}: no end within ${timeoutMs} ms\n${running.stdout()}${running.stderr()}`,
    );
  }
  return { code: ended.code, stdout: ended.stdout, stderr: ended.stderr };
}

/** Like `run`, but throws with the program's output if it fails. Returns its standard output. */
export async function must(argv: readonly string[], options: RunOptions = {}): Promise<string> {
  const { code, stdout, stderr } = await run(argv, options);
  if (code !== 0) throw new Error(`${argv.join(" ")}: exit ${code}\n${stderr}${stdout}`);
  return stdout;
}

/** Runs a short shell script on this machine, with `args` as `$1`, `$2`, …. Throws if any command fails. */
export const sh = (script: string, args: readonly string[] = [], options: RunOptions = {}): Promise<string> =>
  must(["bash", "-euo", "pipefail", "-c", script, "lab", ...args], options);

/**
 * Polls until `holds` returns true. After `timeoutMs` (60 s, for a loaded machine), throws an error that
 * names `what`. Each pause is four times as long as the last poll, up to 500 ms, so that polling does not
 * slow down what it waits for.
 */
export async function until(what: string, holds: () => boolean | Promise<boolean>, timeoutMs = 60_000) {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const began = performance.now();
    if (await holds()) return;
    const now = performance.now();
    if (now >= deadline) throw new Error(`Not within ${timeoutMs} ms: ${what}`);
    const pauseMs = Math.min(Math.max(10, 4 * (now - began)), 500);
    await new Promise((r) => setTimeout(r, pauseMs));
  }
}

/** The promise's value, or undefined when `ms` pass first. */
export async function within<T>(promise: Promise<T>, ms: number): Promise<T | undefined> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const late = new Promise<undefined>((r) => timer = setTimeout(() => r(undefined), Math.max(0, ms)));
  return await Promise.race([promise, late]).finally(() => clearTimeout(timer));
}
