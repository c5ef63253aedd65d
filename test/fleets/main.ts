/**
 * `deno task fleets [--audit] [NAME…]`: clusters as people set them up, each through its whole life on real hosts. With `--audit`,
 * only the audit before the adoption.
 */
import { fleets, live } from "./life.ts";

const asked = Deno.args.filter((a) => !a.startsWith("-"));
for (const name of asked.length === 0 ? fleets : asked) {
  Deno.test(`the fleet ${name} is audited, adopted and managed`, (t) =>
    live(name, (title, run) => t.step(title, run), true, Deno.args.includes("--audit")));
}
