/**
 * `deno task explore` plays generated scenarios on real hosts. It exits with 1 if a check fails, and with 2 if only the harness does.
 *
 * @module
 */
import { tmpdir } from "node:os";
import { basename, dirname, resolve } from "node:path";
import { parseArgs } from "node:util";
import { exists } from "../hosts/place.ts";
import { reportFigures } from "../figures.ts";
import { conditions } from "./conditions.ts";
import { draw, drawBlinded, drawOverlapping, withBystanders } from "./draw.ts";
import { keptScenarios } from "./kept.ts";
import { type Program, programAt } from "./program.ts";
import { readResults, type Result, resultOf, resultText, summaryOf } from "./results.ts";
import { eventsOf, lineOf, scenarioOf, wordsOf } from "./scenario.ts";
import { services } from "./services.ts";
import { shrink } from "./shrink.ts";
import type { Scenario, Table } from "./types.ts";
import { viewFaults } from "./view_faults.ts";

const DYNAMIC_SET_UPS = ["etcd", "zookeeper membership=dynamic", "ceph-mon", "kafka-kraft"];

const USAGE = `usage: deno task explore [OPTION...] [SCENARIO...]

Plays scenarios on real test hosts, which need root. A SCENARIO is a line such as
'etcd tls=mutual event=wipe@leader', or a file in test/explore/kept.
Without any, scenarios are drawn. Each takes a minute or more.

  --seed N          the seed of the draw [default: 1]
  --numbers A-B     which of the drawn scenarios to play [default: 1-20]
  --overlap         draw only scenarios whose last event happens while Quorate works on the one before
  --event EVENT     play only this event, on the simplest dynamic set-up of each service
  --blind           draw only scenarios that also break Quorate's view of the cluster
  --bystander       add a second cluster with the same service name, and an operator's mistake with a copy
  --only WORD       of these, only those with this service or value, such as etcd, wipe or mode=watch;
                    if repeated, those with all of them. kafka-kraft is drawn only if it is named here
  --without WORD    none with this service or value; can be repeated
  --jobs N          scenarios at the same time [default: 1]
  --quorate PATH    the checkout or executable to test [default: this checkout]
  --results FILE    append each result to this file, and skip the drawn scenarios that it has
  --failed          play the scenarios whose latest result in that file is a failure
  --shrink          shrink each failure
  --keep            keep the log of scenarios that pass
  --list            only print the scenarios
  --values          only print the values that a scenario can have
  --summary         only print the summary of the results

The exit code is 1 if a check has failed, and 2 if a scenario could not be played.`;

/** For each service, the values of each key. "@ROLE" marks those that need a member. */
const valueLists =
  (): readonly (readonly [service: string, lists: Readonly<Record<string, readonly string[]>>])[] => {
    const choices = (table: Table) =>
      Object.entries(table).map(([name, { aimed }]) => aimed ? `${name}@ROLE` : name);
    return Object.entries(services).map(([service, { dimensions }]) => [service, {
      ...dimensions,
      condition: ["none", ...choices(conditions)],
      event: choices(eventsOf(service)),
      blind: Object.keys(viewFaults),
      bystander: ["unrelated", "clone"],
      manager: ["shared"],
      mode: ["timer", "watch"],
      spare: ["no", "yes"],
      operator: ["late", "prompt"],
    }]);
  };

const valuesText = (): string =>
  [
    ...valueLists().map(([service, lists]) =>
      [
        service,
        ...Object.entries(lists).map(([key, values]) =>
          `  ${key}= ${values.join(" ").replace(/(.{70}\S*) /g, "$1\n      ")}`
        ),
      ].join("\n")
    ),
    `The first value is the default. Not all values can be combined. ROLE is leader, follower or other.
event= and blind= have no default, and can be repeated.
blind= breaks Quorate's view of all members after the last event, or of one with @ROLE.
bystander= adds a second cluster that must not change, and manager=shared gives both one state directory. Neither has a default.
adopt=after runs \`init --from\` only after the condition, and the events up to the first that needs Quorate.
overlap=N lets the last event happen at the Nth step that follows the event before it, and overlap=wait at the first wait.
step=N names the step at which an event kills the manager. A prompt operator follows remedies while the faults exist.`,
  ].join("\n\n");

/** Whether a word of --only or --without names this `KEY=VALUE`. */
const names = (word: string, value: string): boolean =>
  [value, value.replace(/@.*/, "")].some((one) => one === word || one.endsWith(`=${word}`));

const isKnown = (word: string): boolean =>
  /^(adopt=after|step=\d+|overlap=(\d+|wait))$/.test(word) ||
  valueLists().some(([service, lists]) =>
    service === word ||
    Object.entries(lists).some(([key, values]) =>
      values.some((value) => names(word.replace(/@(leader|follower|other)$/, "@ROLE"), `${key}=${value}`))
    )
  );

