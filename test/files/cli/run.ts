/** Runs command lines in a temporary folder, either in this process or in a child process. */
import { runLine } from "../../../src/cli/main.ts";
import { aroundNobody, piped } from "../../unit/cli/around.ts";

/** The command line that starts Quorate from source. */
export const program = [
  Deno.execPath(),
  "run",
  "-A",
  "--no-check",
  new URL("../../../src/main.ts", import.meta.url).pathname,
] as const;

export interface Ran {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}
export interface Folder {
  readonly dir: string;
  /** Runs the command in this process. */
  run(...args: readonly string[]): Promise<Ran>;
  /** Runs the command in a child process, with real permissions, streams and exit code. */
  execute(...args: readonly string[]): Promise<Ran>;
  start(...args: readonly string[]): Deno.ChildProcess;
  write(name: string, text: string): Promise<void>;
}

/** Runs the test in an empty folder, with an environment that points to no other folder. */
export async function inFolder(
  test: (folder: Folder) => Promise<void>,
  env: Readonly<Record<string, string>> = {},
): Promise<void> {
  const dir = await Deno.makeTempDir();
  const own = { HOME: dir, QUORATE_STATE: `${dir}/state`, ...env };
  const [deno, ...before] = program;
  const command = (args: readonly string[]): Deno.Command =>
    new Deno.Command(deno, {
      args: [...before, ...args],
      cwd: dir,
      clearEnv: true,
      env: {
        PATH: Deno.env.get("PATH") ?? "",
        DENO_DIR: Deno.env.get("DENO_DIR") ?? `${Deno.env.get("HOME")}/.cache/deno`,
        ...own,
      },
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
    });
  try {
    await test({
      dir,
      async run(...args) {
        let out = "";
        let err = "";
        const around = aroundNobody(piped((text) => out += text), piped((text) => err += text), dir, own);
        const code = await runLine(args, around);
        return { code, out, err };
      },
      async execute(...args) {
        const { code, stdout, stderr } = await command(args).output();
        return { code, out: new TextDecoder().decode(stdout), err: new TextDecoder().decode(stderr) };
      },
      start: (...args) => command(args).spawn(),
      write: (name, text) => Deno.writeTextFile(`${dir}/${name}`, text),
    });
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
}

/** Registers tests that each run in an empty folder. */
export const emptyFolder = {
  test: (name: string, test: (folder: Folder) => Promise<void>): void =>
    Deno.test(name, () => inFolder(test)),
};

/** Registers tests that each run in a folder whose quorate.yaml contains the config `unreachable`. */
export const withConfig = {
  test: (name: string, test: (folder: Folder) => Promise<void>): void =>
    emptyFolder.test(name, async (folder) => {
      await folder.write("quorate.yaml", unreachable);
      await test(folder);
    }),
};

/** A config with three unreachable nodes: they use port 1 of this host, which is closed. */
export const unreachable = `version: 1
ssh: { user: nobody, port: 1, connectTimeout: 2s }
nodes:
  n1: { host: 127.0.0.1 }
  n2: { host: 127.0.0.2 }
  n3: { host: 127.0.0.3 }
  n4: { host: 127.0.0.4 }
services:
  metadata: { plugin: etcd, members: [n1, n2, n3], policy: { stabilize: 100ms } }
`;
