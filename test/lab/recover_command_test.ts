/**
 * Tests `quorate recover` after the hosts of a majority are gone. It starts a new cluster from the most
 * advanced disk, keeps every write on that disk, and says what may be lost. Only one cluster remains,
 * whenever the lost hosts come back.
 */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { shellOf } from "../docs.ts";
import type { Writer } from "../drivers/writer.ts";
import { DATA, Site } from "./kit.ts";
import { hasRefusal, mustHaveRefusal } from "./refusals.ts";
import { furtherStep, furtherTest, long } from "./scope.ts";

/** The commands that docs/recovery.md asks the operator to type. */
const page = shellOf(await Deno.readTextFile(new URL("../../docs/recovery.md", import.meta.url)));
const [SHOWN = [], DONE = [], ...others] =
  page.find((s) => s.heading === "Recover")?.text.trim().split("\n").map((line) =>
    line.replace(/^quorate recover /, "").split(" ")
  ) ?? [];
assert.deepEqual(others, [], "every line of the page is typed here");
const [, ...GONE] = DONE;

/** Starts a cluster whose manager notices dead hosts quickly. */
async function up(name: string, hosts: number, etcd: "3.4" | "3.5") {
  const site = await Site.up(name, { hosts, etcd });
  const members = site.lab.hosts.map((h) => h.name);
  const config = site.config(members, { policy: { deadAfter: "0s", stabilize: "0s" } });
  const text = await Deno.readTextFile(config);
  await Deno.writeTextFile(config, text.replace("connectTimeout: 3s", "connectTimeout: 2s"));
  await site.apply(config);
  return { site, config };
}

/** Starts a recovery and kills it when this step has just been done. */
async function killedAfter(site: Site, config: string, step: string, gone: readonly string[]): Promise<void> {
  await using running = site.start(config, "recover", "metadata", "--yes-lose-writes", ...gone, "-o", "json");
  await running.says(new RegExp(`"event":"stepDone","step":{"id":"${step}"`), 180_000);
  running.kill("SIGKILL");
}

/** Runs `recover`. It exits with 5, because the lost hosts keep the following apply loop from finishing. */
async function recovered(site: Site, config: string, ...args: readonly string[]): Promise<string> {
  const ran = await site.exits(config, 5, "recover metadata --yes-lose-writes", ...args);
  return ran.err;
}

/**
 * Stops the writer. Returns the numbers of its missing writes, and how many writes are present before the
 * first missing one.
 */
async function missing(site: Site, writer: Writer, host: string) {
  await writer[Symbol.asyncDispose]();
  const kept = await site.driver.keys(host) ?? assert.fail(`cannot read the keys on ${host}`);
  const writes = writer.writes();
  const lost = writes.flatMap(({ key }, at) => kept.has(key) ? [] : [at + 1]);
  return { lost, first: (lost[0] ?? writes.length + 1) - 1 };
}

