/**
 * Builds what a user downloads: both executables, their Debian packages, the npm package, the release notes and the checksums.
 *
 * `deno task release [--tag vVERSION | --untested] [--out DIR]`
 *
 * It builds nothing unless the release gate has passed, and lists the jobs that are missing. With `--tag`, the source must also be that version.
 * `--untested` builds without the pass, as the gate itself must.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import about from "../deno.json" with { type: "json" };
import { writeSums } from "./compile/checksums.ts";
import { must } from "./compile/process.ts";
import { releaseNotes } from "./compile/release_notes.ts";
import { Gate, GateError } from "./test/gate.ts";
import { releaseStages } from "./test/jobs.ts";
import { TestRecord } from "./test/record.ts";

const root = fileURLToPath(new URL("../", import.meta.url));
const { values: { tag, out, untested } } = parseArgs({
  options: {
    tag: { type: "string" },
    untested: { type: "boolean" },
    out: { type: "string", default: `${root}dist` },
  },
});
const { version } = about;

function refuse(problem: string): never {
  console.error(`${problem} See "Release" in CONTRIBUTING.md.`);
  Deno.exit(1);
}

const notes = releaseNotes(Deno.readTextFileSync(`${root}CHANGELOG.md`), version) ??
  refuse(`CHANGELOG.md has no section for ${version}.`);
if (tag !== undefined) {
  if (tag !== `v${version}` || version.endsWith("-dev")) {
    refuse(`The source has version ${version}, so it cannot be released as ${tag}.`);
  }
  if (untested) refuse("A tagged release cannot be --untested.");
}
try {
  if (!untested) new Gate(new TestRecord(), releaseStages().flat()).requirePass();
} catch (error) {
  if (!(error instanceof GateError)) throw error;
  refuse(`${error.message}\nWithout the gate, build with --untested.`);
}

const compile = new Deno.Command(Deno.execPath(), {
  args: ["task", "-q", "compile", "--release", "--out", out],
  cwd: root,
});
if (!(await compile.spawn().status).success) Deno.exit(1);
if (![...Deno.readDirSync(out)].some(({ name }) => name.includes(version) && name.endsWith(".deb"))) {
  refuse("A release needs the Debian packages: install dpkg.");
}
console.log(`${out}/${(await must(["npm", "pack", root, "--silent", "--pack-destination", out])).trim()}`);
Deno.writeTextFileSync(`${out}/NOTES.md`, notes);
await writeSums(out, version);
