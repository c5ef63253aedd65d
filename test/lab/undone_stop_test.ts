/** A planned stop after which real etcd commits no write. */
import assert from "node:assert/strict";
import { THREE } from "./etcd_field_kit.ts";
import { Site } from "./kit.ts";
import { furtherTest } from "./scope.ts";

/**
 * A drop-in that makes the stop wait for the test, so that the fault begins after all rules have allowed the
 * stop.
 */
const SLOW_STOP = "[Service]\nExecStop=+/bin/sh -c 'touch /stopping; until [ -e /go ]; do sleep 0.1; done'\n";
const DEPENDENT =
  "[Unit]\nAfter=etcd.service\nRequires=etcd.service\n[Service]\nExecStart=/bin/sleep infinity\n";

furtherTest("maintain starts the member again if the others cannot commit without it", async () => {
  await using site = await Site.up("undone", { hosts: 3 });
  const { lab } = site;
  const config = await site.formed(THREE);
  const leader = await site.leader(THREE);
  const [node = "", other = ""] = THREE.filter((name) => name !== leader);
  const units = "/etc/systemd/system";
  await lab.must(node, `mkdir -p ${units}/etcd.service.d; cat >${units}/etcd.service.d/slow.conf`, {
    stdin: SLOW_STOP,
  });
  await lab.must(node, `cat >${units}/patroni.service`, { stdin: DEPENDENT });
  await lab.must(node, "systemctl daemon-reload && systemctl start patroni");

  const [{ code, out, err }] = await Promise.all([
    site.quorate(config, "maintain", node, "--", "touch /worked"),
    lab.awaits(node, "test -e /stopping", 120_000).then(async () => {
      await lab.cutPair(leader, other);
      await lab.must(node, "touch /go");
    }),
  ]);
  assert.equal(code, 1, err);
  assert.match(out + err, /a write commits[^]*undid "stop [^]*they returned \d+ s after/);
  await lab.must(node, "test ! -e /worked && test ! -e /var/lib/quorate/metadata/maintenance");
  await lab.awaits(node, "systemctl is-active patroni && etcdctl put after undo");

  await lab.heal();
  await site.apply(config);
  await site.mustBe(...THREE);
  await site.prints(config, 0, `maintain ${node}`);
  assert.notEqual((await lab.on(node, "systemctl is-active etcd")).code, 0);
});
