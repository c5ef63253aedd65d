/**
 * `deno task fleets [--audit] [NAME…]` runs the lifecycle test on real hosts, for clusters that are set up in
 * common real-world ways. With `--audit`, it runs only the audit before the adoption.
 */
import { fleets, live } from "./life.ts";

const asked = Deno.args.filter((a) => !a.startsWith("-"));
for (const name of asked.length === 0 ? fleets : asked) {
  Deno.test(`the fleet ${name} is audited, adopted and managed`, (t) =>
    live(name, (title, run) => t.step(title, run), true, Deno.args.includes("--audit")));
}
