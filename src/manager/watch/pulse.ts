/**
 * Judges from the kernel's counters whether a member may have stopped serving. Pure.
 *
 * A member of any quorum service exchanges heartbeats, so it uses CPU time, reads and writes. A frozen member does none of these,
 * one that is cut off reads almost nothing, and one that hangs answers nothing. Each member is compared with its own last minutes, so
 * no service has to declare its rates, and a counter that often stands still is ignored.
 *
 * @module
 */

/**
 * A symptom that starts a pass. `stopped`: a signal has suspended the process. `quiet`: it is far less active than
 * usual. `silent`: the host does not answer.
 */
export type Sign = "stopped" | "quiet" | "silent";

/** The activity of a member is measured over this many intervals between samples. */
const WINDOW = 2;
/**
 * A member's baseline activity is the 12.5th percentile of its last `most` windows.
 *
 * With fewer than `enough` windows the baseline is unreliable. They may all come from a start or a pass, or include a
 * periodic write: a Ceph monitor logs 290 bytes every 5 s, and writes almost nothing else. Until then, a member is only
 * quiet if a counter stops for the first time. With fewer than `least` windows it is never quiet.
 */
const HISTORY = { least: 3, enough: 40, most: 200 } as const;
/**
 * A member is quiet below this share of its baseline. Half would be too high: in a cluster of three, a leader that
 * becomes a follower keeps half of its traffic.
 */
const QUIET_SHARE = 1 / 3;
/**
 * Each symptom of a member starts at most `times` passes in `ms`. After that, only the periodic passes check the
 * member.
 */
const ALLOWANCE = { times: 3, ms: 600_000 } as const;

/**
 * A sample is late after `factor` times the slowest recent answer, and at least `leastMs`. That answer loses half its
 * weight within 70 samples, so a host that is only slow causes few false alarms.
 */
const LATE = { leastMs: 250, factor: 2, decay: 0.99 } as const;

/** Learns how long a host takes to answer. */
export class AnswerTimes {
  #slowestMs = 0;

  get lateMs(): number {
    return Math.max(LATE.leastMs, LATE.factor * this.#slowestMs);
  }

  record(tookMs: number): void {
    this.#slowestMs = Math.max(tookMs, this.#slowestMs * LATE.decay);
  }
}

export class Pulse {
  #pid = "";
  #samples: (readonly number[])[] = [];
  #windows: (readonly number[])[] = [];
  #sign: Sign | undefined;
  readonly #wakes = new Map<Sign, readonly number[]>();

  /**
   * Records a sample from `pulse_read`, and returns the symptom that should start a pass now. `now` is monotonic, in
   * milliseconds.
   */
  sampled(now: number, sample: string): Sign | undefined {
    const [pid = "", state = "", ...counters] = sample.split(",");
    if (pid !== this.#pid) {
      this.#pid = pid;
      this.#samples = [];
      this.#windows = [];
    }
    // Ignore a process that has exited, because the exit trigger reports it.
    if (state === "" || state === "Z") return this.#note(now, undefined);
    if (state === "T") {
      this.#samples = [];
      return this.#note(now, "stopped");
    }
    return this.#note(now, this.#isQuiet(counters.map((text) => parseInt(text))) ? "quiet" : undefined);
  }

  /** Records that a sample is overdue, and returns the symptom that should start a pass now. */
  missed(now: number): Sign | undefined {
    return this.#note(now, "silent");
  }

  #isQuiet(counters: readonly number[]): boolean {
    this.#samples.push(counters);
    const first = this.#samples.length > WINDOW ? this.#samples.shift() : undefined;
    if (first === undefined) return false;
    const window = counters.map((value, i) => value - (first[i] ?? NaN));
    const earlierWindows = this.#windows;
    this.#windows = [...earlierWindows, window].slice(-HISTORY.most);
    return earlierWindows.length >= HISTORY.least && window.some((value, index) => {
      const sorted = Float64Array.from(earlierWindows, (earlier) => earlier[index] ?? NaN).sort();
      return earlierWindows.length < HISTORY.enough
        ? value === 0 && (sorted[0] ?? NaN) > 0
        : value < QUIET_SHARE * (sorted[Math.floor(sorted.length / 8)] ?? NaN);
    });
  }

  /**
   * Returns the symptom only when it first appears. It need not start further passes, because a pass that finds a
   * problem is repeated anyway.
   */
  #note(now: number, sign: Sign | undefined): Sign | undefined {
    const isNew = sign !== this.#sign;
    this.#sign = sign;
    if (sign === undefined || !isNew) return undefined;
    const recent = (this.#wakes.get(sign) ?? []).filter((at) => now - at < ALLOWANCE.ms);
    if (recent.length >= ALLOWANCE.times) return undefined;
    this.#wakes.set(sign, [...recent, now]);
    return sign;
  }
}
