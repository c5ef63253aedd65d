/**
 * Checks the types with TypeScript's native compiler, which needs a fraction of the time of `deno check`. `deno task check` has the
 * last word, and also checks the examples in comments and docs.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import config from "../deno.json" with { type: "json" };
import { attached, must } from "../test/hosts/process.ts";

const COMPILER = "npm:typescript@7.1.2";
const TEXT_IMPORTS = 'declare module "*" with { type: "text" } { const text: string; export default text; }';

/** The executable is also checked alone, because only then must every refusal have advice; see src/cli/strict_refusals.ts. */
const PROGRAMS = { all: ["**/*.ts"], executable: ["src/main.ts", "test/types/*.ts"] };

const root = fileURLToPath(new URL("../", import.meta.url));
const folder = `${root}node_modules/.cache/quorate/type-check`;
const deno = Deno.execPath();
// The compiler has a folder of its own, because the source imports another version of the same package.
const tsc = [
  deno,
  "run",
  "-qA",
  "--config",
  await install(`${folder}/compiler`, { COMPILER }),
  `${COMPILER}/tsc`,
];

await provideDeclarations();
for (const [name, files] of Object.entries(PROGRAMS)) {
  const project = `${folder}/${name}.json`;
  Deno.writeTextFileSync(project, JSON.stringify(projectOf(files)));
  // Use one type checker, because additional checkers would repeat much of its work.
  const code = await attached([...tsc, "--project", project, "--checkers", "1"]);
  if (code !== 0) Deno.exit(code);
}

/** Writes what Deno knows and the compiler does not: the packages of the lock file, and the runtime's own types. */
async function provideDeclarations(): Promise<void> {
  await install(folder, config.imports);
  const runtime = (await must([deno, "types"])).replaceAll(/^\/\/\/ <reference .*/gm, "");
  Deno.writeTextFileSync(`${folder}/deno.d.ts`, `${runtime}\n${TEXT_IMPORTS}\n`);
}

/** Installs `node_modules` in a folder, and returns the path of the folder's deno.json. */
async function install(place: string, imports: Readonly<Record<string, string>>): Promise<string> {
  const path = `${place}/deno.json`;
  Deno.mkdirSync(place, { recursive: true });
  Deno.writeTextFileSync(path, JSON.stringify({ imports, nodeModulesDir: "auto" }));
  Deno.copyFileSync(`${root}deno.lock`, `${place}/deno.lock`);
  await must([deno, "install", "--quiet", "--config", path], { timeoutMs: 900_000 });
  return path;
}

function projectOf(files: readonly string[]): object {
  const own = Object.entries(config.imports).filter(([, path]) => path.startsWith("./"));
  return {
    compilerOptions: {
      ...config.compilerOptions,
      noEmit: true,
      target: "esnext",
      module: "preserve",
      moduleDetection: "force",
      lib: ["esnext"],
      types: ["node"],
      skipLibCheck: true,
      isolatedModules: true,
      allowImportingTsExtensions: true,
      paths: {
        ...Object.fromEntries(own.map(([name, path]) => [name, [`${root}${path}`]])),
        ...Object.fromEntries(Object.keys(config.imports).flatMap(exportedTypes)),
        "*": ["./node_modules/@types/*", "./node_modules/*"],
      },
    },
    files: ["deno.d.ts"],
    include: files.map((pattern) => `${root}${pattern}`),
  };
}

/** The compiler ignores a package's `exports` behind `paths`, so a package that names its types only there needs its own entry. */
function exportedTypes(name: string): readonly (readonly [string, readonly string[]])[] {
  const manifest = `${folder}/node_modules/${name}/package.json`;
  if (!existsSync(manifest)) return [];
  const { types, exports } = JSON.parse(Deno.readTextFileSync(manifest));
  const file: unknown = types === undefined ? exports?.["."]?.types : undefined;
  return typeof file === "string" ? [[name, [`./node_modules/${name}/${file}`]]] : [];
}
