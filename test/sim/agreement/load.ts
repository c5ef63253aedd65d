/**
 * Loads Quorate's command line, with `doubles/` in place of the modules that reach the real world. Everything between the
 * arguments and the printed text is the product's own code.
 *
 * @module
 */
import { registerHooks } from "node:module";
import { basename } from "node:path";

const SOURCE = new URL("../../../src/", import.meta.url).href;
const DOUBLES: ReadonlyMap<string, string> = new Map([
  "alerts/delivery.ts",
  "cli/reporter.ts",
  "engine/view/node_checks.ts",
  "features/adopt/adopt.ts",
  "manager/compose.ts",
  "manager/local_exec.ts",
  "ssh/fleet.ts",
].map((path) => [SOURCE + path, new URL(`doubles/${basename(path)}`, import.meta.url).href]));

registerHooks({
  resolve(specifier, context, resolve) {
    const { parentURL = "" } = context;
    const double = parentURL.startsWith(SOURCE) ? DOUBLES.get(new URL(specifier, parentURL).href) : undefined;
    return resolve(double ?? specifier, context);
  },
});

// The module hook applies only to modules that are loaded after it. So a test must import this file, and no
// file that imports the product.
export const { Site, services } = await import("./site.ts");
