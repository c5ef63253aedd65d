/**
 * A fake process environment for commands that run inside the test process. It uses nothing from the real
 * user's environment.
 */
import type { Around } from "../../../src/cli/process/process_env.ts";
import type { Cli, Stream } from "../../../src/cli/cli.ts";

/** An output stream that is not a terminal. */
export const piped = (write: (text: string) => void): Stream => ({
  write,
  terminal: false,
  size: () => ({ columns: 80, rows: 24 }),
});

/** An environment without input, signals or an ssh_config. */
export const aroundNobody = (out: Stream, err: Stream, cwd: string, env: Around["env"] = {}): Around => ({
  out,
  err,
  env,
  cwd,
  signals: { on: () => () => {}, leave: (code) => err.write(`left with ${code}\n`) },
  ask: undefined,
  ssh: { home: cwd, localUser: "nobody", agent: undefined, options: () => Promise.resolve({}) },
});

/** Wraps the environment as a `Cli`, so that a test can call a command's function directly. */
export const cliOf = (around: Around): Cli => ({
  ...around,
  process: { stdout: around.out, stderr: around.err },
  names: () => Promise.resolve({ services: [], nodes: [] }),
});
