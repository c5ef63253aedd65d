/**
 * The executable that tests run. It is built once for each state of the source, and shared by all processes of a work tree.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../../", import.meta.url));
const BUILDS = `${root}node_modules/.cache/quorate/builds`;

/** Everything that goes into the executable. */
const SOURCE = [
  "src",
  "plugins",
  "mod.ts",
  "deno.json",
  "deno.lock",
  "docs/glossary.md",
  "docs/refusals.md",
  "examples/playbook.ts",
  "scripts/compile",
];

/** The library for authors takes nine tenths of a build's time, and only these commands read it. */
const NEED_TYPES = ["check", "types"];

/** The folder with the bundle's JavaScript files. */
export function builtBundle(): string {
  return `${buildFolder({ hasTypes: true, part: "bundle" })}/bundle`;
}

/** The self-extracting file, for a test that installs it on a host. */
export function builtExecutable(): string {
  return `${buildFolder({ hasTypes: true, part: "quorate" })}/quorate`;
}

/**
 * The command line that runs the executable on this machine. The pid is Quorate's own, so a signal reaches it. If Deno denies it a
 * permission, this process fails when it exits.
 */
export function quorateCommand(args: readonly string[] = []): string[] {
  const folder = buildFolder({ hasTypes: args.some((arg) => NEED_TYPES.includes(arg)), part: "quorate" });
  const variables = [`QUORATE_CACHE=${folder}/unpacked`, `QUORATE_TEST_DENIALS=${denialsFile()}`];
  return ["env", ...variables, `${folder}/quorate`, ...args];
}

let denials: string | undefined;

function denialsFile(): string {
  if (denials !== undefined) return denials;
  const path = denials = Deno.makeTempFileSync({ prefix: "quorate-denials-" });
  globalThis.addEventListener("unload", () => {
    const lines = new Set(Deno.readTextFileSync(path).split("\n").filter((line) => line !== ""));
    Deno.removeSync(path);
    if (lines.size === 0) return;
    throw new Error(`Deno has denied the executable a permission:\n${[...lines].join("\n")}`);
  });
  return path;
}

let hash: string | undefined;
/**
 * An open lock file for each build folder in use. The shared lock keeps other processes from deleting that
 * build.
 */
const inUse = new Map<string, Deno.FsFile>();

/** Builds the part unless it exists, and returns its folder. Synchronous, because tests start commands from synchronous code. */
function buildFolder({ hasTypes, part }: { hasTypes: boolean; part: "bundle" | "quorate" }): string {
  const complete = `${BUILDS}/${hash ??= sourceHash()}`;
  const needsComplete = hasTypes || existsSync(`${complete}/${part}`);
  const folder = needsComplete ? complete : `${complete}-without-types`;
  if (inUse.has(folder) && existsSync(`${folder}/${part}`)) return folder;

  Deno.mkdirSync(BUILDS, { recursive: true });
  using building = Deno.openSync(`${BUILDS}.lock`, { create: true, write: true });
  building.lockSync(true);
  if (!inUse.has(folder)) {
    Deno.mkdirSync(folder, { recursive: true });
    const file = Deno.openSync(`${folder}/in-use`, { create: true, write: true });
    file.lockSync(false);
    inUse.set(folder, file);
  }
  if (!existsSync(`${folder}/bundle`)) {
    deleteOtherBuilds(complete);
    build(needsComplete ? "bundle" : "bundle-without-types", folder);
  }
  if (!existsSync(`${folder}/${part}`)) build("executable", folder);
  return folder;
}

function build(what: string, folder: string): void {
  const { success, stderr } = new Deno.Command(Deno.execPath(), {
    args: ["run", "-qA", "--no-check", "scripts/compile/for_tests.ts", what, folder],
    cwd: root,
  }).outputSync();
  if (!success) throw new Error(`Cannot build the ${what}: ${new TextDecoder().decode(stderr)}`);
}

/** Deletes the builds of other states of the source, unless a process still uses them. Each takes 160 MB. */
function deleteOtherBuilds(current: string): void {
  for (const { name } of Deno.readDirSync(BUILDS)) {
    const folder = `${BUILDS}/${name}`;
    if (folder.startsWith(current)) continue;
    using file = Deno.openSync(`${folder}/in-use`, { create: true, write: true });
    if (file.tryLockSync(true)) Deno.removeSync(folder, { recursive: true });
  }
}

function sourceHash(): string {
  const sum = createHash("sha256");
  const add = (path: string): void => {
    if (Deno.statSync(root + path).isFile) {
      return void sum.update(path).update(Deno.readFileSync(root + path));
    }
    const names = [...Deno.readDirSync(root + path)].map(({ name }) => name).sort();
    for (const name of names) add(`${path}/${name}`);
  };
  SOURCE.forEach(add);
  return sum.digest("hex").slice(0, 16);
}
