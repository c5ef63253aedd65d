/** etcd with its write-ahead log outside the data directory. */
import assert from "node:assert/strict";
import { THREE } from "./certs_kit.ts";
import { Site } from "./kit.ts";
import { furtherTest } from "./scope.ts";

furtherTest("a cluster with a separate log is formed, and recovered from one host", async () => {
  const site = await Site.up("wal", { hosts: 3, etcd: "3.5" });
  await using lab = site.lab;
  const config = site.config(THREE, {
    options: { walDir: "/srv/log/{node}" },
    policy: { deadAfter: "1s" },
  });
  await site.exits(config, 0, "apply");
  assert.equal((await site.etcdctl("n1", "put witness kept")).code, 0);
  assert.equal((await site.etcdctl("n3", "get witness")).code, 0);
  for (const host of ["n1", "n2"]) {
    await lab.must(host, "systemctl stop etcd && rm -r /srv/log/* /var/lib/etcd/default/*");
  }
  await site.exits(config, 0, "recover metadata --yes-lose-writes");
  for (const host of THREE) {
    await lab.must(host, `ls /srv/log/${host}/*.wal && test ! -e /var/lib/etcd/default/member/wal`);
    assert.match((await site.etcdctl(host, "get witness")).out, /kept/);
  }
  await lab.must("n3", "ls /srv/log/n3.quorate-*/*.wal");
});
