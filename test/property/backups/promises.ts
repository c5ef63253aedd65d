/**
 * What docs/backups.md promises for one place. The checks use what has really happened, and neither the manifests nor
 * the code under test.
 */
import assert from "node:assert/strict";
import type { Retention } from "../../../src/model/policy/backup_policy.ts";
import { DAY } from "../../files/features/backup/manager.ts";

/** The truth about a backup. */
export interface Taken {
  readonly name: string;
  readonly ms: number;
  /** Rises with each rebuild, restore and rollback. */
  readonly era: number;
  readonly keys: number;
  readonly isManual: boolean;
  readonly isVerified: boolean;
  /** It was taken in the middle of a mass deletion. */
  readonly isHalved: boolean;
}

const dayOf = ({ ms }: Taken): number => Math.floor(ms / DAY);
/** The day on which the week began. */
const weekOf = (backup: Taken): number => dayOf(backup) - (new Date(backup.ms).getUTCDay() + 6) % 7;

export class Promises {
  /** The backups at this place, in the order in which they were taken. */
  held: readonly Taken[] = [];
  /** For each mass deletion of the present era, the backups that this place must keep. */
  #beforeLosses: (readonly Taken[])[] = [];
  #era = 0;

  constructor(readonly place: string) {}

  /** Notes a new backup, whether or not it reaches this place. `previous` is the one before it. */
  note(backup: Taken, previous: Taken | undefined): void {
    if (backup.era !== this.#era) [this.#era, this.#beforeLosses] = [backup.era, []];
    if (previous?.era !== backup.era || backup.keys * 10 >= previous.keys) return;
    const [last, earlier] = this.held.filter(({ era }) => era === backup.era).toReversed();
    if (last === undefined || this.#beforeLosses.at(-1)?.[0] === last) return;
    const hasStart = last.isHalved && earlier !== undefined && earlier.keys >= 2 * last.keys &&
      this.#beforeLosses.at(-1)?.[0] !== earlier;
    this.#beforeLosses.push(hasStart ? [last, earlier] : [last]);
  }

  /** The backups from before the oldest and the newest ten mass deletions. */
  get beforeMassDeletions(): readonly Taken[] {
    return [...this.#beforeLosses.slice(0, 1), ...this.#beforeLosses.slice(-10)].flat();
  }

  /** Checks the names that `snapshots` marks. */
  mustBeMarked(marked: ReadonlySet<string>): void {
    for (const { name } of this.beforeMassDeletions) assert.ok(marked.has(name), `${name} is not marked`);
    const byAge = [...this.#beforeLosses.slice(0, 1), ...this.#beforeLosses.slice(-10)];
    const mostKeys = Math.max(...byAge.map(([last]) => last?.keys ?? 0));
    const older = this.#beforeLosses.slice(1, -10).flatMap(([last]) => last ?? []);
    // One more may stay, if it has more keys than all of those.
    const largest = older.findLast(({ name, keys }) => marked.has(name) && keys > mostKeys);
    for (const last of older.filter((backup) => backup !== largest)) {
      assert.ok(
        !marked.has(last.name),
        `${last.name} is still marked, after ten later mass deletions`,
      );
    }
  }

  /** Checks what a run has left, and returns what it has deleted. */
  afterRun(held: readonly Taken[]): readonly Taken[] {
    const deleted = this.held.filter((backup) => !held.includes(backup));
    const verified = [...this.held, ...held].findLast(({ isVerified }) => isVerified);
    for (const backup of deleted) {
      const what = `${this.place}: ${backup.name} was deleted`;
      assert.ok(held.some((one) => !this.held.includes(one)), `${what}, but no new backup is stored`);
      assert.ok(!backup.isManual, `${what}, but it is manual`);
      assert.ok(backup !== verified, `${what}, but it is the newest verified one`);
      assert.equal(backup.era, this.#era, `${what}, but it is from before a rebuild, restore or rollback`);
      assert.ok(!this.beforeMassDeletions.includes(backup), `${what}, but it is from before a mass deletion`);
    }
    this.held = held;
    return deleted;
  }

  /** Checks that the ordinary retention does not keep a deleted backup. `later` has those that were taken after it. */
  mustHaveExpired(backup: Taken, later: readonly Taken[], { last, daily, weekly }: Retention): void {
    const successors = later.filter((one) => this.held.includes(one) && !one.isManual);
    const isReplaced = (periodOf: (one: Taken) => number, count: number): boolean => {
      const periods = new Set(successors.map(periodOf));
      return periods.has(periodOf(backup)) || periods.size >= count;
    };
    assert.ok(
      successors.length >= last && isReplaced(dayOf, daily) && isReplaced(weekOf, weekly),
      `${this.place}: ${backup.name} was deleted before it had expired`,
    );
  }

  /** Checks that backups do not pile up, once `current` is stored and the place has worked. */
  mustBeBounded(current: Taken, { last, daily, weekly }: Retention): void {
    const promised = this.beforeMassDeletions;
    // A backup that is fuller than a promised one after it may stay, because the deletion may have begun between them.
    const mayStartLoss = (backup: Taken, index: number): boolean =>
      promised.some((one) => this.held.indexOf(one) > index && one.keys < backup.keys) &&
      !this.#beforeLosses.some(([lastBefore]) => lastBefore === backup);
    const ordinary = this.held.filter((backup, index) =>
      backup.era === current.era && !backup.isManual && backup.ms <= current.ms &&
      backup.keys <= 10 * current.keys && !promised.includes(backup) && !mayStartLoss(backup, index)
    );
    // The newest verified backup and the first of an era stay too.
    const limit = last + daily + weekly + 2;
    assert.ok(ordinary.length <= limit, `${this.place}: ${ordinary.length} backups are kept, not ${limit}`);
  }
}
