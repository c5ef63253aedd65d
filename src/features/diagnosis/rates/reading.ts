/**
 * Turns the answers of counters.sh into rates. A counter that is missing, or that was reset, gives no rate.
 *
 * @module
 */
import type { Asks } from "../../../playbook/contract/plugin.ts";
import { canonicalIp } from "../../../playbook/formats/ip_address.ts";
import type { RateName } from "./rates.ts";

/** What a member has sent on one connection. */
interface Traffic {
  readonly address: string;
  readonly segments: number;
  readonly resent: number;
}

/** The measurements of one member during one interval. */
export interface RateReading {
  readonly node: string;
  readonly rates: { readonly [Name in RateName]?: number | undefined };
  /** The longest wait of one thread for the disk. The true value may be up to two samples longer. */
  readonly longestStallMs: number;
  readonly traffic: readonly Traffic[];
  /** The kernel's counters from before the interval. They can justify a measurement, but are never used to name a cause. */
  readonly earlier: Pick<RateReading, "rates" | "traffic">;
}

type Row = readonly string[];
/** The answer of counters.sh by section, with each line split into words. */
type Counters = ReadonlyMap<string, readonly Row[]>;

const TICK_MS = 10;
/** The minimum number of events for a meaningful average. */
const LEAST_EVENTS = 5;
/** counters.sh lists no more connections than this. */
const MOST_SOCKETS = 200;

const rowsOf = (text = ""): readonly Row[] =>
  text.split("\n").filter((line) => line.trim() !== "").map((line) => line.trim().split(/\s+/));

const countersOf = (text = ""): Counters =>
  new Map(text.split(/^@@ /m).map(rowsOf).map(([title, ...rows]) => [title?.[0] ?? "", rows]));

export const sum = (values: readonly number[]): number => values.reduce((total, one) => total + one, 0);

const ratio = (part = NaN, whole = NaN): number | undefined =>
  part >= 0 && whole > 0 ? part / whole : undefined;

/**
 * The ratio of `part` to `whole`, at most 1. Some counters grow only when a wait ends, and then include time from
 * before the interval.
 */
function share(part?: number, whole?: number): number | undefined {
  const value = ratio(part, whole);
  return value && Math.min(1, value);
}

/**
 * Computes one member's rates from the answer of counters.sh. Undefined if the answer is incomplete, as after an exit
 * of the process.
 */
export function readingOf(node: string, asks: Asks): RateReading | undefined {
  const [before, after] = [asks.before, asks.after].map((one) =>
    countersOf(one?.out.replaceAll("/schedstat:", " ").replaceAll(/\w+=/g, ""))
  );
  const ms = TICK_MS * (Number(after?.get("clock")?.[0]) - Number(before?.get("clock")?.[0]));
  if (before === undefined || after === undefined || asks.samples?.code !== 0 || !(ms > 0)) return undefined;
  const growth = (section: string) => growthOf(before.get(section), after.get(section));
  const pressure = (name: string) => share(growth("pressure").get(name)?.at(-1), ms * 1000);
  const recent = (name: string) =>
    share(Number(before.get("pressure")?.find(([key]) => key === name)?.[2]), 100);
  // See proc_stat(5): steal is the eighth field, and the later fields are already included in the first two.
  const times = growth("cpu").get("cpu")?.slice(0, 8) ?? [];
  const [writes = 0, writeMs] = growth("disk").get("log") ?? [];
  const samples = rowsOf(asks.samples.out);
  const { stalled, longestStallMs } = stallsIn(samples);
  return {
    node,
    longestStallMs,
    rates: {
      stopped: share(samples.filter(([, state]) => state === "T").length, samples.length),
      throttled: throttledOf([...growth("quotas").values()]),
      steal: share(times[7], sum(times)),
      cpuWaitMs: cpuWaitOf([...growth("threads").values()]),
      jvmPaused: share(growth("jvm").get("safepoints")?.[0], ms * 1e6),
      stalled,
      writeMs: writes < LEAST_EVENTS ? undefined : ratio(writeMs, writes),
      cpuPressure: pressure("own-cpu"),
      memoryPressure: pressure("own-memory"),
      ioPressure: pressure("own-io"),
      hostCpuPressure: pressure("host-cpu"),
      hostMemoryPressure: pressure("host-memory"),
      hostIoPressure: pressure("host-io"),
    },
    traffic: trafficOf(before.get("sockets"), comparable(before.get("sockets"), after.get("sockets"))),
    earlier: {
      rates: {
        cpuPressure: recent("own-cpu"),
        memoryPressure: recent("own-memory"),
        ioPressure: recent("own-io"),
      },
      traffic: trafficOf([], after.get("sockets")),
    },
  };
}

