/**
 * Helpers for the tests of the executable: builds for this machine, and an isolated environment for each
 * start.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { builtBundle } from "../hosts/executable.ts";
import { isHere, type Machine, machines } from "../../scripts/compile/runtime.ts";
import { selfExtracting } from "../../scripts/compile/self_extracting.ts";

export const root = fileURLToPath(new URL("../../", import.meta.url));

export interface Ran {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

export interface Start {
  readonly args?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
}

/** The machine that the tests run on. */
export function here(): Machine {
  const machine = machines.find(isHere);
  if (machine === undefined) throw new Error(`There is no executable for ${Deno.build.target}`);
  return machine;
}

/**
 * Builds a small self-extracting file, for tests that unpack it often. Its fake runtime only prints its
 * arguments.
 */
export async function buildLight(folder: string, change: Partial<Machine> = {}): Promise<string> {
  Deno.mkdirSync(`${folder}/package`, { recursive: true });
  Deno.writeTextFileSync(`${folder}/package/deno`, '#!/bin/sh\necho "started: $*"\n', { mode: 0o755 });
  const runtime = `${folder}/runtime.tgz`;
  await run("tar", { args: ["-czf", runtime, "-C", folder, "package/deno"] });
  const path = `${folder}/quorate`;
  const machine = { ...here(), ...change };
  await selfExtracting(path, { version: "0.0.0-test", machine, bundle: builtBundle(), runtime });
  return path;
}

/**
 * Runs a command from the bundle. The bundle has the authors' library prebuilt, which saves the seconds that
 * generating it from source takes.
 */
export async function runBundle(cwd: string, ...args: readonly string[]): Promise<Ran> {
  const start = ["run", "-qA", "--no-config", `${builtBundle()}/main.js`];
  return await run(Deno.execPath(), { args: [...start, ...args], cwd, env: { HOME: cwd } });
}

/** Runs a program with only the given environment variables. */
export async function run(program: string, { args = [], env = {}, cwd }: Start = {}): Promise<Ran> {
  const { code, stdout, stderr } = await new Deno.Command(program, {
    args: [...args],
    clearEnv: true,
    env: { PATH: "/usr/bin:/bin", ...env },
    stdin: "null",
    ...(cwd === undefined ? {} : { cwd }),
  }).output();
  return { code, out: new TextDecoder().decode(stdout), err: new TextDecoder().decode(stderr) };
}

/**
 * Runs a script as root in a new mount namespace, where /var/cache and /var/tmp are empty. In the script, `as
 * UID …` runs a program as that user, without supplementary groups.
 */
export const apart = (script: string, env: Readonly<Record<string, string>>): Promise<Ran> =>
  run("unshare", {
    args: [
      "-m",
      "--propagation",
      "private",
      "sh",
      "-euc",
      `mount -t tmpfs none /var/cache; mount -t tmpfs -o mode=1777 none /var/tmp
      as() { uid=$1; shift; setpriv --reuid "$uid" --regid "$uid" --clear-groups "$@"; }
      ${script}`,
    ],
    env,
  });

/** Creates a world-readable folder that lasts until the test file ends. */
export function scratch(): string {
  const folder = Deno.makeTempDirSync({ prefix: "quorate-exe-" });
  Deno.chmodSync(folder, 0o755);
  globalThis.addEventListener("unload", () => Deno.removeSync(folder, { recursive: true }));
  return folder;
}

/**
 * Asserts that the executable exited with 1 before it started Quorate, and that its error matches these
 * patterns.
 */
export function mustRefuse({ code, out, err }: Ran, ...said: readonly RegExp[]): void {
  assert.deepEqual([code, out], [1, ""], err);
  for (const one of said) assert.match(err, one);
}

/** Lists the unpacked builds in a cache folder. */
export const builds = (cache: string): readonly string[] | undefined =>
  listed(cache)?.filter((name) => name !== "lock");

/** Returns the sorted entries of a folder, or undefined if the folder does not exist. */
export function listed(folder: string): readonly string[] | undefined {
  try {
    return [...Deno.readDirSync(folder)].map((entry) => entry.name).sort();
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}
