/** Defragmentation and the alarm NOSPACE on real hosts. `DEFRAG_MB` sets the size of the last database. */
import assert from "node:assert/strict";
import type { Event } from "../../src/model/runs/event.ts";
import { Site } from "./kit.ts";
import { fill, withSignals } from "./backup_defrag_kit.ts";
import { furtherTest, rotating } from "./scope.ts";

const members = ["n1", "n2", "n3"];
const quota = (mib: number) => ({ env: { ETCD_QUOTA_BACKEND_BYTES: String(mib * 1024 ** 2) } });

for (const etcd of rotating(["3.5", "3.7"])) {
  furtherTest(`etcd ${etcd} is defragmented, and leaves NOSPACE without an operator`, async (test) => {
    await using site = await Site.up("defrag", { hosts: 3, etcd, diskMiB: 4096 });
    const config = await site.formed(members, { options: quota(16), policy: { defrag: { compact: true } } });
    const alerts = withSignals(config);

    await test.step("history fills the quota: one alert at the start, and one at the end", async () => {
      assert.match(await fill(site, "same", 30), /database space exceeded/);
      const { out } = await site.quorate(config, "plan");
      assert.match(out, /compact on n\d[^]*(defrag-full on n\d[^]*){3}disarm on n\d/);
      await site.apply(config);
      await site.put("n2", "after", "accepted");
      await site.mustBeSteady(config);
      assert.deepEqual(alerts().map(({ kind }) => kind), ["refusal", "recovery"]);
    });

    await test.step("live data fills the quota: exit code 3 with the figures", async () => {
      // etcd raises the alarm as soon as one value does not fit, so the first alarms still leave room. Repeat
      // until the quota is really full.
      for (let round = 1, code = 0; code === 0 && round <= 5; round++) {
        assert.match(await fill(site, `live/${round}/$i`, 200, 100_000), /database space exceeded/);
        ({ code } = await site.quorate(config, "apply"));
      }
      assert.match((await site.apply(config, 3)).err, /live data fills the quota: .* uses 1\d MiB of 16 MiB/);
    });

    if (etcd !== "3.5") return;
    const megabytes = Number(Deno.env.get("DEFRAG_MB") ?? 20);
    const policy = { defrag: { compact: true, minSizeMiB: 10, unusedPercent: 30 } };
    const roomy = site.config(members, { options: quota(2048), policy });

    await test.step("a higher quota ends the alarm", async () => {
      await site.apply(roomy);
      await site.put("n2", "after", "raised");
    });

    await test.step(
      "a requested defragmentation under a writer loses no write, and the leader is last",
      async () => {
        assert.equal(await fill(site, "large/$i", megabytes), "");
        const leader = await site.leader(members);
        await using writer = await site.driver.writer(50);
        const { out } = await site.exits(roomy, 0, "defrag metadata -o json");
        await writer.judged(["n1"]);
        const events = out.trim().split("\n").map((line): Event => JSON.parse(line));
        const steps = events.flatMap((e) =>
          "step" in e && typeof e.step === "object" ? `${e.event} ${e.step.id}` : []
        );
        const defrags = steps.filter((s) => s.includes(" defrag:"));
        assert.deepEqual(
          defrags.map((s) => s.split(" ")[0]).join(),
          Array(3).fill("stepStarted,stepDone").join(),
        );
        assert.equal(defrags.at(-1), `stepDone defrag:${leader}`);
        const before = steps.slice(0, steps.indexOf(`stepStarted defrag:${leader}`));
        assert.ok(before.includes(`stepDone hand-over:${leader}`));
      },
    );

    await test.step("a routine defragmentation shrinks the files, and sends no alert", async () => {
      site.forget();
      const alerts = withSignals(roomy);
      await site.etcdctl("n1", "del --prefix large/");
      for (const pass of ["first", "second"]) {
        await site.put("n1", "pass", pass);
        const revision = /"revision":(\d+)/.exec((await site.etcdctl("n1", "get pass -w json")).out)?.[1];
        for (const host of members) await site.etcdctl(host, `compact --physical ${revision}`);
      }
      assert.equal((await site.apply(roomy)).err.match(/defrag on n\d … done/g)?.length, 3);
      for (const host of members) {
        assert.ok(Number(await site.lab.must(host, `stat -c %s ${site.data}/member/snap/db`)) < 36e6);
      }
      assert.deepEqual(alerts(), []);
    });
  });
}
