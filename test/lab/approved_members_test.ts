/** The id of a plan replaces a member, across a killed run, and upgrades a canary. Each run has a new state directory. */
import assert from "node:assert/strict";
import { Site } from "./kit.ts";
import { THREE } from "./managed.ts";
import { releaseTest } from "./scope.ts";
import { Upgrades } from "./upgrade_kit.ts";

const MOVED = ["n1", "n2", "n4"];

releaseTest("the id of a plan approves a replacement and a canary, once", async (test) => {
  await using site = await Site.up("planid", { hosts: 4, etcd: "3.5" });
  const upgrades = new Upgrades(site);
  const closed = [6, 7].map((hours) => new Date(Date.now() + hours * 3_600_000).toISOString().slice(11, 16));
  const policy = { window: closed.join("-"), upgrade: { pause: "after-first" } };
  const elsewhere = async (config: string, code: number, line: string): Promise<string> => {
    site.forget();
    const text = await site.prints(config, code, line);
    console.log(`$ quorate ${line}\n${text.slice(-2500)}`);
    return text;
  };
  const idOf = async (config: string): Promise<string> =>
    /--plan (\w+)/.exec(await elsewhere(config, 0, "plan"))?.[1] ?? assert.fail();
  await site.applied(await upgrades.configFor(THREE));

  await test.step("a replacement is killed after its join, and is continued", async () => {
    const config = await upgrades.configFor(MOVED, undefined, {}, policy);
    const id = await idOf(config);
    const running = site.start(config, "apply", "-o", "json", "--plan", id);
    await running.says(/"event":"stepDone".*"id":"promote/, 120_000);
    running.kill("SIGKILL");
    await running.exited;
    await elsewhere(config, 0, `apply --wait --plan ${id}`);
    await site.mustBe(...MOVED);
    assert.match(await site.lab.must("n4", `cat /var/lib/quorate/${site.service}/approval`), /=finished/);
  });

  await test.step("a plan ends with its canary, and a request succeeds while the other members wait", async () => {
    const config = await upgrades.configFor(MOVED, "3.5.33", {}, policy);
    const id = await idOf(config);
    assert.match(await elsewhere(config, 0, `apply --wait --plan ${id}`), /tests it/);
    assert.match(await site.lab.must("n1", `cat /var/lib/quorate/${site.service}/approval`), /=finished/);
    assert.equal((await upgrades.versions()).filter((version) => version === "3.5.33").length, 1);
    await elsewhere(config, 0, `rebuild ${site.service} n4`);
    await elsewhere(config, 5, "apply");
  });
});