/**
 * How much the counters in each row have grown between two readings, keyed by the row's first word. Rows that only one
 * reading has are left out.
 */
function growthOf(
  before: readonly Row[] = [],
  after: readonly Row[] = [],
): ReadonlyMap<string, readonly number[]> {
  const earlier = new Map(before.map(([key, ...counts]) => [key, counts]));
  return new Map(after.flatMap(([key = "", ...counts]) => {
    const old = earlier.get(key);
    return old === undefined ? [] : [[key, counts.map((count, at) => Number(count) - Number(old[at]))]];
  }));
}

/**
 * The share of CPU periods in which a cgroup was throttled. A cgroup without a quota counts no periods, and an idle one
 * too few for a result.
 */
function throttledOf(groups: readonly (readonly number[])[]): number | undefined {
  const shares = groups.map(([periods = NaN, throttled = NaN]) => {
    if (throttled === 0) return 0;
    return periods >= LEAST_EVENTS ? throttled / periods : NaN;
  });
  return share(Math.max(...shares), 1);
}

/**
 * The mean time that a thread waits for a CPU. Unlike the total wait, it does not grow with a member's load, so a
 * leader can be compared with its followers.
 */
function cpuWaitOf(threads: readonly (readonly number[])[]): number | undefined {
  const waitedMs = sum(threads.map(([, waitedNs = NaN]) => waitedNs)) / 1e6;
  const runs = sum(threads.map(([, , count = NaN]) => count));
  return runs < LEAST_EVENTS ? undefined : ratio(waitedMs, runs);
}

/**
 * Finds the disk stalls: waits that appear in two samples in a row. A busy member flushes all the time, but on a fast
 * disk never for that long.
 */
function stallsIn(
  samples: readonly Row[],
): { readonly stalled: number | undefined; readonly longestStallMs: number } {
  if (samples.some((sample) => sample.includes("?"))) return { stalled: undefined, longestStallMs: 0 };
  let since = new Map<string, number>();
  let stalls = 0;
  let longestStallMs = 0;
  for (const [time, , ...waits] of samples) {
    const nowMs = Number(time) * TICK_MS;
    since = new Map(waits.map((wait) => [wait, since.get(wait) ?? nowMs]));
    const waitedMs = nowMs - Math.min(nowMs, ...since.values());
    if (waitedMs > 0) stalls++;
    longestStallMs = Math.max(longestStallMs, waitedMs);
  }
  return { stalled: share(stalls, samples.length - 1), longestStallMs };
}

/** Reads a counter from a row of `ss`, which omits a counter that is 0, and prints `retrans:UNACKNOWLEDGED/TOTAL`. */
const countIn = (row: Row | undefined, name: string): number =>
  Number(row?.find((word) => word.startsWith(`${name}:`))?.split(/[:/]/).at(-1) ?? 0);

const isSameSocket = (one: Row, other: Row): boolean => one[0] === other[0] && one[1] === other[1];

/**
 * The connections whose counters can be compared. If the first list is incomplete, a connection that it lacks may be
 * old, and its counters would cover more than the interval.
 */
function comparable(before: readonly Row[] = [], after: readonly Row[] = []): readonly Row[] {
  const isWhole = before.length > 0 && before.length < MOST_SOCKETS;
  return isWhole ? after : after.filter((row) => before.some((old) => isSameSocket(old, row)));
}

function trafficOf(before: readonly Row[] = [], after: readonly Row[] = []): readonly Traffic[] {
  return after.flatMap((row) => {
    const [, remote = ""] = row;
    const old = before.find((one) => isSameSocket(one, row));
    const grown = (name: string): number => countIn(row, name) - countIn(old, name);
    const address = canonicalIp(remote.replace(/:\d+$/, "").replaceAll(/[[\]]|::ffff:/g, ""));
    // Skip a connection that has delivered nothing. It is idle or blocked, and the path matrix reports blocked paths.
    if (address === undefined || grown("bytes_acked") <= 0) return [];
    // Subtract the segments that arrived twice, because they were only late, not lost.
    const resent = Math.max(0, grown("retrans") - grown("dsack_dups"));
    return [{ address, segments: grown("data_segs_out"), resent }];
  });
}
