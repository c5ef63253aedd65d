/** A plugin with mistakes, and a check that overlaps with a deletion. */
import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { until } from "../hosts/mod.ts";
import { metadAdapter } from "../conformance/adapters/metad.ts";
import { Site } from "./kit.ts";
import { editConfig, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

furtherTest("the mistakes of a plugin cost no data", async (test) => {
  await using site = await metadAdapter.up(4);
  const { lab, data } = site;
  const four = [...THREE, "n4"];
  const alerts = `${lab.dir}/alerts`;
  const config = await site.formed(four);
  const withMistake = (members: readonly string[], file: string, right: string, wrong: string): string => {
    const folder = `${lab.dir}/wrong-${file}`;
    cpSync(new URL("../../examples/metad", import.meta.url), folder, { recursive: true });
    const text = Deno.readTextFileSync(`${folder}/${file}`);
    assert.ok(text.includes(right));
    Deno.writeTextFileSync(`${folder}/${file}`, text.replace(right, () => wrong));
    return editConfig(site.config(members), (service, all) => {
      service.plugin = `${folder}/metad.ts`;
      all.alerts = { command: ["/bin/sh", "-c", `cat >>${alerts}`] };
    });
  };

  await test.step("a wrong file name does not make a crashed member a wiped one", async () => {
    const wrong = withMistake(four, "metad.ts", '[ -e "$1" ] ||', '[ -e "$1/misspelt" ] ||');
    const { out } = await site.quorate(wrong, "status");
    assert.match(out, /the state of the data is unknown/);
    assert.doesNotMatch(out, /empty|deleted/);
    await lab.must("n4", "systemctl stop metad");
    await site.refuses(wrong, "S3", /finds no data in \S+ but the directory holds identity/);
    await site.reaches(config, ...four);
  });

  await test.step("a removal of the wrong member is named, alerted and not repeated", async () => {
    const victim = await site.follower();
    const identity = await site.memberId(victim);
    const wrong = withMistake(
      THREE,
      "playbook.ts",
      "remove ${m.id}",
      `remove ${identity.trim().split(" ")[1]}`,
    );
    const named = new RegExp(`\\(${victim}\\) left the member list`);
    assert.match(await site.prints(wrong, 1, "apply"), named);
    assert.match(Deno.readTextFileSync(alerts), named);
    assert.match(await site.prints(wrong, 3, "apply"), named);
    assert.equal(await site.memberId(victim), identity);
    await lab.must(victim, `! ls -d ${data}.quorate-*`);
    await site.exits(config, 0, "apply directory --retry");
    await site.mustBeSteady(config, ...four);
  });
});

furtherTest(
  "watch repairs members whose data is deleted during its check, without wrong advice",
  async () => {
    await using site = await Site.up("deleting", { hosts: 3 });
    const { lab, data } = site;
    const config = await site.formed(THREE);
    await using watch = site.start(config, "watch", "--every", "5s", "-o", "json");
    const wipes = [
      `systemctl stop etcd; rm -rf ${data}`,
      `systemctl kill -s KILL etcd; sleep 0.1; rm -rf ${data}`,
      `rm -rf ${data}/member/wal; systemctl stop etcd; sleep 0.5; rm -rf ${data}`,
      `rm -rf ${data}; sleep 6; systemctl stop etcd`,
    ];
    for (const wipe of wipes) {
      await until("the service is steady", () => /"outcome":"steady"[^\n]*\n$/.test(watch.stdout()), 120_000);
      const known = watch.stdout().length;
      await lab.must(await site.follower(), wipe);
      await until(
        `the repair after ${wipe}`,
        () => watch.stdout().includes('"outcome":"converged"', known),
        120_000,
      );
    }
    assert.doesNotMatch(watch.stdout(), /right disk|not mounted/);
    await site.mustBe(...THREE);
  },
);
