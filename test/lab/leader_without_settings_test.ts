/** A member that has lost its settings listens only on localhost, and can still be the leader. */
import assert from "node:assert/strict";
import { Site } from "./kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

furtherTest("a leader with etcd's default settings hands over before it is reconfigured", async () => {
  await using site = await Site.up("bare-leader", { hosts: 3 });
  const { lab } = site;
  const config = await site.formed(THREE);
  const id = await site.memberId("n2");
  const others = ["n1", "n3"].map((host) => `${site.address(host)}:2379`);
  await lab.must("n2", "systemctl stop etcd; sed -i /^ETCD_/d /etc/default/etcd; systemctl start etcd");
  await lab.awaits(
    "n2",
    `export ETCDCTL_API=3; etcdctl --endpoints=${others.join()} move-leader ${id}; etcdctl endpoint status | grep -q ', true, false'`,
  );
  assert.match(await site.prints(config, 0, "apply -v"), /hand-over:n2 … done/);
  await site.mustBeSteady(config, ...THREE);
});
