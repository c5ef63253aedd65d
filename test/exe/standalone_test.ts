/**
 * Tests Quorate as built by `deno compile -A src/main.ts`, and as installed by `npm install`.
 *
 * Deno's runtime for executables is a separate download, so these tests use a stand-in: Deno itself, with
 * only the files that `deno compile` has embedded, and with `Deno.build.standalone` set. The workflow's job
 * `compile` tests the real runtime.
 */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { dirname } from "node:path";
import { must } from "../../scripts/compile/process.ts";
import { furtherStep } from "../lab/scope.ts";
import { mountStep } from "../needs.ts";
import { apart, root, run, scratch } from "./kit.ts";

const EXECUTABLE = "/usr/local/bin/quorate";

type Entry = {
  readonly Dir?: { readonly n: string; readonly e: readonly Entry[] };
  readonly File?: { n: string };
};

const pathsOf = (entries: readonly Entry[]): readonly string[] =>
  entries.flatMap(({ Dir: dir, File: file }) =>
    dir === undefined ? file?.n ?? [] : pathsOf(dir.e).map((path) => `${dir.n}/${path}`)
  );

/** The executable lists its files as JSON, after the length of that list. */
function embeddedFiles(executable: string): readonly string[] {
  const bytes = Buffer.from(Deno.readFileSync(executable));
  const start = bytes.indexOf('[{"Dir":{"n":".deno_compile_node_modules"');
  const list = bytes.toString("utf8", start, start + Number(bytes.readBigUInt64LE(start - 8)));
  return pathsOf(JSON.parse(list)).filter((path) => !path.startsWith(".deno_compile_node_modules/"));
}

/** Returns the path of the stand-in. */
async function compileWithStandIn(folder: string): Promise<string> {
  const deno = Deno.execPath();
  const compile = [deno, "compile", "-qA", "--no-check", "-o", `${folder}/compiled`, "src/main.ts"];
  await must(["env", `DENORT_BIN=${deno}`, ...compile], { cwd: root });
  for (const path of [...embeddedFiles(`${folder}/compiled`), "deno.lock"]) {
    Deno.mkdirSync(dirname(`${folder}/${path}`), { recursive: true });
    Deno.copyFileSync(`${root}${path}`, `${folder}/${path}`);
  }
  Deno.writeTextFileSync(
    `${folder}/runtime.js`,
    `Object.defineProperty(Deno, "build", { value: { ...Deno.build, standalone: true } });
    Deno.execPath = () => "${EXECUTABLE}";`,
  );
  const { denoDir } = JSON.parse(await must([deno, "info", "--json", "--no-config"]));
  const flags = `-qA --no-check -c ${folder}/deno.json --preload ${folder}/runtime.js`;
  Deno.writeTextFileSync(
    `${folder}/quorate`,
    `#!/bin/sh\nDENO_DIR=${denoDir} exec ${deno} run ${flags} ${folder}/src/main.ts "$@"\n`,
    { mode: 0o755 },
  );
  return `${folder}/quorate`;
}

Deno.test("a plain deno compile gives a Quorate that knows that it is standalone", async (test) => {
  const quorate = await compileWithStandIn(scratch());
  const cwd = scratch();

  await test.step("--version names the kind, and no commit", async () => {
    const { out } = await run(quorate, { args: ["--version"] });
    assert.match(out, /^quorate \S+ \(Deno [\d.]+, deno compile\)\n$/);
  });

  await mountStep(test, "schedule install starts the executable without Deno's arguments", async () => {
    const { out, err } = await apart(
      `mount -t tmpfs none /run; mkdir -p /run/systemd/system
      ${quorate} init /run/quorate.yaml -q
      ${quorate} schedule install --dry-run --with systemd -c /run/quorate.yaml`,
      {},
    );
    assert.match(out, /^\+ExecStart=\/usr\/local\/bin\/quorate apply --config \/run\/quorate\.yaml /m, err);
  });

  await test.step("the files that only `types` reads are embedded", () => {
    for (const path of ["examples/playbook.ts", "src/playbook/contract/plugin.ts"]) {
      assert.ok(Deno.statSync(`${dirname(quorate)}/${path}`).isFile);
    }
  });

  await furtherStep(test, "types writes the declarations of modules that have only types", async () => {
    const { code, err } = await run(quorate, { args: ["types"], cwd });
    assert.equal(code, 0, err);
    assert.match(Deno.readTextFileSync(`${cwd}/.quorate/quorate.d.ts`), /contract\/plugin" \{/);
  });

  await test.step("check FILE does not start the executable as a compiler", async () => {
    Deno.copyFileSync(`${root}examples/playbook.ts`, `${cwd}/playbook.ts`);
    const { code, err } = await run(quorate, { args: ["check", "playbook.ts"], cwd });
    assert.equal(code, 0, err);
    assert.match(err, /this executable has no TypeScript compiler/);
  });
});

const npmLayouts = [
  { command: "npm install -g", deno: "node_modules/quorate/node_modules/.bin/deno" },
  { command: "npm install", deno: "node_modules/.bin/deno" },
];

for (const { command, deno } of npmLayouts) {
  Deno.test(`npm.sh starts the Deno that ${command} has installed`, async () => {
    const project = scratch();
    const script = `${project}/node_modules/quorate/scripts/npm.sh`;
    for (const path of [script, `${project}/${deno}`]) Deno.mkdirSync(dirname(path), { recursive: true });
    Deno.copyFileSync(`${root}scripts/npm.sh`, script);
    Deno.writeTextFileSync(`${project}/${deno}`, '#!/bin/sh\necho "$0"\n', { mode: 0o755 });
    assert.equal((await run("sh", { args: [script, "--version"] })).out, `${project}/${deno}\n`);
  });
}
