/** A cluster and a state directory of each earlier release work with the current code. `older_version_test.ts` has the rest. */
import assert from "node:assert/strict";
import { RELEASES } from "../unit/released/releases.ts";
import { Site } from "./kit.ts";
import { editConfig, THREE } from "./managed.ts";
import { executables, ManagementHost, starts, wipe } from "./older_version_kit.ts";
import { furtherTest } from "./scope.ts";

for (const release of RELEASES) {
  furtherTest(`etcd that ${release} has formed and repaired is kept without a restart`, async () => {
    const { older, current } = await executables(release);
    await using site = await Site.up("each-release", { hosts: 3 });
    const config = site.config(THREE);
    // The first two releases reject this key.
    editConfig(config, ({ policy }) => delete policy.removalWindow);
    editConfig(config, ({ policy }) => delete policy.backup);
    const mg = await ManagementHost.up(site, older, config);
    await mg.run("quorate apply");
    assert.ok(await site.note("n1", "old"));
    await wipe(site, "n2");
    await mg.awaits("quorate apply");
    const stored = "cd /var/lib/quorate; find snapshots -name 'snapshot-*' -exec sha256sum {} +";
    const [before, snapshots] = [await starts(site), await mg.run(stored)];
    const journal = await mg.run("cat /var/lib/quorate/journal.jsonl");

    await mg.changeTo(current);
    await mg.run("quorate apply");
    assert.equal(await mg.run("quorate apply"), "");
    assert.deepEqual(await starts(site), before);
    assert.equal(await mg.run(stored), snapshots);
    assert.ok((await mg.run("cat /var/lib/quorate/journal.jsonl")).startsWith(journal));
    assert.match(await mg.run("quorate journal"), /n2/);
    await site.lab.each(THREE, "systemctl show -p DropInPaths etcd | grep -q zz-quorate-guard.conf");

    await wipe(site, "n3");
    await mg.awaits("quorate apply");
    await site.mustBe(...THREE);
    assert.ok((await site.noted("n3")).has("old"));
  });
}
