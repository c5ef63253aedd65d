/** Which backups stay if a store has been emptied many times. */
import assert from "node:assert/strict";
import type { Manifest } from "../../../src/features/backup/manifest.ts";
import { beforeMassDeletions } from "../../../src/features/backup/mass_deletions.ts";

Deno.test("a lock that comes and goes does not displace the backup from before a real mass deletion", () => {
  const counts = [1, 0, 100_000, 0, ...Array.from({ length: 12 }, () => [1, 0]).flat()];
  const history = counts.map((entries) => ({ entries }) as Manifest).toReversed();
  const { last } = beforeMassDeletions(history, () => true);
  assert.deepEqual(last.map(({ entries }) => entries), [...Array<number>(10).fill(1), 100_000, 1]);
});
