/** The property test of test/property/backups_test.ts, with the copies on a real SSH server. */
import fc from "../fast_check.ts";
import { long } from "../lab/scope.ts";
import { histories } from "../property/backups/histories.ts";
import { play } from "../property/backups/play.ts";
import { folderTarget } from "../property/backups/targets.ts";
import { bare, startSshd } from "./sshd.ts";

Deno.test("backups and their copies on an SSH host keep their promises", async () => {
  await using sshd = await startSshd();
  const property = fc.asyncProperty(histories(20), async (history) => {
    await using target = folderTarget("ssh://127.0.0.1");
    await play(history, target, { ssh: sshd.ssh, surroundings: bare(sshd.directory) });
  });
  await fc.assert(property, { numRuns: long ? 40 : 4 });
});
