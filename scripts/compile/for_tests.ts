/**
 * Builds one part of the executable for the tests, for this machine only. `test/hosts/executable.ts` calls it, and caches the result.
 *
 * `for_tests.ts bundle|bundle-without-types|executable FOLDER`
 *
 * @module
 */
import about from "../../deno.json" with { type: "json" };
import { bundle } from "./bundle.ts";
import { must } from "./process.ts";
import { isHere, machines, npmRuntime } from "./runtime.ts";
import { selfExtracting } from "./self_extracting.ts";

/**
 * Appends each denial of a Deno permission to a file, even if the product catches the error. Deno has no hook for that, but the
 * error's constructor assigns its name. The file is opened first, because most commands give up the right to write.
 */
const RECORD_DENIALS = `{
  const denials = Deno.openSync(Deno.env.get("QUORATE_TEST_DENIALS"), { append: true });
  Object.defineProperty(Deno.errors.NotCapable.prototype, "name", {
    get: () => "NotCapable",
    set() { denials.writeSync(new TextEncoder().encode(\`quorate \${Deno.args[0]}: \${this.message}\\n\`)); },
  });
}`;

/** Writes `quorate`, and unpacks it into `unpacked`. Only that unpacked copy records denials; the file is as users get it. */
async function buildExecutable(folder: string): Promise<void> {
  const machine = machines.find(isHere);
  if (machine === undefined) throw new Error(`There is no executable for ${Deno.build.target}`);
  const runtime = await npmRuntime(machine);
  const part = `${folder}/quorate.part`;
  await selfExtracting(part, { version: about.version, machine, bundle: `${folder}/bundle`, runtime });

  const unpacked = `${folder}/unpacked`;
  await must(["rm", "-rf", unpacked]);
  await must([part, "--version"], { env: { QUORATE_CACHE: unpacked } });
  for (const { name, isDirectory } of Deno.readDirSync(unpacked)) {
    if (!isDirectory) continue;
    const main = `${unpacked}/${name}/main.js`;
    Deno.writeTextFileSync(main, RECORD_DENIALS + Deno.readTextFileSync(main));
  }
  Deno.renameSync(part, `${folder}/quorate`);
}

const [wanted, folder = ""] = Deno.args;
if (wanted === "executable") await buildExecutable(folder);
else {
  await bundle(`${folder}/bundle.part`, "test", wanted === "bundle");
  Deno.renameSync(`${folder}/bundle.part`, `${folder}/bundle`);
}
