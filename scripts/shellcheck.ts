/**
 * Runs ShellCheck, with the settings of `.shellcheckrc`, on every shell file that is not exempt.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { must } from "../test/hosts/process.ts";
import { EXEMPT } from "./shellcheck_exempt.ts";

Deno.chdir(fileURLToPath(new URL("../", import.meta.url)));
const found = await must([
  "find",
  ".",
  "(",
  "-name",
  ".?*",
  "-o",
  "-name",
  "node_modules",
  ")",
  "-prune",
  "-o",
  "-name",
  "*.sh",
  "-printf",
  "%P\\n",
]);
const files = found.trim().split("\n");
const gone = EXEMPT.filter((path) => !files.includes(path));
if (gone.length > 0) throw new Error(`These exempt files do not exist; update the list: ${gone.join(" ")}`);
const args = files.filter((path) => !EXEMPT.includes(path));
const { code } = await new Deno.Command("shellcheck", { args }).spawn().status;
Deno.exit(code);
