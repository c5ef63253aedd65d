/** A new member whose first request is hidden in the leader's snapshot is restarted, and does not wait for etcd's timeout. */
import assert from "node:assert/strict";
import { Crash } from "./crash.ts";
import { DATA, Site } from "./kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest, rotating } from "./scope.ts";

/**
 * The number of joins to try. The restart depends on a race inside etcd, which about every third join loses.
 */
const JOINS = 30;
const BY_FLAG = `sed -i /^ETCD_NAME=/d /etc/default/etcd; mkdir -p /etc/systemd/system/etcd.service.d
printf '[Service]\\nUnsetEnvironment=ETCD_NAME\\nExecStart=\\nExecStart=/usr/bin/etcd --name=n3\\n' >/etc/systemd/system/etcd.service.d/name.conf
systemctl daemon-reload`;
const WIPE = `systemctl kill -s KILL etcd; systemctl stop etcd; rm -rf ${DATA}/*`;

/** Forms a cluster whose leader has to send a snapshot to each new member, and returns its config. */
async function withShortenedLog(site: Site): Promise<string> {
  const config = await site.formed(THREE, { options: { env: { ETCD_SNAPSHOT_COUNT: "100" } } });
  // The leader keeps 5,000 entries for slow followers.
  await site.lab.must(
    "n1",
    `curl -sSfZ -d '{"key":"YQ==","value":"YQ=="}' '${site.url("n1")}/v3/kv/put?[1-5300]' >/dev/null`,
    { timeoutMs: 180_000 },
  );
  return config;
}

for (const etcd of rotating(["3.7", "3.6", "3.5", "3.4"])) {
  furtherTest(`a learner of etcd ${etcd} does not wait for the publish timeout`, async () => {
    await using site = await Site.up("learner-start", { hosts: 3, etcd });
    const config = await withShortenedLog(site);
    const client = await site.client();

    /** Repairs n3, and returns whether its start step has started etcd twice. */
    const isRestarted = async (): Promise<boolean> => {
      await site.lead("n1", THREE);
      const since = await site.lab.must("n3", `${WIPE}; date +@%s.%6N`);
      site.forget();
      const { out } = await site.exits(config, 0, "apply -o json");
      const events = out.trim().split("\n").map((line) => JSON.parse(line));
      const done = events.find(({ event, step }) => event === "stepDone" && step.id === "start-existing:n3");
      const log = await site.lab.must("n3", `journalctl -u etcd -o cat --since ${since.trim()}`);
      const starts = log.split(/^Starting etcd/m).length - 1;
      const ready = log.split(/^Started etcd/m).length - 1;
      console.log(`${starts} starts, ${ready} ready, in ${Math.round(done.ms)} ms`);
      return starts > ready && !log.includes("failed to publish");
    };
    // With a flag in the unit, the first start goes through the join wrapper.
    for (const prepare of [":", BY_FLAG]) {
      await site.lab.must("n3", prepare);
      let joins = 0;
      while (!await isRestarted()) assert.ok(++joins < JOINS, "no learner was restarted");
      await site.mustBe(...THREE);
    }
    await client.judged(["n3"]);
  });

  // crash_cases.ts does not cover this, because it kills within 0.3 s of a step's start, and its members join
  // from the log.
  furtherTest(
    `a run that is killed while a learner of etcd ${etcd} loads a snapshot is finished`,
    async () => {
      await using site = await Site.up("learner-kill", { hosts: 3, etcd });
      const config = await withShortenedLog(site);
      const crash = new Crash(site, 1);
      const client = await site.client();
      for (let delayMs = 200; delayMs <= 2_000; delayMs += 200) {
        await site.lead("n1", THREE);
        await site.lab.must("n3", WIPE);
        site.forget();
        await using running = site.start(config, "apply", "-o", "json");
        await running.says(/"event":"stepStarted".*"id":"start-existing:n3"/, 120_000);
        await new Promise((resolve) => setTimeout(resolve, delayMs));
        running.kill("SIGKILL");
        await running.exited;
        await crash.converge(config);
        await crash.landed({ config, hosts: THREE }, false);
      }
      await client.judged(["n3"]);
    },
  );
}
