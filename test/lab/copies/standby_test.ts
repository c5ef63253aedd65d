/** One config file follows a service across three sites, each with one host. The operator does what the screens say. */
import assert from "node:assert/strict";
import { until } from "../../hosts/mod.ts";
import type { Message } from "../../../src/alerts/message.ts";
import { Site } from "../kit.ts";
import { configOf, isRetired } from "../machines/kit.ts";
import { editConfig } from "../managed.ts";
import { releaseTest } from "../scope.ts";

releaseTest("after a failover, clients get neither a rehearsal nor the old site", async (context) => {
  await using site = await Site.up(`standby${Deno.pid}`, { hosts: 3, etcd: "3.5" });
  const { lab } = site;
  const [published, alerts] = [`${lab.dir}/endpoints`, `${lab.dir}/alerts`];
  const configOn = (host: string): string =>
    editConfig(configOf(site, host, { policy: { alertAfter: "1s", deadAfter: "5s" } }), (service, all) => {
      service.publish = [{ format: "text", file: published }];
      all.alerts = { command: ["/bin/sh", "-c", `{ cat; echo; } >>${alerts}`] };
    });
  const production = configOn("n1");
  const moveTo = (host: string): string =>
    editConfig(production, (service, all) => {
      all.nodes = { [host]: { host: site.address(host) } };
      service.members = [host];
    });
  const isPublished = (host: string): boolean =>
    Deno.readTextFileSync(published).includes(site.address(host));
  const sent = (): readonly Message[] =>
    Deno.readTextFileSync(alerts).split("\n").filter((line) => line !== "").map((line) => JSON.parse(line));
  const status = async (): Promise<string> =>
    (await site.prints(production, 3, "status --check")).replaceAll(/\s+/g, " ");

  await site.applied(production);
  await site.put("n1", "witness", "old");
  await site.exits(production, 0, "backup metadata");

  await context.step("a standby that still runs a rehearsal leads to production's later backup", async () => {
    await site.exits(configOn("n2"), 0, "restore metadata --foreign --yes-lose-writes");
    await site.put("n1", "witness", "new");
    await site.exits(production, 0, "backup metadata");
    await lab.kill("n1");
    moveTo("n2");
    await site.exits(production, 3, "endpoints metadata");
    const screen = await status();
    assert.match(screen, /snapshot that is .* old\. The original does not answer .* It has a later backup/);
    const [, command] = /`quorate (restore [^`]+)`.*confirmedCopy/.exec(screen) ?? assert.fail(screen);

    editConfig(production, (service) => service.policy.paused = true);
    await lab.must("n2", "systemctl stop etcd");
    assert.match(await site.prints(production, 0, `${command} --yes-lose-writes`), /remove\s+`policy.paused/);
    editConfig(production, (service) => delete service.policy.paused);
    await site.applied(production);
    assert.equal(await site.get("n2", "witness"), "new");
    assert.ok(isPublished("n2"));
  });

  await context.step("the replaced site is not published when the config is reverted", async () => {
    await lab.boot("n1");
    await site.serving("n1");
    moveTo("n1");
    assert.match(await site.prints(production, 3, "apply"), /Nothing was changed/);
    assert.equal((await site.exits(production, 3, "endpoints metadata")).out, "");
    await site.exits(production, 3, "backup metadata");
    assert.ok(isPublished("n2") && !isPublished("n1"));
    await site.applied(moveTo("n2"));
  });

  await context.step(
    "a failover that was made as a copy ends the outage, and reports its original",
    async () => {
      await site.exits(production, 0, "backup metadata");
      await lab.kill("n2");
      await site.quorate(moveTo("n3"), "apply");
      const outage = sent().at(-1) ?? assert.fail();
      assert.ok(outage.kind !== "recovery" && outage.clusterKey === undefined, outage.text);
      await site.exits(production, 0, "restore metadata --foreign --yes-lose-writes");
      const [, name] = /confirmedCopy: (\w+)/.exec(await status()) ?? assert.fail();
      assert.equal(sent().at(-1)?.clusterKey, name);

      const hasEnded = (): boolean =>
        sent().some(({ kind, fingerprint, since }) =>
          kind === "recovery" && fingerprint === outage.fingerprint && since === outage.since
        );
      await site.applied(production);
      assert.ok(!hasEnded(), "an unconfirmed copy ends no incident");
      await site.applied(editConfig(production, (service) => service.confirmedCopy = name));
      assert.ok(hasEnded() && isPublished("n3"));
      await site.exits(production, 0, "status --check");

      await lab.boot("n2");
      await site.serving("n2");
      assert.match(
        await status(),
        /original serves again on n2 .* Next First find out which side the clients use/,
      );
      await until("the alert about the original", async () => {
        await site.applied(production);
        return sent().some(({ details }) => details?.includes("serves again on n2"));
      }, 60_000);
      assert.ok(!await isRetired(site, "n2"), "nobody has given up n2");
    },
  );
});
