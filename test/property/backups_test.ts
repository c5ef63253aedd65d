/** Backups keep their promises over generated histories. test/sshd/backups_test.ts does the same for an SSH host. */
import fc from "../fast_check.ts";
import { long } from "../lab/scope.ts";
import { histories } from "./backups/histories.ts";
import { play } from "./backups/play.ts";
import { bucketTarget, folderTarget } from "./backups/targets.ts";

const runs = (count: number) => ({ numRuns: long ? 20 * count : count });

Deno.test("default backups keep their promises, also on a short disk", async () => {
  await fc.assert(fc.asyncProperty(histories(90), (history) => play(history)), runs(20));
});

for (
  const [kind, newTarget, turns, count] of [
    ["a folder", folderTarget, 70, 12],
    ["an S3 bucket", bucketTarget, 20, 6],
  ] as const
) {
  Deno.test(`backups and their copies in ${kind} keep their promises`, async () => {
    const property = fc.asyncProperty(histories(turns), async (history) => {
      await using target = newTarget();
      await play(history, target);
    });
    await fc.assert(property, runs(count));
  });
}
