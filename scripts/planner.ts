/**
 * Runs the planner check over a large range of cases, on several processes: `deno task planner [JOBS]
 * [all|advice|all-advice|blind] [--service NAME]`. NAME is etcd, zookeeper, static or ceph-mon.
 *
 * - `all` checks every kind of node, for up to three recorded and three desired nodes. It takes hours.
 * - `advice` follows the remedies of each refusal instead.
 * - `all-advice` does that for three members of every kind. It takes hours.
 * - `blind` hides facts from Quorate, and checks its statements.
 *
 * The script prints the steps of the first failing case, and exits with 1.
 *
 * @module
 */
import { checkAdvice } from "../test/planner/advice.ts";
import { check } from "../test/planner/check.ts";
import { habits } from "../test/planner/habits.ts";
import { adviceRanges, rangesOf, shortAdviceRanges } from "../test/planner/ranges.ts";
import { reportFigures } from "../test/figures.ts";
import { blindRanges, checkBlinded } from "../test/planner/blind.ts";

const at = Deno.args.indexOf("--service");
const service = at < 0 ? "etcd" : Deno.args[at + 1] ?? "";
const own = Object.entries(habits).find(([name]) => name === service)?.[1];
if (own === undefined) {
  console.error(`Say whose plans: --service ${Object.keys(habits).join(", ")}`);
  Deno.exit(64);
}
const [jobs = String(navigator.hardwareConcurrency), which, name, part] = Deno.args
  .filter((_, i) => at < 0 || (i !== at && i !== at + 1));
const every = Number(jobs);
if (!Number.isInteger(every) || every < 1) {
  console.error("Say on how many processes: deno task planner 2");
  Deno.exit(64);
}
const { all, large } = rangesOf(own);
const allAdvice = which === "all-advice" ? adviceRanges(own) : undefined;
const advice = which === "advice" ? shortAdviceRanges(own) : allAdvice;
const blind = which === "blind" ? blindRanges : undefined;
const ranges = blind ?? advice ?? (which === "all" ? all : large);
const checkRange = (blind && checkBlinded) ?? (advice && checkAdvice) ?? check;

if (part !== undefined) {
  const range = ranges.find((r) => r.name === name);
  if (range === undefined) throw new RangeError(`Cannot find the range ${name}`);
  const { cases, ends, wrong } = checkRange(range.cases(), every, Number(part), own);
  console.log(JSON.stringify({ cases, ends: [...ends], wrong }));
} else {
  for (const range of ranges) {
    const began = performance.now();
    const parts = await Promise.all(Array.from({ length: every }, (_, i) => play(range.name, i)));
    const count = parts.reduce((sum, p) => sum + p.cases, 0);
    const seconds = Math.round((performance.now() - began) / 1000);
    console.log(`${String(count).padStart(10)} situations in ${seconds} s: ${range.name}`);
    for (const [end, same] of Map.groupBy(parts.flatMap((p) => p.ends), ([end]) => end)) {
      console.log(`${String(same.reduce((sum, [, n]) => sum + n, 0)).padStart(14)} ${end}`);
    }
    reportFigures({ situations: count });
    const wrong = parts.find((p) => p.wrong !== undefined)?.wrong;
    if (wrong === undefined) continue;
    console.log(`\n${wrong}`);
    Deno.exit(1);
  }
}

interface Part {
  readonly cases: number;
  readonly ends: readonly (readonly [string, number])[];
  readonly wrong?: string;
}

async function play(
  range: string,
  part: number,
): Promise<Part> {
  const { stdout, stderr, code } = await new Deno.Command(Deno.execPath(), {
    args: [
      "run",
      "-A",
      "--no-check",
      new URL(import.meta.url).pathname,
      jobs,
      which ?? "large",
      range,
      String(part),
      "--service",
      service,
    ],
  }).output();
  if (code !== 0) throw new Error(new TextDecoder().decode(stderr));
  const said: Part = JSON.parse(
    new TextDecoder().decode(stdout),
  );
  return said;
}
