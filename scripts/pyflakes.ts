/**
 * Runs Pyflakes on every Python file.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { must } from "../test/hosts/process.ts";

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
  "*.py",
  "-printf",
  "%P\\n",
]);
const { code } = await new Deno.Command("pyflakes3", { args: found.trim().split("\n") }).spawn().status;
Deno.exit(code);
