/**
 * Tests a trap that `strict-reconfig-check` leaves open. One of three members is silently cut off, and a
 * fourth member is added. etcd 3.5 accepts the new voter, and that one command loses the quorum. `apply` must
 * avoid this, however long ago the cut was.
 */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { Site } from "./kit.ts";
import { furtherTest } from "./scope.ts";

/** What happens to the third member: `cut` from everybody, or only from the other hosts, so that SSH still reaches it. */
type Silence = "cut" | "isolate";

/**
 * Heals every cut, and kills the old connections, because TCP's backoff would delay them for as long again as
 * the cut has lasted.
 */
async function healed(site: Site, host: string): Promise<void> {
  await site.lab.heal();
  await site.lab.on(host, "ss -K -tn '( dport = :2380 or sport = :2380 )'");
}

async function addWhileThirdIsSilent(
  site: Site,
  test: Deno.TestContext,
  cases: readonly (readonly [seconds: number, silence: Silence])[],
): Promise<void> {
  const { lab } = site;
  const three = site.config(["n1", "n2", "n3"]);
  const four = site.config(["n1", "n2", "n3", "n4"]);
  await site.apply(three);
  await using writer = await site.driver.writer();
  for (const [seconds, silence] of cases) {
    const name = `n3 ${
      silence === "cut" ? "cut off" : "cut off from the other hosts"
    } ${seconds} s before an add`;
    await test.step(`${name}: the quorum is held all the time`, async () => {
      await site.converges(three, "n1", "n2", "n3");
      await writer.goesOn("before the cut");
      await lab[silence]("n3");
      // This delay is the test's parameter: how long etcd has had to notice the cut.
      await new Promise((r) => setTimeout(r, seconds * 1_000));
      const { code, out, err } = await site.quorate(four, "apply", "-v");
      assert.match(`${code}`, /^[135]$/, `n3 is out of order: ${err}${out}`);
      await writer.goesOn("after the apply");
      const odd = (await site.members("n1")).filter((m) => !m.learner && !m.started);
      assert.deepEqual(odd, [], "no voter that never started");
      console.log(`${name}: exit ${code}, ${(await site.members("n1")).length} members`);
      await healed(site, "n3");
      await site.converges(four, "n1", "n2", "n3", "n4");
    });
  }
  await writer.judged(["n1"]);
}

furtherTest("an add keeps the quorum while the third member is silent, on etcd 3.5", async (test) => {
  await using site = await Site.up("partition35", { hosts: 4, etcd: "3.5" });
  // etcd considers a member connected until five seconds have passed.
  await addWhileThirdIsSilent(site, test, [[5, "cut"], [8, "isolate"], [0, "cut"], [2, "cut"], [12, "cut"], [
    30,
    "cut",
  ]]);

  await test.step("the control: etcd itself accepts the add that costs the quorum", async () => {
    await site.applied(site.config(["n1", "n2", "n3"]));
    await site.lab.cut("n3");
    // etcd refuses every change for about five seconds after a member has connected, so retry as an operator
    // would.
    await until("etcd accepts the add", async () => {
      const added = await site.etcdctl("n1", "member add n4 --peer-urls=http://n4:2380");
      assert.ok(added.code === 0 || added.err.includes("unhealthy cluster"), added.err);
      return added.code === 0;
    }, 20_000);
    assert.notEqual((await site.etcdctl("n1", "put control lost")).code, 0, "no write passes any more");
  });
});

furtherTest(
  "an add keeps the quorum while the third member is silent, on Debian's etcd 3.4",
  async (test) => {
    await using site = await Site.up("partition34", { hosts: 4, etcd: "3.4" });
    await addWhileThirdIsSilent(site, test, [[0, "cut"], [5, "cut"]]);
  },
);
