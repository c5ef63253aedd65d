/** What is around a command line that runs in the test's own process: nothing of the person who runs the test. */
import type { Around } from "../../../src/cli/process/process_env.ts";
import type { Cli, Stream } from "../../../src/cli/cli.ts";

/** A stream that no terminal reads. */
export const piped = (write: (text: string) => void): Stream => ({
  write,
  terminal: false,
  size: () => ({ columns: 80, rows: 24 }),
});

/** Nobody answers, no signal comes, no ssh_config is there. */
export const aroundNobody = (out: Stream, err: Stream, cwd: string, env: Around["env"] = {}): Around => ({
  out,
  err,
  env,
  cwd,
  signals: { on: () => () => {}, leave: (code) => err.write(`left with ${code}\n`) },
  ask: undefined,
  ssh: { home: cwd, localUser: "nobody", agent: undefined, options: () => Promise.resolve({}) },
});

/** The same for a command's own function. */
export const cliOf = (around: Around): Cli => ({
  ...around,
  process: { stdout: around.out, stderr: around.err },
  names: () => Promise.resolve({ services: [], nodes: [] }),
});
