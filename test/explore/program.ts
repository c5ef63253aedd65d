/**
 * The Quorate under test.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { resolve } from "node:path";
import { shippedOf } from "../../scripts/bench/manager.ts";
import { CACHE, exists } from "../hosts/place.ts";
import { must, sh } from "../hosts/process.ts";

export interface Program {
  readonly argv: readonly string[];
  /** The commit of a checkout, with "+" if its source is modified; or the version of an executable. */
  readonly commit: string;
  /** The keys that its `policy:` has. */
  readonly policyKeys: readonly string[];
}

const SOURCE = "src plugins mod.ts";

/** `path`: a checkout or an executable. A checkout is bundled once, because a bundle starts in a fifth of the time. */
export async function programAt(path = fileURLToPath(new URL("../..", import.meta.url))): Promise<Program> {
  const at = resolve(path);
  if (!exists(at)) {
    throw new RangeError(`${path} does not exist: name a checkout of Quorate, or its executable`);
  }
  const isCheckout = Deno.statSync(at).isDirectory;
  const { argv, policyKeys } = await (isCheckout ? bundled(at) : withPolicyKeys([at]));
  const commit = isCheckout
    ? await sh(`cd "$1"; git rev-parse --short=8 HEAD; git diff --quiet HEAD -- ${SOURCE} || echo +`, [at])
    : await must([at, "--version"]);
  return { argv, commit: commit.replaceAll("\n", ""), policyKeys };
}

type Started = Omit<Program, "commit">;

async function withPolicyKeys(argv: readonly string[]): Promise<Started> {
  const policyKeys = new Set<string>();
  JSON.parse(await must([...argv, "schema"]), (key, value) => {
    if (key === "policy") Object.keys(value?.properties ?? {}).forEach((name) => policyKeys.add(name));
    return value;
  });
  if (policyKeys.size === 0) throw new Error(`The schema of ${argv.at(-1)} has no policy`);
  return { argv, policyKeys: [...policyKeys] };
}

async function bundled(tree: string): Promise<Started> {
  const hash = await sh(`cd "$1"; find ${SOURCE} deno.lock -type f | sort | xargs cat | sha256sum`, [tree]);
  const folder = `${CACHE}/bundles/${hash.slice(0, 16)}`;
  const command = `${folder}/command.json`;
  await Deno.mkdir(folder, { recursive: true });
  using lock = await Deno.open(`${folder}.lock`, { create: true, write: true });
  await lock.lock(true);
  if (!exists(command)) {
    await Deno.remove(folder, { recursive: true });
    await Deno.writeTextFile(command, JSON.stringify((await shippedOf(tree, folder)).slice(1)));
  }
  const argv = [Deno.execPath(), ...JSON.parse(await Deno.readTextFile(command))];
  const keys = `${folder}/policy.json`;
  if (!exists(keys)) await Deno.writeTextFile(keys, JSON.stringify((await withPolicyKeys(argv)).policyKeys));
  return { argv, policyKeys: JSON.parse(await Deno.readTextFile(keys)) };
}
