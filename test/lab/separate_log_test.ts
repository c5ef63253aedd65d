/** etcd with its write-ahead log outside its usual directory. */
import assert from "node:assert/strict";
import { begin, TheirEtcd } from "./adopt_etcd.ts";
import { THREE } from "./certs_kit.ts";
import { Site } from "./kit.ts";
import { advisedIn, commandsOf } from "./procedures.ts";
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

furtherTest("a log that overlaps the data directory is moved as the adoption advises", async () => {
  await using site = await TheirEtcd.up(
    "walmove",
    "3.5",
    (lab, host) => `--endpoints=http://${lab.address(host)}:2379`,
    undefined,
    { hosts: 3 },
  );
  const log = "/var/lib/etcd/default/log";
  const url = (host: string, port: number): string => `http://${site.address(host)}:${port}`;
  for (const host of THREE) {
    await site.lab.must(host, "cat >/etc/default/etcd", {
      stdin: `ETCD_NAME=${host}
ETCD_LISTEN_PEER_URLS=${url(host, 2380)}
ETCD_INITIAL_ADVERTISE_PEER_URLS=${url(host, 2380)}
ETCD_LISTEN_CLIENT_URLS=${url(host, 2379)}
ETCD_ADVERTISE_CLIENT_URLS=${url(host, 2379)}
ETCD_INITIAL_CLUSTER=${THREE.map((peer) => `${peer}=${url(peer, 2380)}`).join()}
${host === "n1" ? `ETCD_WAL_DIR=${log}` : ""}
`,
    });
  }
  await begin(site, "etcd");

  const { out, err } = await site.quorate("init", "--from", "n1", "-v", "-");
  const [from = "", to = ""] = advisedIn(err + out, "move-data", /from (\S+) to ([^\s,]+)/);
  const [move, start] = commandsOf("move-data", { unit: "etcd", from, to, files: "*", copy: "/root/log" });
  await site.lab.must("n1", `set -e\n${move}\nsed -i /^ETCD_WAL_DIR=/d /etc/default/etcd\n${start}`);
  await site.mustBe(...THREE);
  await site.adopted();
});
