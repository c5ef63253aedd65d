/**
 * Runs tests under V8's coverage, and lists the functions of the product that none of them has called. Usage:
 * `deno task coverage [NAME…]`, with the names of `deno task test`; the default is `pure local`. It does not measure shell code, the
 * executable, or processes whose environment a test has cleared.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { attached, must } from "../test/hosts/process.ts";

const root = fileURLToPath(new URL("../", import.meta.url));
const deno = Deno.execPath();
const names = Deno.args.length > 0 ? Deno.args : ["pure", "local"];
const profiles = Deno.makeTempDirSync({ prefix: "quorate-coverage-" });
globalThis.addEventListener("unload", () => Deno.removeSync(profiles, { recursive: true }));
// The test runner also gets SIGINT. Ignore the signal here, so that this process exits after the runner.
Deno.addSignalListener("SIGINT", () => {});

const code = await attached(["env", `DENO_COVERAGE_DIR=${profiles}`, deno, "task", "-q", "test", ...names]);
if (code > 1) Deno.exit(code);
const include = `--include=^${
  RegExp.escape(new URL("../", import.meta.url).href).replaceAll("\\/", "/")
}(src|plugins)/`;
const lcov = await must([deno, "coverage", "--lcov", include, profiles], { timeoutMs: 900_000 });
Deno.mkdirSync(`${root}dist`, { recursive: true });
Deno.writeTextFileSync(`${root}dist/lcov.info`, lcov);

const valuesOf = (text: string, prefix: string): readonly string[] =>
  text.split("\n").filter((line) => line.startsWith(prefix)).map((line) => line.slice(prefix.length));
const sum = (prefix: string): number => valuesOf(lcov, prefix).reduce((all, one) => all + Number(one), 0);

console.log("\nFunctions that no test has called:");
for (const record of lcov.split("end_of_record")) {
  const [path = ""] = valuesOf(record, "SF:");
  const uncalled = valuesOf(record, "FNDA:0,");
  if (uncalled.length > 0) console.log(`  ${path.slice(root.length)}: ${uncalled.join(", ")}`);
}
console.log(
  `\nIn the loaded files, ${sum("LH:")} of ${sum("LF:")} lines and ${sum("FNH:")} of ${
    sum("FNF:")
  } functions ran.`,
);
console.log("dist/lcov.info has each line.");
Deno.exit(code);
