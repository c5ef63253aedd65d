/**
 * The time from a fault to a healthy cluster, under a writing client: `quorate watch` against a bare script that starts at the
 * instant of the fault and knows what to do. Both repair the same cluster, in turns. docs/performance.md has the method.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { until } from "../lab/mod.ts";
import { clock } from "../src/manager/compose.ts";
import { Random } from "../src/sim/random.ts";
import { DATA } from "../test/lab/kit.ts";
import { Writer } from "../test/lab/writer_kit.ts";
import { Cluster, LIMIT_MS } from "./cluster.ts";
import { quorate } from "./manager.ts";
import { median, type Row } from "./rows.ts";

const HAND = fileURLToPath(new URL("hand.sh", import.meta.url));
const KINDS = ["process killed", "data wiped", "host lost"] as const;
type Kind = typeof KINDS[number];

export interface Size {
  readonly megabytes: number;
  /** The number of rounds of each kind. A round is one fault for the script, and `faults` for `watch`. */
  readonly rounds: readonly [killed: number, wiped: number, lost: number];
  readonly faults: number;
  /** Its second half is long enough for a snapshot, as with the default of 10 minutes. */
  readonly replaceAfterMs: number;
}

/** 100 faults for `watch`. It is restarted in each round, because it backs off after the third exit of a member. */
export const SIZES: readonly Size[] = [
  { megabytes: 0, rounds: [16, 14, 1], faults: 3, replaceAfterMs: 10_000 },
  { megabytes: 600, rounds: [1, 2, 1], faults: 1, replaceAfterMs: 40_000 },
  { megabytes: 2000, rounds: [1, 1, 1], faults: 1, replaceAfterMs: 100_000 },
];
/** etcd refuses changes of members until all have been connected for 5 s. */
const SETTLE_MS = 5_500;

interface Sample {
  readonly kind: Kind;
  readonly by: "watch" | "script";
  readonly ms: number;
  readonly stallMs: number;
}

export async function repair(): Promise<readonly Row[]> {
  await using cluster = await Cluster.up("bench-repair");
  const rows: Row[] = [];
  for (const size of SIZES) rows.push(...await repairAt(cluster, size));
  return rows;
}

export async function repairAt(cluster: Cluster, size: Size): Promise<readonly Row[]> {
  const { site } = cluster, { lab } = site;
  await cluster.fill(size.megabytes);
  const config = await cluster.config({ replaceAfter: `${size.replaceAfterMs}ms` });
  const random = new Random(size.megabytes + 1), samples: Sample[] = [];
  await site.etcdctl(cluster.members[0] ?? "", "del --prefix writer/");
  await using writer = new Writer(site, 100);

  /** One fault on a random member. `fix` resolves when the repair has ended. */
  const measure = async (kind: Kind, by: Sample["by"], fix: (victim: string) => Promise<unknown>) => {
    if (kind !== "process killed") await clock.sleep(SETTLE_MS);
    await writer.goesOn("before the fault");
    const victim = random.pick(cluster.members) ?? "", heir = kind === "host lost" ? cluster.spare : victim;
    const wipe = kind === "data wiped" ? `kill -STOP $pid; rm -rf ${DATA}/*;` : "";
    await (kind === "host lost"
      ? lab.kill(victim)
      : lab.must(victim, `pid=$(pidof etcd); ${wipe} kill -KILL $pid`));
    const began = Date.now();
    const [healthy] = await Promise.all([cluster.serves(heir), fix(victim)]);
    const ms = healthy - began - (kind === "host lost" && by === "watch" ? size.replaceAfterMs : 0);
    await writer.goesOn("after the repair");
    samples.push({ kind, by, ms, stallMs: writer.stallSince(began) });
    console.log(
      `${size.megabytes} MB, ${kind} on ${victim}, ${by}: ${ms} ms (load ${Deno.loadavg()[0]?.toFixed(1)})`,
    );
    cluster.members = cluster.members.map((name) => name === victim ? heir : name);
    if (kind === "host lost") await cluster.reinstall(victim);
  };

  const deck = KINDS.flatMap((kind, at) => Array<Kind>(size.rounds[at] ?? 0).fill(kind));
  while (deck.length > 0) {
    const [kind = KINDS[0]] = deck.splice(random.int(0, deck.length - 1), 1);
    await measure(kind, "script", async (victim) => {
      const others = cluster.members.filter((name) => name !== victim);
      const what = {
        "process killed": ["start"],
        "data wiped": ["repair"],
        "host lost": ["replace-dead", cluster.spare],
      };
      const env = { ALL: lab.hosts.map(({ name }) => name).join(" "), DEAD: "host" };
      const ran = await lab.exec([HAND, "bare", lab.dir, ...what[kind], victim, ...others], {
        env,
        timeoutMs: LIMIT_MS,
      });
      if (ran.code !== 0) throw new Error(`The script has failed: ${ran.stderr}`);
    });
    await using watch = lab.spawn(quorate("watch", "-c", config, "--state", site.state, "-o", "json"));
    const nextSuccess = (after = ""): Promise<void> => {
      const from = watch.stdout().length, end = new RegExp(`${after}[^]*"outcome":"(steady|converged)"`);
      return until(`watch ends a pass`, () => end.test(watch.stdout().slice(from)), LIMIT_MS);
    };
    await nextSuccess();
    for (let left = size.faults; left > 0; left--) {
      // Lets `watch` begin to wait on the nodes.
      await clock.sleep(500);
      await measure(kind, "watch", () => nextSuccess('"changeStarted"'));
    }
    watch.kill("SIGTERM");
    await watch.exited;
  }
  await writer.judged(cluster.members[0] ?? "");
  return rowsOf(size, samples);
}

/** The nearest rank. */
const percentile = (values: readonly number[], percent: number): number =>
  values.toSorted((a, b) => a - b)[Math.ceil(values.length * percent / 100) - 1] ?? NaN;

function rowsOf({ megabytes }: Size, samples: readonly Sample[]): readonly Row[] {
  const of = (by: Sample["by"], kind?: Kind) =>
    samples.filter((one) => one.by === by && one.kind === (kind ?? one.kind));
  const times = (some: readonly Sample[]) => some.map(({ ms }) => ms);
  for (const by of ["watch", "script"] as const) {
    const ms = times(of(by)), stallMs = Math.max(...of(by).map((one) => one.stallMs));
    console.log(
      `${megabytes} MB, ${by}: ${ms.length} faults, median ${median(ms)} ms, 95th percentile ${
        percentile(ms, 95)
      } ms, ` +
        `99th ${percentile(ms, 99)} ms, longest write stall ${stallMs} ms`,
    );
  }
  return [undefined, ...KINDS].map((kind) => ({
    what: `${megabytes} MB, ${kind ?? "all faults"}`,
    unit: "ms",
    ours: times(of("watch", kind)),
    peer: { name: "bare script", values: times(of("script", kind)) },
    ...kind === undefined && { budget: { times: megabytes === 0 ? 2.5 : 1.2 } },
  }));
}
