/**
 * Plays seeds until one violates a property. Usage: `deno run -A --no-check test/sim/paging/hunt.ts PROPERTY`.
 *
 * @module
 */
import { upTo } from "../seeds.ts";
import { subjects } from "../subject.ts";
import { playPaging } from "./schedule.ts";

for (const seed of upTo(60)) {
  const { violation } = await playPaging(subjects.etcd(), seed);
  if (violation === undefined) continue;
  console.log(`seed ${seed}: ${violation.invariant}: ${violation.story}`);
  if (violation.invariant === Deno.args[0]) break;
}
