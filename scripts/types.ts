/**
 * Checks the types with TypeScript's native compiler, which needs a fraction of the time of `deno check`. `deno task check` has the
 * last word, and also checks the examples in comments and docs.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import config from "../deno.json" with { type: "json" };
import { attached, must } from "../lab/process.ts";

const COMPILER = "npm:typescript@7.1.2";
const NODE_TYPES = "npm:@types/node@24.19.5";
const TEXT_IMPORTS = 'declare module "*" with { type: "text" } { const text: string; export default text; }';

/** The executable is also checked alone, because only then must every refusal have advice; see src/cli/strict_refusals.ts. */
const PROGRAMS = { all: "**/*.ts", executable: "src/main.ts" };

const root = fileURLToPath(new URL("../", import.meta.url));
const folder = `${root}node_modules/.cache/quorate/types`;
const deno = Deno.execPath();
const tsc = [deno, "run", "-qA", "--config", `${folder}/deno.json`, `${COMPILER}/tsc`];

await provideDeclarations();
for (const [name, files] of Object.entries(PROGRAMS)) {
  const project = `${folder}/${name}.json`;
  Deno.writeTextFileSync(project, JSON.stringify(projectOf(files)));
  // Further checkers would repeat much of the first one's work.
  const code = await attached([...tsc, "--project", project, "--checkers", "1"]);
  if (code !== 0) Deno.exit(code);
}

/** Writes what Deno knows and the compiler does not: the packages of the lock file, and the runtime's own types. */
async function provideDeclarations(): Promise<void> {
  Deno.mkdirSync(folder, { recursive: true });
  const imports = { ...config.imports, "@types/node": NODE_TYPES, compiler: COMPILER };
  Deno.writeTextFileSync(`${folder}/deno.json`, JSON.stringify({ imports, nodeModulesDir: "auto" }));
  Deno.copyFileSync(`${root}deno.lock`, `${folder}/deno.lock`);
  await must([deno, "install", "--quiet"], { cwd: folder, timeoutMs: 900_000 });
  const runtime = (await must([deno, "types"])).replaceAll(/^\/\/\/ <reference .*/gm, "");
  Deno.writeTextFileSync(`${folder}/deno.d.ts`, `${runtime}\n${TEXT_IMPORTS}\n`);
}

function projectOf(files: string): object {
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
        "*": ["./node_modules/@types/*", "./node_modules/*"],
      },
    },
    files: ["deno.d.ts"],
    include: [`${root}${files}`],
  };
}
