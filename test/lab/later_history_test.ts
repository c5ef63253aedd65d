/** S32 on real hosts: n1, n2 and the manager return to an older image, and only n3 has the later writes. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { eachService, KILL, onHosts, PATIENCE_MS, WIPE, write } from "./each_service.ts";
import { type Managed, THREE } from "./managed.ts";
import { furtherTest, releaseTest } from "./scope.ts";

const MAJORITY = ["n1", "n2"];

function takeImage(site: Managed, hosts: readonly string[]): Promise<void> {
  return onHosts(
    site,
    hosts,
    `systemctl kill -s STOP $unit; rm -rf /root/image; mkdir /root/image
    cp -a $data /root/image/data; cp -a /var/lib/quorate /root/image/marks; systemctl kill -s CONT $unit`,
  );
}

function putImageBack(site: Managed, hosts: readonly string[]): Promise<void> {
  return onHosts(
    site,
    hosts,
    `${WIPE}; cp -a /root/image/data/. $data; rm -r /var/lib/quorate; cp -a /root/image/marks /var/lib/quorate
    systemctl reset-failed $unit || :`,
  );
}

async function rollBackMajority(site: Managed, config: string): Promise<void> {
  await onHosts(site, THREE, KILL);
  await putImageBack(site, MAJORITY);
  await onHosts(site, MAJORITY, "systemctl start --no-block $unit");
  await site.leader(MAJORITY);
  site.forget();
  await until("the rollback is reported", async () => {
    const { out, err } = await site.quorate(config, "status");
    assert.doesNotMatch(out + err, /^Problem +n3 /m, "n3 is only reported as down");
    return /^Problem +The cluster's data was rolled back: the (disk|latch) on n3 /m.test(out + err);
  }, PATIENCE_MS);
}

/**
 * Asserts that Quorate leaves n3 alone. It runs twice, because the second run knows about the rollback only
 * from its record.
 */
async function mustLeaveAlone(site: Managed, config: string): Promise<void> {
  const state = () =>
    site.lab.must("n3", `systemctl is-active ${site.unitOn("n3")}; ls -d ${site.dataOn("n3")}*`);
  const before = await state();
  for (const _run of [1, 2]) assert.match(await site.prints(config, 3, "apply"), /rolled back/);
  assert.equal(await state(), before);
}

for (const { name, up, options } of eachService) {
  const register = name === "etcd" ? releaseTest : furtherTest;
  register(`${name}: apply keeps the only disk with the writes that a rollback has lost`, async (test) => {
    await using site = await up(`later${Deno.pid}`);
    const config = site.config(THREE, { options, policy: { deadAfter: "1s" } });
    const step = async (title: string, play: () => Promise<void>) => assert.ok(await test.step(title, play));
    await site.applied(config, PATIENCE_MS);

    await step("a member with later writes stays stopped, and is rebuilt after the acceptance", async () => {
      await takeImage(site, THREE);
      // Ceph commits several versions at each start.
      for (let count = 0; count < (name === "Ceph" ? 30 : 1); count++) {
        await write(site, `lost${count}`, "n3");
      }
      // Kafka's log does not show its commits, but it shows a later election. One election follows the rollback too.
      for (const _election of name === "Kafka" ? [1, 2, 3, 4, 5] : []) {
        const leader = await site.leader(THREE);
        await onHosts(site, [leader], "systemctl restart $unit");
        await write(site, "elected", leader);
      }
      await site.quorate(config, "status");
      await rollBackMajority(site, config);
      await mustLeaveAlone(site, config);

      await site.exits(config, 0, `accept-rollback ${site.service}`);
      site.forget();
      await site.applied(config, PATIENCE_MS);
      await site.mustBe(...THREE);
      assert.ok(!(await site.noted("n3")).has("lost0"));
      await onHosts(site, ["n3"], "ls -d $data.quorate-*");
    });

    await step("a machine that is rolled back alone is repaired", async () => {
      await putImageBack(site, ["n3"]);
      site.forget();
      await site.applied(config, PATIENCE_MS);
      await site.mustBe(...THREE);
    });

    await step(
      "a later rollback is found too, and recover keeps the writes of a rebuilt member",
      async () => {
        await takeImage(site, MAJORITY);
        await onHosts(site, ["n3"], WIPE);
        for (let count = 0; count < (name === "Ceph" ? 30 : 1); count++) await write(site, `late${count}`);
        await site.applied(config, PATIENCE_MS);
        await rollBackMajority(site, config);
        await mustLeaveAlone(site, config);

        assert.match(await site.prints(config, 3, "status --check"), /recover \S+ --from n3/);
        await onHosts(site, MAJORITY, "systemctl disable -q --now $unit");
        await site.exits(config, 0, `recover ${site.service} --from n3 --yes-lose-writes`);
        await site.applied(config, PATIENCE_MS);
        assert.ok((await site.noted("n1")).has("late0"));
      },
    );
  });
}
