/**
 * `deno task explore` plays generated scenarios on real hosts. It exits with 1 if a check fails, and with 2 if only the harness does.
 *
 * @module
 */
import { tmpdir } from "node:os";
import { dirname, resolve } from "node:path";
import { parseArgs } from "node:util";
import { reportFigures } from "../figures.ts";
import { draw } from "./draw.ts";
import { keptScenarios } from "./kept.ts";
import { type Program, programAt } from "./program.ts";
import { readResults, type Result, resultOf, resultText, summaryOf } from "./results.ts";
import { lineOf, scenarioOf, wordsOf } from "./scenario.ts";
import { shrink } from "./shrink.ts";
import type { Scenario } from "./types.ts";

const USAGE = `usage: deno task explore [OPTION...] [SCENARIO...]

A SCENARIO is a line such as 'etcd tls=mutual event=wipe@leader', or the name of a file in test/explore/kept.
Without any, scenarios are drawn.

  --seed N          the seed of the draw [default: 1]
  --numbers A-B     which of the drawn scenarios to play [default: 1-20]
  --only WORD       only those with this service or value, such as etcd, wipe or mode=watch; can be repeated
  --without WORD    none with this service or value; can be repeated
  --jobs N          scenarios at the same time [default: 1]
  --quorate PATH    the checkout or executable to test [default: this checkout]
  --results FILE    append each result to this file, and skip the drawn scenarios that it has
  --failed          play the scenarios whose latest result in that file is a failure
  --shrink          shrink each failure
  --keep            keep the log of scenarios that pass
  --list            only print the scenarios
  --summary         only print the summary of the results`;

interface Chosen {
  readonly scenario: Scenario;
  readonly drawn?: { readonly seed: number; readonly number: number };
}

function read() {
  const text = { type: "string" } as const, flag = { type: "boolean", default: false } as const;
  const { values, positionals } = parseArgs({
    args: Deno.args,
    allowPositionals: true,
    options: {
      seed: { ...text, default: "1" },
      numbers: { ...text, default: "1-20" },
      only: { ...text, multiple: true, default: [] },
      without: { ...text, multiple: true, default: [] },
      jobs: { ...text, default: "1" },
      quorate: text,
      results: text,
      failed: flag,
      shrink: flag,
      keep: flag,
      list: flag,
      summary: flag,
      help: flag,
    },
  });
  const whole = (name: string, value: string): number => {
    if (/^[1-9]\d{0,8}$/.test(value)) return Number(value);
    throw new RangeError(`--${name} needs a whole number above 0: it has "${value}"`);
  };
  const [first = 1, last = first] = values.numbers.split("-").map((end) => whole("numbers", end));
  if (last < first) {
    throw new RangeError(`--numbers must have the lower number first: it is ${values.numbers}`);
  }
  if ((values.failed || values.summary) && values.results === undefined) {
    throw new RangeError("--failed and --summary need --results FILE");
  }
  const named = positionals.map((one) =>
    keptScenarios().find(({ name }) => name === one)?.scenario ?? scenarioOf(one)
  );
  return {
    ...values,
    seed: whole("seed", values.seed),
    jobs: whole("jobs", values.jobs),
    first,
    last,
    named,
  };
}
type Options = ReturnType<typeof read>;

function choose({ named, seed, first, last, only, without, failed, results }: Options): readonly Chosen[] {
  if (named.length > 0) return named.map((scenario) => ({ scenario }));
  const earlier = results === undefined ? [] : readResults(results);
  const judged = new Map(earlier.filter((r) => r.outcome !== "harness").map((r) => [r.scenario, r]));
  const all: readonly Chosen[] = failed
    ? [...judged.values()].filter((r) => r.outcome !== "passed").map(({ scenario, seed, number }) => ({
      scenario: scenarioOf(scenario),
      ...seed !== undefined && number !== undefined && { drawn: { seed, number } },
    }))
    : draw(seed).take(last).map((scenario, at) => ({ scenario, drawn: { seed, number: at + 1 } })).drop(
      first - 1,
    )
      .filter(({ scenario }) => !judged.has(lineOf(scenario))).toArray();
  const has = (s: Scenario) => (word: string) =>
    s.service === word ||
    wordsOf(s).flatMap((one) => [one, one.replace(/@.*/, "")]).some((one) =>
      one === word || one.endsWith(`=${word}`)
    );
  return all.filter(({ scenario }) => only.every(has(scenario)) && !without.some(has(scenario)));
}

async function explore(options: Options, program: Program, { scenario, drawn }: Chosen): Promise<Result> {
  const base = options.results === undefined
    ? `${tmpdir()}/quorate-explore`
    : `${dirname(resolve(options.results))}/failures`;
  const folder = () =>
    `${base}/${drawn ? `${drawn.seed}-${drawn.number}` : scenario.service}-${
      crypto.randomUUID().slice(0, 6)
    }`;
  const result = {
    ...drawn,
    ...await resultOf({ scenario, program, folder: folder(), control: true }, options.keep),
  };
  if (options.results !== undefined) {
    await Deno.mkdir(dirname(resolve(options.results)), { recursive: true });
    await Deno.writeTextFile(options.results, `${JSON.stringify(result)}\n`, { append: true });
  }
  console.log(resultText(result));
  const check = result.findings[0]?.check;
  if (!options.shrink || check === undefined) return result;
  let smallest: Result = result;
  await shrink(scenario, async (scenario) => {
    const tried = await resultOf({ scenario, program, folder: folder(), control: false });
    console.log(`  shrinking: ${tried.findings[0]?.check ?? tried.outcome}: ${tried.scenario}`);
    if (tried.findings[0]?.check === check) smallest = tried;
    return smallest === tried;
  });
  console.log(`shrunk:\n${resultText(smallest)}`);
  return result;
}

async function main(options: Options): Promise<number> {
  if (options.help) return console.log(USAGE), 0;
  const queue = options.summary ? [] : [...choose(options)], results: Result[] = [];
  if (options.list) {
    queue.forEach(({ scenario, drawn }) =>
      console.log(`${drawn ? `#${drawn.number} ` : ""}${lineOf(scenario)}`)
    );
    return 0;
  }
  if (queue.length > 0) {
    const program = await programAt(options.quorate);
    await Promise.all(Array.from({ length: options.jobs }, async () => {
      for (let next = queue.shift(); next; next = queue.shift()) {
        results.push(await explore(options, program, next));
      }
    }));
  } else if (!options.summary) console.log("No scenario is left to play.");
  if (options.named.length === 0) {
    console.log(summaryOf(options.results === undefined ? results : readResults(options.results)));
  }
  reportFigures({ scenarios: results.length });
  return results.some((r) => r.findings.length > 0)
    ? 1
    : results.some((r) => r.outcome === "harness")
    ? 2
    : 0;
}

try {
  Deno.exitCode = await main(read());
} catch (error) {
  const isUsage = error instanceof RangeError || error instanceof TypeError && "code" in error;
  if (!isUsage) throw error;
  console.error(`explore: ${error.message}\nRun \`deno task explore --help\` for the options.`);
  Deno.exitCode = 64;
}
