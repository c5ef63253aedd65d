/**
 * Prints the result of the planner check as one line of JSON. It runs in copies of the source that have a
 * planted bug.
 */
import { check } from "./check.ts";
import { habits } from "./habits.ts";
import { rangesOf } from "./ranges.ts";

if (import.meta.main) {
  const [service = "etcd"] = Deno.args;
  const own = Object.entries(habits).find(([name]) => name === service)?.[1] ?? habits.etcd;
  let wrong: string | undefined;
  for (const range of rangesOf(own).small) wrong ??= check(range.cases(), range.sample ?? 1, 0, own).wrong;
  console.log(JSON.stringify({ wrong: wrong?.split("\n").at(-1)?.replace(/^then: /, "") }));
}