Deno.test("recover survives the loss of two of three hosts, which then rejoin one by one (etcd 3.4)", async (test) => {
  const { site, config } = await up("rc34", 3, "3.4");
  await using _site = site;
  const { lab } = site;
  await using writer = await site.driver.writer();
  await writer.goesOn("at first");

  await test.step(
    "recover changes nothing until exactly the lost hosts are declared gone",
    async () => {
      await lab.kill("n2");
      await lab.kill("n3");
      const open = await site.exits(config, 3, "recover metadata --yes-lose-writes --gone n2 -o json");
      mustHaveRefusal(open, "S19", { kind: "unreachable", node: "n3" });
      const wrong = await site.exits(
        config,
        3,
        "recover metadata --yes-lose-writes --gone n1 -o json",
        ...GONE,
      );
      mustHaveRefusal(wrong, "S19", { kind: "notGone", node: "n1" });
      assert.equal(await lab.must("n1", "systemctl is-active etcd || true"), "active");
    },
  );

  await furtherStep(
    test,
    "a host that returns before the commit brings back the old cluster without loss",
    async () => {
      await killedAfter(site, config, "ready:n1", GONE);
      await lab.boot("n2");
      let said = "";
      // Retry, because the refusal has another reason until n2 answers all queries.
      await until("n2 is seen to have its data", async () => {
        const refused = await site.exits(config, 3, "recover metadata --yes-lose-writes --gone n3 -o json");
        said = refused.out;
        return hasRefusal(refused, "S19", { kind: "enoughData", nodes: ["n1", "n2"], voters: 3 });
      }, 30_000).catch((error: Error) => {
        throw new Error(`${error.message}; the last one said ${said}`);
      });
      await until("the old cluster is back", async () => {
        await site.quorate(config, "apply");
        return (await site.etcdctl("n1", "get witness")).code === 0;
      }, 90_000);
      await lab.boot("n3");
      await site.converges(config, "n1", "n2", "n3");
      await writer.goesOn("with all of it back");
      assert.equal(
        (await lab.must("n1", `ls -d ${DATA}.quorate-* || true`)).includes("-next"),
        true,
        "unused",
      );
    },
  );

  if (!long) {
    await Promise.all([lab.boot("n2"), lab.boot("n3")]);
    await site.converges(config, "n1", "n2", "n3");
    await writer.goesOn("with all hosts back");
  }

  let received = 0;
  let acknowledged = 0;
  await test.step("recover starts from the last disk, and reports the writes that may be lost", async () => {
    received = writer.count;
    await until("n1 has them", async () => (await site.etcdctl("n1", "get any")).code === 0);
    // Power n1 off instead of cutting it off, because the packets that the leader's host still holds would
    // reach it later.
    await lab.kill("n1");
    await writer.goesOn("without n1");
    await lab.kill("n2");
    await lab.kill("n3");
    acknowledged = writer.count;
    await lab.boot("n1");
    const shown = await site.exits(config, 0, "recover", ...SHOWN, "-v");
    assert.match(
      shown.err,
      /begins with .*\bn1\b.*term \d+, index \d+/,
    );
    assert.match(
      shown.err,
      /may be lost .*\bn1\b.* n2, n3\b/,
    );
    assert.match(
      shown.out,
      /quorate_fence [\s\S]*etcd_ready_disk [\s\S]*quorate_succeed [\s\S]*quorate_start_own /,
    );
    await killedAfter(site, config, "succeed:n1", GONE);
  });

  await test.step("a host that returns after the commit is fenced, and rejoins", async () => {
    await lab.boot("n2");
    const { err } = await site.apply(config, 5);
    assert.match(err, /restart n1[\s\S]*retire n2[\s\S]*add n2/);
    await site.mustBe("n1", "n2");
    await writer.goesOn("in the new cluster");
  });

  await test.step("the last host returns to a healthy cluster, is retired, and rejoins", async () => {
    await lab.boot("n3");
    const { err } = await site.apply(config);
    assert.match(err, /retire n3/);
    await site.mustBeSteady(config, "n1", "n2", "n3");
    const aside = await lab.must("n3", `ls -d ${DATA}.quorate-*`);
    assert.notEqual(aside, "", "its data is set aside");
  });

  const { lost, first } = await missing(site, writer, "n1");
  assert.ok(first >= received, `${received} writes were acknowledged with n1, ${first} are there`);
  assert.ok(lost.every((n) => n > first && n <= acknowledged), `lost: ${lost}; ${first} of ${acknowledged}`);
  assert.deepEqual(lost.length, acknowledged - first, "all that n1 never received, and nothing else");
  assert.ok(lost.length > 0, "something was lost, or this shows nothing");
});

// `deno task loss --hosts 5` tests the same, and also kills `recover` between its steps.
furtherTest(
  "recover survives the loss of three of five hosts, which then rejoin together (etcd 3.5)",
  async (test) => {
    const { site, config } = await up("rc35", 5, "3.5");
    await using _site = site;
    const { lab } = site;
    await using writer = await site.driver.writer(5);
    await writer.goesOn("at first");
    const lostHosts = ["n3", "n4", "n5"];
    const two = site.config(["n1", "n2"], { nodes: ["n1", "n2"] });
    let acknowledged = 0;

    await test.step("recover takes the newer of two disks, with its whole log", async () => {
      await lab.kill("n1");
      await writer.goesOn("without n1");
      // The three others form a majority without n2. A linearizable read through n2 returns only once n2 has
      // their writes.
      await until("n2 has it, too", async () => (await site.etcdctl("n2", "get any")).code === 0);
      await Promise.all(lostHosts.map((host) => lab.kill(host)));
      await lab.kill("n2");
      acknowledged = writer.count;
      await lab.boot("n2");
      await lab.boot("n1");
      const said = await recovered(site, config, ...lostHosts.flatMap((host) => ["--gone", host]));
      assert.match(said, /begins with {2}the disk of n2, .*; the other logs: n1 ends at term/);
      assert.match(said, /fenced {7}n1/);
      assert.match(
        said,
        /S20 {4}the lock on n\d could not be taken/,
        "two of five nodes are no majority to grow with",
      );
      assert.match(said, /and n3, n4, n5 are not\. To replace hosts that are gone for good/);
      await site.reaches(two, "n1", "n2");
      await writer.goesOn("in the new cluster");
    });

    await test.step(
      "a returning majority of the old cluster is fenced, and rejoins",
      async () => {
        await Promise.all(lostHosts.map((host) => lab.boot(host)));
        await site.serving("n3");
        await site.applied(config);
        await site.mustBeSteady(config, "n1", "n2", "n3", "n4", "n5");
      },
    );

    const { lost, first } = await missing(site, writer, "n1");
    // Every write that n2 had received must be there. Only the last writes, which the three others
    // acknowledged without n2, may be missing.
    assert.ok(
      lost.every((n) => n > first && n <= acknowledged),
      `lost: ${lost}; ${first} of ${acknowledged}`,
    );
    assert.ok(lost.length <= 3, `lost: ${lost}`);
  },
);
