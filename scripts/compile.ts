/**
 * The executables: `dist/quorate-VERSION-linux-ARCH` for x86_64 and arm64, a Debian package of each, and their checksums.
 *
 * `deno task compile [--arch x86_64|arm64] [--out DIR] [--self-extracting] [--release]`
 *
 * `--release` uses only runtimes whose checksums are pinned, and requires a smoke test on this machine.
 *
 * @module
 */
import { rm } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import about from "../deno.json" with { type: "json" };
import { bundle } from "./compile/bundle.ts";
import { writeSums } from "./compile/checksums.ts";
import { debianPackage } from "./compile/deb.ts";
import { verifyDenort, whyUnpinned } from "./compile/denort.ts";
import { must } from "./compile/process.ts";
import { isHere, type Machine, machines, npmRuntime } from "./compile/runtime.ts";
import { selfExtracting } from "./compile/self_extracting.ts";
import { smoke } from "./compile/smoke.ts";
import { standalone } from "./compile/standalone.ts";

const root = fileURLToPath(new URL("../", import.meta.url));
const { values } = parseArgs({
  options: {
    arch: { type: "string", multiple: true },
    out: { type: "string", default: `${root}dist` },
    "self-extracting": { type: "boolean", default: false },
    release: { type: "boolean", default: false },
  },
});
const stranger = values.arch?.find((name) => machines.every((m) => m.name !== name));
if (stranger !== undefined) {
  console.error(`There is no --arch ${stranger}: name some of ${machines.map((m) => m.name).join(", ")}`);
  Deno.exit(64);
}
// Only this machine's executable can be tested. So it is built first, and its result decides whether the
// other is self-extracting too.
const wanted = machines.filter((m) => values.arch?.includes(m.name) ?? true)
  .toSorted((a, b) => Number(isHere(b)) - Number(isHere(a)));
if (values.release && !wanted.some(isHere)) {
  console.error(`--release needs a smoke test, but none of these files runs on ${Deno.build.target}`);
  Deno.exit(64);
}

const { version } = about;
await Deno.mkdir(values.out, { recursive: true });
const code = await Deno.makeTempDir({ prefix: "quorate-bundle-" });
try {
  await bundle(code, await commit());
  let fallback = values["self-extracting"] ? "it was asked for" : undefined;
  if (values.release) fallback ??= wanted.map(whyUnpinned).find((why) => why !== undefined);
  for (const machine of wanted) fallback = await make(machine, fallback);
  await writeSums(values.out, version);
  console.log(`${values.out}/SHA256SUMS`);
} finally {
  await Deno.remove(code, { recursive: true });
}

/**
 * Builds one executable. It uses `deno compile`, unless `fallback` gives a reason not to. If the result is
 * self-extracting, returns the reason.
 */
async function make(machine: Machine, fallback: string | undefined): Promise<string | undefined> {
  const path = `${values.out}/quorate-${version}-linux-${machine.name}`;
  // Write to a temporary name, so that the final name never refers to a partial file.
  const part = `${path}.part`;
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => rm(part, { force: true }));
  const why = fallback ?? await byDeno(machine, part);
  if (why !== undefined) {
    const runtime = await npmRuntime(machine);
    await selfExtracting(part, { version, machine, bundle: code, runtime });
    const wrong = isHere(machine) ? await smoke(part, version) : undefined;
    if (wrong !== undefined) {
      throw new Error(`The self-extracting ${machine.name} file does not work: ${wrong}`);
    }
  }
  await Deno.rename(part, path);
  const size = `${(Deno.statSync(path).size / 1e6).toFixed(1)} MB`;
  const kind = why === undefined ? "made by deno compile" : `self-extracting, because ${why}`;
  const tried = isHere(machine) ? "smoke test passed" : `not run: this machine is ${Deno.build.arch}`;
  console.log(`${path}\n  ${size}, ${kind}\n  ${tried}`);
  console.log(
    await hasDpkg()
      ? await debianPackage(path, machine, version, values.out)
      : "  no Debian package: this machine has no dpkg-deb",
  );
  return why;
}

function hasDpkg(): Promise<boolean> {
  return must(["dpkg-deb", "--version"]).then(() => true, () => false);
}

/** Builds the executable with `deno compile`. Returns the reason if that fails. */
async function byDeno(machine: Machine, path: string): Promise<string | undefined> {
  const why = await standalone(path, code, machine);
  if (why !== undefined) return `deno compile could not: ${why}`;
  if (values.release) await verifyDenort(machine);
  if (!isHere(machine)) return undefined;
  const wrong = await smoke(path, version);
  if (wrong === undefined) return undefined;
  const given = Deno.env.get("DENORT_BIN");
  return `what deno compile made does not work${given === undefined ? "" : `, is ${given} a denort?`} (${
    wrong.split("\n")[0]
  })`;
}

/** Returns the current commit, with the suffix `+changes` if there are uncommitted changes. */
async function commit(): Promise<string> {
  try {
    return (await must(["git", "-C", root, "describe", "--always", "--dirty=+changes", "--exclude=*"]))
      .trim();
  } catch {
    return "unknown";
  }
}
