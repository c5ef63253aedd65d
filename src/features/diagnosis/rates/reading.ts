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

/** One member during one interval. */
export interface RateReading {
  readonly node: string;
  readonly rates: { readonly [Name in RateName]?: number | undefined };
  /** The longest wait of one thread for the disk. The true value may be up to two samples longer. */
  readonly longestStallMs: number;
  readonly traffic: readonly Traffic[];
  /** What the kernel remembers of the time before the interval. It can justify a measurement, but never names a cause. */
  readonly earlier: Pick<RateReading, "rates" | "traffic">;
}

type Row = readonly string[];
/** By section, the lines of an answer as words. */
type Counters = ReadonlyMap<string, readonly Row[]>;

const TICK_MS = 10;
/** The mean of fewer events says little. */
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

/** Some counters grow only when a wait ends, and then also by the part before the interval. */
function share(part?: number, whole?: number): number | undefined {
  const value = ratio(part, whole);
  return value && Math.min(1, value);
}

/** Undefined if the answer is incomplete, as after an exit of the process. */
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
  // proc_stat(5): steal is the eighth time, and the later ones are parts of the first two.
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

/** By the first word of each row that both readings have: how much its other words have grown. */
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

/** A cgroup without a quota counts no periods, and an idle one only a few. */
function throttledOf(groups: readonly (readonly number[])[]): number | undefined {
  const shares = groups.map(([periods = NaN, throttled = NaN]) => {
    if (throttled === 0) return 0;
    return periods >= LEAST_EVENTS ? throttled / periods : NaN;
  });
  return share(Math.max(...shares), 1);
}

/** Unlike the total wait, the mean wait of a thread does not grow with the work of a member, so a leader compares with followers. */
function cpuWaitOf(threads: readonly (readonly number[])[]): number | undefined {
  const waitedMs = sum(threads.map(([, waitedNs = NaN]) => waitedNs)) / 1e6;
  const runs = sum(threads.map(([, , count = NaN]) => count));
  return runs < LEAST_EVENTS ? undefined : ratio(waitedMs, runs);
}

/** A stall is a wait that two samples in a row show. A busy member flushes all the time, but on a fast disk never that long. */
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

/** `ss` leaves out a counter that is 0, and prints `retrans:UNACKNOWLEDGED/TOTAL`. */
const countIn = (row: Row | undefined, name: string): number =>
  Number(row?.find((word) => word.startsWith(`${name}:`))?.split(/[:/]/).at(-1) ?? 0);

const isSameSocket = (one: Row, other: Row): boolean => one[0] === other[0] && one[1] === other[1];

/** If the first list has timed out or was cut, a connection that it lacks may be old, and its counters cover more than the interval. */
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
    // A connection that delivers nothing is idle or cut. The path matrix reports a cut.
    if (address === undefined || grown("bytes_acked") <= 0) return [];
    // A segment that arrived twice was late, and not lost.
    const resent = Math.max(0, grown("retrans") - grown("dsack_dups"));
    return [{ address, segments: grown("data_segs_out"), resent }];
  });
}
