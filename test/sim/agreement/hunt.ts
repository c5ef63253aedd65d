/**
 * Prints the violations in a range of seeds, before and after adoption.
 * Usage: `deno run -A --no-check test/sim/agreement/hunt.ts FIRST LAST SERVICE...`.
 *
 * @module
 */
import { Judge } from "./judge.ts";

const [first = "1", last = first, ...services] = Deno.args;
for (const service of services) {
  for (let seed = Number(first); seed <= Number(last); seed++) {
    for (const isAdopted of [false, true]) {
      const { report } = await new Judge({ service, seed, isAdopted }).play();
      for (const violation of report) console.log(violation);
      if (report.length > 0) Deno.exitCode = 1;
    }
  }
}
