/** After a disaster, the screens and the prompts lead to the newest data. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { Site } from "./kit.ts";
import { configOf } from "./machines/kit.ts";
import { editConfig, type Managed, THREE } from "./managed.ts";
import { Monitors } from "./ceph_kit.ts";
import { chosenJobs, releaseTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const oneLine = (text: string): string => text.replaceAll(/\s+/g, " ");

async function backUp(site: Managed, config: string): Promise<string> {
  return /manual-\w+/.exec(await site.prints(config, 0, `backup ${site.service}`))?.[0] ?? assert.fail();
}

const sites: Readonly<Record<string, (name: string) => Promise<Managed>>> = {
  "etcd": (name) => Site.up(name, { hosts: 3, etcd: "3.5" }),
  "zookeeper": (name) => Ensemble.up(name, 3),
  "ceph-mon": (name) => Monitors.up(name, 3),
};

for (const [plugin, up] of chosenJobs(sites)) {
  releaseTest(`${plugin}: a backup comes before the disk of a member that had stopped earlier`, async () => {
    await using site = await up(`newest${Deno.pid}`);
    const { lab, service } = site;
    const config = await site.formed(THREE, {
      policy: { deadAfter: "0s", backup: { every: false, verify: false } },
    });
    assert.ok(await site.note("n3", "old"));
    await lab.must("n3", `systemctl stop ${site.unitOn("n3")}`);
    await until("a write without n3", () => site.note("n1", "new"), 60_000);
    const backup = await backUp(site, config);
    for (const host of ["n1", "n2"]) {
      await lab.must(host, `systemctl stop ${site.unitOn(host)}; rm -rf ${site.dataOn(host)}`);
    }

    for (const report of ["status", "audit"]) {
      const screen = oneLine((await site.quorate(config, report)).out);
      assert.match(
        screen,
        new RegExp(`Next quorate restore ${service} .*?Loses All writes since snapshot ${backup}`),
      );
    }
    assert.match(
      oneLine((await site.quorate(config, "apply")).err),
      new RegExp(`${plugin === "etcd" ? "Next quorate restore .*" : ""}Loses .*snapshot ${backup}`),
    );
    const prompt = oneLine(await site.prints(config, 0, `recover ${service} --dry-run`));
    assert.match(prompt, new RegExp(`${backup}, which ends at .*? has later writes than this disk`));
    assert.doesNotMatch(await site.prints(config, 0, `restore ${service} --yes-lose-writes`), /n3 may hold/);
    assert.ok((await site.noted("n3")).has("new"));
  });
}

releaseTest("a rehearsal never passes for production, although the config has no targets", async (test) => {
  await using site = await Site.up(`drill${Deno.pid}`, { hosts: 2, etcd: "3.5" });
  const { lab } = site;
  const [production, rehearsal] = [configOf(site, "n1"), configOf(site, "n2")];
  await site.applied(production);
  await site.put("n1", "witness", "old");
  const older = await backUp(site, production);
  await site.put("n1", "witness", "new");
  const newest = await backUp(site, production);
  await site.exits(rehearsal, 0, `restore metadata --foreign --yes-lose-writes --snapshot ${older}`);
  await backUp(site, rehearsal);
  await lab.kill("n1");
  editConfig(production, (service, all) => {
    all.nodes = { n2: { host: site.address("n2") } };
    service.members = ["n2"];
  });
  const namesNewest = async (line: string, code: number): Promise<string> => {
    const text = oneLine(await site.prints(production, code, line));
    assert.ok(text.includes(newest), text);
    assert.doesNotMatch(text, /no acknowledged write/i);
    return text;
  };

  await test.step("while it runs, status names production's backup", () =>
    namesNewest("status --check", 3).then());
  await lab.must("n2", "systemctl disable --now etcd");
  await test.step("when it is stopped, so do the screen and both commands", async () => {
    assert.match(await namesNewest("status -v", 0), /Next .*restore metadata --foreign --gone/);
    await namesNewest("recover metadata --from n2 --dry-run", 0);
    await namesNewest("restore metadata --yes-lose-writes", 3);
  });
  await site.exits(
    production,
    0,
    `restore metadata --foreign --gone ${site.address("n1")} --yes-lose-writes`,
  );
  assert.equal(await site.get("n2", "witness"), "new");
});
