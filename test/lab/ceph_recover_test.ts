/**
 * Two of three Ceph monitors are lost while a client writes. All three had accepted each acknowledged write.
 * So the survivor has every such write, although it may not know yet that the write was committed.
 */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { Monitors } from "./ceph_kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

const ROUNDS = 3;

furtherTest("Ceph monitors are recovered from one disk, with every acknowledged write", async (test) => {
  await using site = await Monitors.up("ceph-again", 3);
  const { lab } = site;
  const config = await site.formed(THREE, { policy: { deadAfter: "0s", stabilize: "0s" } });
  assert.ok(await site.note("n1", "early"));
  const recover = async (gone: readonly string[], ...more: readonly string[]) => {
    let said = { code: 0, err: "" };
    // For some seconds, the surviving monitor still answers as a part of the quorum.
    await until("the loss is noticed", async () => {
      const args = [...gone.flatMap((host) => ["--gone", host]), ...more];
      said = await site.quorate(config, "recover", "storage", "--yes-lose-writes", ...args);
      return !/S19 +(the quorum is held|the service runs on)/.test(said.err);
    }, 60_000);
    return said;
  };
  for (let round = 1; round <= ROUNDS; round++) {
    await test.step(`two hosts are lost, ${round}`, async () => {
      const leader = await site.leader(THREE);
      const [survivor = "", other = ""] = THREE.filter((host) => host !== leader);
      {
        await using writes = await site.driver.writer(0);
        await until("writes are on their way all the while", () => writes.count > 100, 60_000);
        await Promise.all([leader, other].map((host) => lab.kill(host)));
        const { code, err } = await recover([leader, other]);
        assert.equal(code, 5, err);
        console.log(/begins with +(.*?);/.exec(err)?.[1]);
        await writes.judged([survivor]);
      }
      await Promise.all([leader, other].map((host) => lab.boot(host)));
      await site.applied(config, 300_000);
      await site.mustBe(...THREE);
    });
  }
  await test.step(
    "the recovered monitor loses its only disk: a person may go back to what another host has",
    async () => {
      await Promise.all(["n2", "n3"].map((host) => lab.kill(host)));
      const { code, err } = await recover(["n2", "n3"]);
      assert.equal(code, 5, err);
      assert.ok(await site.note("n1", "between"));
      await lab.must("n1", `systemctl stop ${site.unitOn("n1")}`);
      await lab.wipe("n1", site.dataOn("n1"));
      const none = await recover(["n2", "n3"]);
      assert.equal(none.code, 3, none.err);
      assert.match(none.err, /no disk holds usable data of the service/);
      await lab.boot("n2");
      await until("n2 is seen to have older data", async () => {
        const { code, err } = await recover(["n3"]);
        assert.equal(code, 3, err);
        return /n2 holds data of cluster \w+, which was replaced[^]* --from n2/.test(err);
      }, 60_000);
      const older = await recover(["n3"], "--from", "n2");
      assert.match(older.err, /ALL WRITES since cluster \w+ was replaced/);
      await site.mustBe("n1", "n2");
      await lab.boot("n3");
      await site.applied(config, 300_000);
      await site.mustBe(...THREE);
      const noted = await site.noted("n1");
      assert.deepEqual([noted.has("early"), noted.has("between")], [true, false]);
    },
  );
});

furtherTest("an interrupted recovery of Ceph monitors names `apply`, which finishes it", async () => {
  await using site = await Monitors.up("ceph-halted", 3);
  const config = await site.formed(THREE, { policy: { deadAfter: "0s", stabilize: "0s" } });
  assert.ok(await site.note("n1", "early"));
  for (const host of THREE) await site.lab.must(host, `systemctl stop ${site.unitOn(host)}`);
  for (const host of ["n2", "n3"]) await site.lab.wipe(host, site.dataOn(host));

  const running = site.start(config, "recover", "storage", "--yes-lose-writes", "-o", "json");
  await running.says(/"event":"stepStarted","step":{"id":"succeed/, 300_000);
  running.kill("SIGTERM");
  assert.match((await running.exited).stdout, /"event":"runEnded".*`quorate apply storage`/);
  await site.converges(config, ...THREE);
  assert.ok((await site.noted("n1")).has("early"));
});