interface Chosen {
  readonly scenario: Scenario;
  readonly drawn?: { readonly seed: number; readonly number: number };
}

/** A line may come without quotes, as several words. A kept scenario may come with its path. */
function namedBy(words: readonly string[]): readonly Scenario[] {
  const kept = keptScenarios();
  const lines = words.join("\n").replace(/\n(?=\w+=)/g, " ").match(/.+/g) ?? [];
  return lines.map((line) => {
    const found = kept.find(({ name }) => name === basename(line, ".yaml"));
    if (found !== undefined) return found.scenario;
    if (/[\s=]/.test(line) || Object.hasOwn(services, line)) return scenarioOf(line);
    throw new RangeError(
      `"${line}" is neither a service (${Object.keys(services).join(", ")}) nor a file in test/explore/kept`,
    );
  });
}

function read() {
  const text = { type: "string" } as const;
  const flag = { type: "boolean", default: false } as const;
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
      event: text,
      overlap: flag,
      blind: flag,
      bystander: flag,
      failed: flag,
      shrink: flag,
      keep: flag,
      list: flag,
      values: flag,
      summary: flag,
      help: { ...flag, short: "h" },
    },
  });
  const whole = (name: string, value: string): number => {
    if (/^[1-9]\d{0,9}$/.test(value)) return Number(value);
    throw new RangeError(`--${name} needs a whole number above 0: it has "${value}"`);
  };
  const [first = 1, last = first, ...more] = values.numbers.split("-").map((end) => whole("numbers", end));
  if (last < first || more.length > 0) {
    throw new RangeError(
      `--numbers needs one number, or two with the lower one first: it has ${values.numbers}`,
    );
  }
  const unknown = [...values.only, ...values.without].find((word) => !isKnown(word));
  if (unknown !== undefined) throw new RangeError(`"${unknown}" is no service or value: --values lists them`);
  if ((values.failed || values.summary) && !exists(values.results ?? "")) {
    throw new RangeError("--failed and --summary need --results with a file that exists");
  }
  if (values.overlap && values.blind) throw new RangeError("Use either --overlap or --blind");
  const ofEvent = values.event === undefined
    ? []
    : DYNAMIC_SET_UPS.map((setUp) => `${setUp} event=${values.event}`);
  const named = namedBy([...positionals, ...ofEvent]);
  if (
    named.length > 0 &&
    (values.failed || values.overlap || values.blind || values.bystander ||
      values.only.length + values.without.length > 0)
  ) {
    throw new RangeError(
      "--only, --without, --overlap, --blind, --bystander and --failed choose scenarios, so they cannot be used with a SCENARIO",
    );
  }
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

function choose(options: Options): readonly Chosen[] {
  const { named, seed, first, last, only, without, overlap, failed, results } = options;
  if (named.length > 0) return named.map((scenario) => ({ scenario }));
  const earlier = results === undefined ? [] : readResults(results);
  const judged = new Map(earlier.filter((r) => r.outcome !== "harness").map((r) => [r.scenario, r]));
  const apart = only.find((word) => services[word]?.share === 0);
  const drawSighted = overlap ? drawOverlapping : draw;
  const plain: IteratorObject<Scenario> = (options.blind ? drawBlinded : drawSighted)(
    seed,
    apart === undefined ? undefined : [apart],
  );
  const sequence = options.bystander ? withBystanders(seed, plain) : plain;
  const all: readonly Chosen[] = failed
    ? [...judged.values()].filter((r) => r.outcome !== "passed").map(({ scenario, seed, number }) => ({
      scenario: scenarioOf(scenario),
      ...seed !== undefined && number !== undefined && { drawn: { seed, number } },
    }))
    : sequence.take(last).map((scenario, at) => ({
      scenario,
      drawn: { seed, number: at + 1 },
    })).drop(
      first - 1,
    )
      .filter(({ scenario }) => !judged.has(lineOf(scenario))).toArray();
  const has = (scenario: Scenario) => (word: string) =>
    scenario.service === word || wordsOf(scenario).some((one) => names(word, one));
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
  if (options.values) return console.log(valuesText()), 0;
  const queue = options.summary ? [] : [...choose(options)];
  const results: Result[] = [];
  if (queue.length === 0 && !options.summary) {
    const isFiltered = !options.failed && options.only.length + options.without.length > 0;
    console.error(
      isFiltered
        ? `None of the scenarios ${options.numbers} matches and is left to play. Use --numbers to draw more.`
        : "No scenario is left to play.",
    );
  }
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
  }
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
  // The advice of parseArgs is about arguments that begin with a dash, which no scenario does.
  const text = error.message.replace(/\. To specify a positional .*/, "");
  console.error(`explore: ${text}\nRun \`deno task explore --help\` for the options.`);
  Deno.exitCode = 64;
}
