/**
 * Plays a range of simulator seeds on several processes, and prints a summary:
 *
 * `deno task sim FIRST LAST [JOBS] [--service NAME] [--lost recover|restore] [--bystander]`
 *
 * NAME is passwords, pods, zookeeper, static, pausing, worst, disks, tls, adopted, ceph-mon or kafka-kraft.
 * With `--lost`, a majority of the hosts is lost, and an operator runs that command. With `--bystander`, a
 * second cluster has the same service name. If a seed violates an invariant, the script prints the end of its
 * timeline and exits with 1.
 *
 * @module
 */
import { type PlayedSchedule, playSchedule } from "../src/sim/scenario.ts";
import { playBeside, playLossBeside } from "../test/sim/bystander/schedule.ts";
import { playLoss } from "../test/sim/loss_schedule.ts";
import { noTally, rowsOf, type Tally, tallyOf, together } from "../src/sim/tally.ts";
import { isSubject, leastAsDesired, subjects } from "../test/sim/subject.ts";
import { reportFigures } from "../test/figures.ts";

const CHUNK = 250;
const STORY_LINES = 60;

interface Played {
  readonly tally: Tally;
  readonly violation: { readonly seed: number; readonly story: readonly string[] } | undefined;
}

const service = Deno.args.find(isSubject) ?? "etcd";
const way = (["recover", "restore"] as const).find((name) => Deno.args.includes(name));
const hasBystander = Deno.args.includes("--bystander");
const [first = 1, last = 1000, jobs = navigator.hardwareConcurrency] = Deno.args
  .filter((a) => !["--part", "--service", "--lost", "--bystander", service, way].includes(a)).map(Number);
if (![first, last, jobs].every((n) => Number.isInteger(n) && n > 0) || last < first) {
  console.error("Name the first and the last seed, and how many processes: deno task sim 1 100000 2");
  Deno.exit(64);
}

const subject = subjects[service]();
if (Deno.args.includes("--part")) {
  let played: Played = { tally: noTally, violation: undefined };
  for (let seed = first; seed <= last && played.violation === undefined; seed++) {
    const { tally, violation, trace } = await play(seed);
    played = {
      tally: together(played.tally, tally),
      violation: violation === undefined ? undefined : {
        seed,
        story: [...trace.slice(-STORY_LINES), `${violation.invariant}: ${violation.story}`],
      },
    };
  }
  console.log(JSON.stringify(played));
} else Deno.exit(await playAll());

async function play(
  seed: number,
): Promise<Pick<PlayedSchedule, "violation" | "trace"> & { readonly tally: Tally }> {
  if (way === undefined) {
    const schedule = await (hasBystander ? playBeside : playSchedule)(subject, seed);
    return { ...schedule, tally: tallyOf(schedule) };
  }
  const loss = await (hasBystander ? playLossBeside : playLoss)(subject, seed, way);
  const end = loss.begun ? `began again by ${way}` : "the old cluster came back before that";
  return { ...loss, tally: { ...noTally, schedules: 1, writes: loss.writes, outcomes: { [end]: 1 } } };
}

async function playAll(): Promise<number> {
  const began = performance.now();
  let next = first;
  let tally = noTally;
  const violations: NonNullable<Played["violation"]>[] = [];
  const work = async (): Promise<void> => {
    while (next <= last && violations.length === 0) {
      const from = next;
      const to = next = Math.min(last + 1, from + CHUNK);
      const played = await part(from, to - 1);
      tally = together(tally, played.tally);
      if (played.violation !== undefined) violations.push(played.violation);
      const rate = Math.round(tally.schedules / ((performance.now() - began) / 60_000));
      if (Deno.stderr.isTerminal()) {
        Deno.stderr.writeSync(
          new TextEncoder().encode(`\r${tally.schedules} of ${last - first + 1}, ${rate} a minute\x1b[K`),
        );
      }
    }
  };
  await Promise.all(Array.from({ length: jobs }, work));
  if (Deno.stderr.isTerminal()) Deno.stderr.writeSync(new TextEncoder().encode("\r\x1b[K"));
  const minutes = (performance.now() - began) / 60_000;
  for (const { count, what } of rowsOf(tally)) {
    console.log(count === undefined ? what : `${String(count).padStart(10)}  ${what}`);
  }
  console.log(
    `${Math.round(tally.schedules / minutes)} schedules a minute on ${jobs} ${
      jobs === 1 ? "process" : "processes"
    }, ${minutes.toFixed(1)} minutes`,
  );
  const [worst] = violations.sort((a, b) => a.seed - b.seed);
  if (worst === undefined) {
    console.log(`seeds ${first} to ${last}: every invariant held`);
    reportFigures({ seeds: tally.schedules });
    const least = way === undefined ? leastAsDesired(service, tally.schedules) : 0;
    if ((tally.outcomes.steady ?? 0) >= least) return 0;
    console.log(`fewer end as desired than the ${Math.ceil(least)} that chance allows`);
    return 1;
  }
  console.log(`\n${worst.story.join("\n")}\nseed ${worst.seed}`);
  return 1;
}

async function part(from: number, to: number): Promise<Played> {
  const { stdout, stderr, code } = await new Deno.Command(Deno.execPath(), {
    args: [
      "run",
      "-A",
      "--no-check",
      new URL(import.meta.url).pathname,
      "--part",
      String(from),
      String(to),
      service,
      ...way === undefined ? [] : [way],
      ...hasBystander ? ["--bystander"] : [],
    ],
    stderr: "piped",
  }).output();
  if (code !== 0) throw new Error(new TextDecoder().decode(stderr));
  const played: Played = JSON.parse(new TextDecoder().decode(stdout));
  return played;
}
