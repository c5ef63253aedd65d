/**
 * Follows the writing client of any service, and verifies that no acknowledged write is lost.
 *
 * The client prints `KEY MILLISECONDS` for each acknowledged write, and `- MILLISECONDS` for each failed attempt. The number is
 * the time of day.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Running, until } from "../hosts/process.ts";
import { reportFigures } from "../figures.ts";

export interface Write {
  readonly key: string;
  /** The time of day of the acknowledgement, in milliseconds. */
  readonly at: number;
}

export interface WriteSummary {
  readonly acknowledged: number;
  /** Attempts that were not acknowledged. */
  readonly failed: number;
  /** The keys that were acknowledged, and are missing. */
  readonly lost: readonly string[];
  /** The longest time between two acknowledged writes. */
  readonly stallMs: number;
}

/** Where a writer's keys are stored. */
export interface KeyStore {
  /** With a quorum, writes must resume within this time. It includes an election on a busy machine. */
  readonly resumeMs: number;
  /** How long a member may lack an acknowledged write. Zero if `keys` is a linearizable read. */
  readonly lagMs: number;
  /** The writer's keys that this host's member has. Undefined if it does not answer. */
  keys(host: string): Promise<ReadonlySet<string> | undefined>;
}

export class Writer implements AsyncDisposable {
  constructor(readonly running: Running, readonly store: KeyStore) {}

  /** The acknowledged writes so far, the oldest first. */
  writes(): readonly Write[] {
    const lines = [...this.running.stdout().matchAll(/^([^-\s]\S*) (\d+)\n/gm)];
    return lines.map(([, key = "", at]) => ({ key, at: Number(at) }));
  }

  get count(): number {
    return this.writes().length;
  }

  /** Waits for three more acknowledgements. The first may be for a write that was sent earlier. */
  async goesOn(when: string): Promise<void> {
    const since = Date.now();
    const hasResumed = (): boolean => (this.writes().at(-3)?.at ?? 0) > since;
    await until(`writes continue ${when}`, hasResumed, this.store.resumeMs);
  }

  /** The longest pause between two writes that ended after this time of day, in milliseconds. */
  stallSince(since: number): number {
    const times = this.writes().map(({ at }) => at);
    return Math.max(0, ...times.map((at, i) => at > since ? at - (times[i - 1] ?? at) : 0));
  }

  /**
   * Fails unless `read` returns every write that is acknowledged so far. `place` names the source in the
   * error message.
   */
  async mustBeKept(place: string, read: () => Promise<Iterable<string> | undefined>): Promise<void> {
    const acknowledged = this.writes().map(({ key }) => key);
    assert.notEqual(acknowledged.length, 0, "no write was acknowledged");
    let problem = "the keys cannot be read";
    await until(`${place} has every acknowledged write`, async () => {
      const found = await read();
      if (found === undefined) return false;
      const kept = new Set(found);
      const lost = acknowledged.filter((key) => !kept.has(key));
      problem = `lost: ${lost.join(" ")}`;
      return lost.length === 0;
    }, this.store.lagMs).catch((error: Error) => assert.fail(`${error.message}; ${problem}`));
  }

  /** Stops the client. Each of these members must have every acknowledged write. */
  async judged(members: readonly string[]): Promise<WriteSummary> {
    await this[Symbol.asyncDispose]();
    assert.notEqual(members.length, 0, "no member is left to be checked");
    for (const host of members) await this.mustBeKept(host, () => this.store.keys(host));
    reportFigures({ "writes verified": this.count });
    const failed = this.running.stdout().match(/^- /gm)?.length ?? 0;
    return { acknowledged: this.count, failed, lost: [], stallMs: this.stallSince(0) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.running[Symbol.asyncDispose]();
  }
}
