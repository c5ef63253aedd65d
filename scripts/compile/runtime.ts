/**
 * The Deno runtime for each architecture, as published on npm.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { basename } from "node:path";
import { fileURLToPath } from "node:url";
import { must } from "./process.ts";

/** An architecture for which an executable is built. */
export interface Machine {
  /** The name of the architecture in the executable's file name. */
  readonly name: "x86_64" | "arm64";
  /** The output of `uname -m`. */
  readonly uname: string;
  /** The value of `e_machine` in an ELF header. */
  readonly elf: number;
  readonly target: string;
  /** The path of glibc's dynamic loader, which the runtime needs. */
  readonly loader: string;
  readonly npm: string;
  /**
   * The pinned integrity hash of npm's archive, in the registry's format, so that a release cannot change
   * unnoticed.
   */
  readonly integrity: string;
  /**
   * The SHA-256 of `denort-TARGET.zip` in Deno's release. Without it, a release cannot use `deno compile`.
   */
  readonly denortSha256?: string;
}

export const DENO = "2.9.5";

export const machines: readonly Machine[] = [
  {
    name: "x86_64",
    uname: "x86_64",
    elf: 62,
    target: "x86_64-unknown-linux-gnu",
    loader: "/lib64/ld-linux-x86-64.so.2",
    npm: "@deno/linux-x64-glibc",
    integrity:
      "sha512-TDqcnoLe3jlgqYEQm7H7MK6q0JOth+o8iSZzknRODnVkJfPiNnjVn1M1Zc6vnp+ipkyb6Av1/CUlHgHtlq59Gw==",
  },
  {
    name: "arm64",
    uname: "aarch64",
    elf: 183,
    target: "aarch64-unknown-linux-gnu",
    loader: "/lib/ld-linux-aarch64.so.1",
    npm: "@deno/linux-arm64-glibc",
    integrity:
      "sha512-IuYjsz9PGl7CJcNXMuN27KNDB8Q40brK3SG3l+TXMDVW61ZKwcn0fQHBHnXFiiygEwI8by/fKnASEluhZB1atw==",
  },
];

export const isHere = (machine: Machine): boolean => machine.target === Deno.build.target;

/**
 * Downloads npm's archive of the runtime, caches it in `node_modules`, and returns its path. Throws if its hash is
 * not the pinned one.
 */
export async function npmRuntime(machine: Machine): Promise<string> {
  const folder = fileURLToPath(new URL("../../node_modules/.cache/quorate", import.meta.url));
  const path = `${folder}/${machine.npm.replace("@", "").replace("/", "-")}-${DENO}.tgz`;
  if (await isPinned(path, machine)) return path;
  await Deno.mkdir(folder, { recursive: true });
  // Other builds may download at the same time, so each uses its own folder and then renames the complete
  // file.
  const part = await Deno.makeTempDir({ dir: folder });
  try {
    const spec = `${machine.npm}@${DENO}`;
    await must(["npm", "pack", spec, "--silent", "--prefer-offline", "--pack-destination", part]);
    const fetched = `${part}/${basename(path)}`;
    if (!await isPinned(fetched, machine)) {
      throw new Error(
        `What npm gives as ${spec} is not the archive that is pinned here, ${machine.integrity}`,
      );
    }
    await Deno.rename(fetched, path);
    return path;
  } finally {
    await Deno.remove(part, { recursive: true });
  }
}

async function isPinned(path: string, { integrity }: Machine): Promise<boolean> {
  try {
    const sum = createHash("sha512").update(await Deno.readFile(path)).digest("base64");
    return integrity === `sha512-${sum}`;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    throw error;
  }
}
