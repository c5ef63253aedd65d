/**
 * A follower with a full log disk leaves and rejoins every few seconds, and opens some sessions in between. No run may count it.
 *
 * Source: https://github.com/soabase/exhibitor/issues/131
 */
import assert from "node:assert/strict";
import { furtherTest } from "./scope.ts";
import { THREE } from "./zookeeper_field_kit.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const LOG = "/srv/txnlog";
const PID = "systemctl show -p MainPID --value zookeeper";
/**
 * The number of plans to run. About one check in four hits the moment in which the server answers only its
 * peers.
 */
const PLANS = 12;

furtherTest("no server is restarted while the log disk of a follower is full", async () => {
  await using site = await Ensemble.up("zk-full-log", 3, "static", "3.8", { dataLogDir: LOG });
  const { lab } = site;
  await lab.each(THREE, `mkdir -p ${LOG} && mount -t tmpfs -o size=16m,mode=755 log ${LOG}`);
  await site.formed(THREE);
  const full = await site.follower();
  const others = THREE.filter((host) => host !== full);
  const pids = (): Promise<readonly string[]> => Promise.all(others.map((host) => lab.must(host, PID)));
  const before = await pids();
  await lab.on(full, `mkdir -p ${LOG}/lost+found; cat /dev/zero >${LOG}/lost+found/filler`);
  await site.shell(others, ...Array<string>(5).fill(`create -s /load ${"0".repeat(20_000)}`));

  const config = site.config(THREE, { options: { settings: { "autopurge.purgeInterval": "1" } } });
  for (let i = 0; i < PLANS; i++) {
    const { out, err } = await site.quorate(config, "plan");
    assert.doesNotMatch(out + err, new RegExp(`^ +restarts +(${others.join("|")})$`, "m"));
  }
  assert.match(await site.prints(config, 3, "apply"), /is full/);
  assert.deepEqual(await pids(), before);
  assert.ok(await site.note(await site.leader(others), "after"), "writes go on");
});
