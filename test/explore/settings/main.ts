/**
 * `deno task explore:settings` plays the life of one cluster with drawn settings on real hosts.
 *
 * @module
 */
import { parseArgs } from "node:util";
import { reportFigures } from "../../figures.ts";
import { saveEvidence } from "../evidence.ts";
import { type Verdict, verdictOf, Violation } from "../findings.ts";
import { type Program, programAt } from "../program.ts";
import { serviceOf, simplest } from "../scenario.ts";
import { Stage } from "../stage.ts";
import { coveredIn, record, recorded, summaryOf } from "./coverage.ts";
import { argumentsOf, drawLife } from "./draw.ts";
import { EVENTS, HOSTS, Living, WHOLE_LIFE } from "./life.ts";
import { rowNamesOf, subjectOf, subjects } from "./subjects.ts";
import type { Life } from "./types.ts";

const USAGE = `usage: deno task explore:settings SERVICE [OPTION...]
       deno task explore:settings --summary

Builds a cluster with settings that a seed draws, adopts it, and plays events under a writing client. It needs root.
SERVICE is one of: ${Object.keys(subjects).join(", ")}

  --seed N              the seed of the draw [default: 1]
  --new                 also draw every fitting setting that has not run in this clone
  --set-up KEY=VALUE,…  fix these values of \`deno task explore --values\`, such as version=3.6
  --settings NAME,…     only these settings. NAME@WAY fixes how one is given; NAME@WAY@late gives it after the adoption
  --events EVENT,…      only these events [default: ${WHOLE_LIFE}]
  --quorate PATH        the checkout or executable to test [default: this checkout]
  --keep                keep the evidence of a life that passes
  --list                only print the settings
  --summary             only print how many settings have run, and the rows that matter and have not

The exit code is 1 if a check has failed, and 2 if the life could not be played.`;

const OPTIONS = {
  "seed": { type: "string", default: "1" },
  "new": { type: "boolean" },
  "set-up": { type: "string" },
  "settings": { type: "string" },
  "events": { type: "string", default: WHOLE_LIFE.join() },
  "quorate": { type: "string" },
  "keep": { type: "boolean" },
  "list": { type: "boolean" },
  "summary": { type: "boolean" },
} as const;

const parsed = () => parseArgs({ args: Deno.args, options: OPTIONS, allowPositionals: true });
const listOf = (text: string): readonly string[] => text.split(",").filter((word) => word !== "");

/** Throws RangeError with what is wrong in the command line. */
function lifeOf({ values, positionals: [service = ""] }: ReturnType<typeof parsed>): Life {
  if (!/^\d+$/.test(values.seed)) {
    throw new RangeError(`--seed must be a whole number: it is "${values.seed}"`);
  }
  const events = listOf(values.events);
  const unknown = events.find((name) => !Object.hasOwn(EVENTS, name));
  if (unknown !== undefined) throw new RangeError(`There is no event "${unknown}"`);
  const setUp = listOf(values["set-up"] ?? "").map((word) => word.split("="));
  const wrong = setUp.find(([name = "", value = ""]) =>
    !serviceOf(service).dimensions[name]?.includes(value)
  );
  if (wrong !== undefined) throw new RangeError(`${service} has no set-up with ${wrong.join("=")}`);
  const covered = coveredIn(recorded(), service);
  return drawLife(service, Number(values.seed), events, {
    setUp: Object.fromEntries(setUp),
    ...values.settings !== undefined && { settings: listOf(values.settings) },
    ...values.new &&
      { isNew: (candidate) => rowNamesOf(service, [candidate]).some((name) => !covered.has(name)) },
  });
}

/** Plays the life, prints what it finds, and records it. With `keep`, its evidence stays even if it passes. */
async function play(life: Life, program: Program, keep: boolean): Promise<Verdict> {
  const began = Date.now();
  const seconds = () => Math.round((Date.now() - began) / 1000);
  const folder = await Deno.makeTempDir({ prefix: `quorate-settings-${life.service}-` });
  const log = (line: string): void => {
    if (line.startsWith("===")) console.log(`${seconds()} s ${line}`);
    const head = `${new Date().toISOString().slice(11, 23)} ${seconds()}`;
    Deno.writeTextFileSync(`${folder}/log.txt`, `${head}  ${line}\n`, { append: true });
  };
  const options = { name: `s${Deno.pid}`, hosts: HOSTS, oneCpu: true, blockDisk: true };
  const cluster = await serviceOf(life.service).up(options, life.setUp);
  await using _lab = cluster.lab;
  const stage = new Stage({ ...simplest(life.service), setUp: life.setUp }, cluster, true, program, log);
  using _manager = stage.manager;
  const living = new Living(stage, life);
  const outcome = await living.play().then((): Verdict => "passed", (error): Verdict => {
    const isFinding = error instanceof Violation;
    console.log(isFinding ? `${error.check}: ${error.message}` : error);
    return isFinding ? verdictOf([{ check: error.check, text: error.message }]) : "harness";
  });
  for (const note of stage.notes) console.log(`note: ${note}`);
  if (keep || outcome !== "passed") {
    await saveEvidence(stage, folder);
    console.log(`evidence: ${folder}`);
  } else await Deno.remove(folder, { recursive: true });
  const settings = rowNamesOf(life.service, life.given.map(({ candidate }) => candidate));
  const isComplete = outcome === "passed" &&
    Object.keys(EVENTS).every((name) => living.played.includes(name));
  const { service } = life;
  record({
    service,
    args: argumentsOf(life),
    commit: program.commit,
    seconds: seconds(),
    outcome,
    settings,
    ofSetUp: living.firstSettings.filter((name) => subjectOf(service).table.rowOf(name) !== undefined),
    isComplete,
  });
  reportFigures({ settings: settings.length });
  console.log(`${outcome} after ${seconds()} s, with Quorate ${program.commit}`);
  return outcome;
}

async function main(): Promise<number> {
  const line = parsed();
  if (line.values.summary) {
    console.log(summaryOf(recorded()));
    return 0;
  }
  const life = lifeOf(line);
  for (const { candidate, way, isLate } of life.given) {
    const values = Object.entries(candidate.values).map(([name, value]) => `${name}=${value}`);
    console.log(`${isLate ? "late " : "early"} ${way.padEnd(8)} ${values.join(" ")}`);
  }
  console.log(`repeat: deno task explore:settings ${argumentsOf(life).join(" ")}`);
  if (line.values.list) return 0;
  const outcome = await play(life, await programAt(line.values.quorate), line.values.keep ?? false);
  return { passed: 0, dangerous: 1, other: 1, harness: 2 }[outcome];
}

Deno.exit(
  await main().catch((error) => {
    const isUsage = error instanceof RangeError || `${error?.code}`.startsWith("ERR_PARSE_ARGS");
    console.error(isUsage ? `${error.message}\n\n${USAGE}` : error);
    return 2;
  }),
);
