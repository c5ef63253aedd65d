/**
 * Runs Pyflakes on every Python file.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { must } from "../lab/process.ts";
import { provide } from "../lab/setup.ts";

Deno.chdir(fileURLToPath(new URL("../", import.meta.url)));
await provide({ pyflakes3: "checks the Python files" });
const found = await must(["find", ".", "-name", ".?*", "-prune", "-o", "-name", "*.py", "-printf", "%P\\n"]);
const { code } = await new Deno.Command("pyflakes3", { args: found.trim().split("\n") }).spawn().status;
Deno.exit(code);
