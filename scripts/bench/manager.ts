/**
 * Starts Quorate as a process for benchmarks, and writes its configs.
 *
 * @module
 */
import { fileURLToPath, pathToFileURL } from "node:url";
import { stringify } from "yaml";
import type { Lab } from "../../test/hosts/mod.ts";
import { lazily } from "../compile/self_extracting.ts";
import { sshSettings } from "../../test/lab/managed.ts";
import { type Cost, cost } from "./client.ts";

const file = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

/** The command line that runs a program of this folder or of `src` with the current Deno. */
export const deno = (path: string, ...args: readonly string[]): string[] => [
  Deno.execPath(),
  "run",
  "-A",
  "--no-check",
  file(path),
  ...args,
];

/** The command line of the executable that `QUORATE` names, or else of the source, on the same Deno as the compared programs. */
export function quorate(...args: readonly string[]): string[] {
  const executable = Deno.env.get("QUORATE");
  return executable === undefined ? deno("../../src/main.ts", ...args) : [executable, ...args];
}

/** The command line of this version, or of the source in another `tree` with that tree's own imports. */
export const quorateOf = (tree: string | undefined): readonly string[] =>
  tree === undefined
    ? quorate()
    : [Deno.execPath(), "run", "-A", "--no-check", "--config", `${tree}/deno.json`, `${tree}/src/main.ts`];

/**
 * Builds the bundle of a tree, and returns the command line that runs it with the executable's runtime and flags. `deno run`
 * of the source would start more slowly, the more files the source has. The bundle lacks the files of `quorate types`.
 */
export async function shippedOf(tree: string, folder: string): Promise<readonly string[]> {
  const url = (path: string): string => JSON.stringify(pathToFileURL(path).href);
  const write = `import { bundle } from ${url(`${tree}/scripts/compile/bundle.ts`)};
    await bundle(${JSON.stringify(folder)}, "benchmark", false);`;
  const args = ["eval", "-q", "--no-lock", "--config", `${tree}/deno.json`, write];
  const { success, stderr } = await new Deno.Command(Deno.execPath(), { args }).output();
  if (!success) throw new Error(`Cannot bundle ${tree}: ${new TextDecoder().decode(stderr)}`);
  const { sealed }: { readonly sealed: readonly string[] } = await import(
    pathToFileURL(`${tree}/scripts/compile/permissions.ts`).href
  );
  const lazy = await lazily(folder, [...Deno.readDirSync(folder)].map(({ name }) => name));
  return [Deno.execPath(), "run", "-A", ...sealed, `${lazy}/main.js`];
}

const programs = new Map<string, Promise<readonly string[]>>();

/** Like `shippedOf`, but builds each tree only once for all labs of this process. The default is this tree. */
export function shipped(tree: string = file("../..")): Promise<readonly string[]> {
  let program = programs.get(tree);
  if (program === undefined) {
    const folder = Deno.makeTempDirSync({ prefix: "quorate-bench-" });
    globalThis.addEventListener("unload", () => Deno.removeSync(folder, { recursive: true }));
    program = shippedOf(tree, folder);
    programs.set(tree, program);
  }
  return program;
}

/** Downloads the imports of another tree. Throws with Deno's output if that fails. */
export async function warmTree(tree: string): Promise<void> {
  const args = ["cache", "-q", "--no-lock", "--config", `${tree}/deno.json`, `${tree}/src/main.ts`];
  const { success, stderr } = await new Deno.Command(Deno.execPath(), { args }).output();
  if (!success) throw new Error(`Cannot fetch what ${tree} imports: ${new TextDecoder().decode(stderr)}`);
}

/** Writes a config with these etcd services. By default, every host of the lab is under `nodes:`. */
export async function configure(
  lab: Lab,
  services: Readonly<Record<string, readonly string[]>>,
  ssh: object = {},
  hosts: Lab["hosts"] = lab.hosts,
): Promise<string> {
  const path = `${lab.dir}/quorate-${crypto.randomUUID()}.yaml`;
  // `stabilize` is a deliberate wait, so neither Quorate nor the compared script includes it.
  const policy = { stabilize: "0s", deadline: "3m" };
  await Deno.writeTextFile(
    path,
    stringify({
      version: 1,
      ssh: { ...sshSettings(lab), ...ssh },
      nodes: Object.fromEntries(hosts.map((h) => [h.name, { host: h.address }])),
      services: Object.fromEntries(
        Object.entries(services).map((
          [name, members],
        ) => [name, { plugin: "etcd", members, policy }]),
      ),
    }),
  );
  return path;
}

/** Runs `quorate apply`. Throws unless its exit code is 0. */
export const apply = (lab: Lab, config: string, state: string, ...args: readonly string[]): Promise<Cost> =>
  applyBy(quorate(), lab, config, state, ...args);

/** Like `apply`, but with the given program. */
export const applyBy = (
  program: readonly string[],
  lab: Lab,
  config: string,
  state: string,
  ...args: readonly string[]
): Promise<Cost> => cost(lab, [...program, "apply", "-c", config, "--state", `${lab.dir}/${state}`, ...args]);

/** Runs `apply`, and throws if it changes or prints anything. */
export async function steadyRun(
  lab: Lab,
  config: string,
  state: string,
  program: readonly string[] = quorate(),
): Promise<Cost> {
  const ran = await applyBy(program, lab, config, state);
  if (ran.stdout + ran.stderr !== "") throw new Error(`This was no steady run:\n${ran.stdout}${ran.stderr}`);
  return ran;
}
