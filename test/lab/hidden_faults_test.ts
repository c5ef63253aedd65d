/** Faults that a running etcd member hides: it could not start again, it cannot write, or it is frozen. */
import assert from "node:assert/strict";
import { provide } from "../hosts/setup.ts";
import { THREE } from "./etcd_field_kit.ts";
import { DATA, Site } from "./kit.ts";
import { LOOP_DISKS } from "./loop_disks.ts";
import { furtherStep, furtherTest } from "./scope.ts";

const PID = "systemctl show -p MainPID --value etcd";

Deno.test("a member is not stopped if it could not start again, and is restarted if it is frozen", async (test) => {
  await using site = await Site.up("hidden", { hosts: 3 });
  const { lab } = site;
  const policy = { restartAfter: "1s", repairTries: 1 };
  const config = await site.formed(THREE, { policy });
  const leader = await site.leader(THREE);
  const host = THREE.find((name) => name !== leader) ?? "";
  const refused = (cause: RegExp, edit: string, undo: string) => async () => {
    const pid = await lab.must(host, `cp /etc/default/etcd /root/env; ${edit}; ${PID}`);
    const { code, err } = await site.quorate(config, "maintain", host);
    assert.equal(await lab.must(host, `${undo}; ${PID}`), pid);
    assert.equal(code, 3, err);
    assert.match(err, cause);
  };
  const restore = "cp /root/env /etc/default/etcd";

  await test.step(
    "a member is not stopped if etcd would reject a setting",
    refused(/does not start.*heartbeat/is, "echo ETCD_SNAPSHOT_COUNT=heartbeat >>/etc/default/etcd", restore),
  );
  await test.step(
    "a member is not stopped if its log belongs to root",
    refused(/may not use.*\.wal/s, `chown root ${DATA}/member/wal/*.wal`, `chown -R etcd ${DATA}`),
  );
  await furtherStep(
    test,
    "a member is not stopped if its settings are gone",
    refused(/etcd on n\d/, ": >/etc/default/etcd", restore),
  );
  await furtherStep(
    test,
    "a member is not stopped if its binary is not executable",
    refused(/missing or not executable/, "chmod a-x /usr/bin/etcd", "chmod a+x /usr/bin/etcd"),
  );

  await furtherStep(test, "a wrong setting in the config reaches no member", async () => {
    const wrong = site.config(THREE, { policy, options: { env: { ETCD_SNAPSHOT_COUNT: "many" } } });
    await site.refuses(wrong, "S12", /does not start/);
    const slow = site.config(THREE, { policy, options: { env: { ETCD_HEARTBEAT_INTERVAL: "500" } } });
    await site.refuses(slow, "S12", /does not start.*heartbeat/is);
    site.config(THREE, { policy });
  });

  await test.step("a frozen member is diagnosed and restarted", async () => {
    const pid = await lab.must(host, `kill -STOP $(${PID}); ${PID}`);
    assert.match(await site.prints(config, 0, "status"), /a signal has stopped its process/);
    await site.apply(config);
    assert.notEqual(await lab.must(host, PID), pid);
    await site.mustBe(...THREE);
  });

  await furtherStep(test, "a start that has failed too often is tried again on request", async () => {
    await lab.must(
      host,
      "cp /etc/default/etcd /root/env; echo ETCD_SNAPSHOT_COUNT=x >>/etc/default/etcd; systemctl stop etcd",
    );
    await site.apply(config, 1);
    await lab.must(host, restore);
    assert.match((await site.apply(config, 3)).err, /quorate apply --retry/);
    await site.prints(config, 0, "apply --retry");
    await site.mustBe(...THREE);
  });
});

furtherTest("a follower of an idle cluster whose disk takes no writes is not counted", async () => {
  await provide({ e2fsprogs: "ext4 on disks of the hosts" });
  await using site = await Site.up("hidden", { hosts: 3 });
  const { lab } = site;
  await lab.must("n3", `${LOOP_DISKS}\nmount $(disk /disk ext4) /var/lib/etcd && chown etcd: /var/lib/etcd`);
  const config = site.config(THREE);
  try {
    await site.apply(config);
    if (await site.leader(THREE) === "n3") await site.prints(config, 0, "move-leader metadata");
    await lab.must("n3", "fsfreeze -f /var/lib/etcd");
    assert.match(await site.prints(config, 0, "status"), /2 of 3 voters healthy/);
    assert.match(await site.prints(config, 3, "maintain n1"), /S6/);
  } finally {
    await lab.on(
      "n3",
      "fsfreeze -u /var/lib/etcd; systemctl stop etcd; umount /var/lib/etcd; losetup -j /disk -n -O NAME | xargs -r losetup -d",
    );
  }
});

furtherTest("no member is restarted while the leader's peer certificate has expired", async () => {
  await using site = await Site.up("hidden", { hosts: 3, tls: true });
  const config = await site.formed(THREE);
  // Expire the leader's peer certificate. The leader keeps its open connections, but presents this file to
  // each new connection.
  await site.lab.must(
    await site.leader(THREE),
    "cd /etc/etcd/tls; openssl x509 -in peer.crt -signkey peer.key -days -1 -out old && cat old >peer.crt",
  );
  assert.match(await site.prints(config, 3, "restart metadata"), /runs with an expired certificate/);
  await site.mustBe(...THREE);
});
