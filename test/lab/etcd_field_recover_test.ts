/** Recovery from the newest intact disk restores a complete cluster. */
import assert from "node:assert/strict";
import { counts, damage, startWithConfigFile, THREE, write, ZEROED } from "./etcd_field_kit.ts";
import { DATA, Site } from "./kit.ts";
import { furtherTest } from "./scope.ts";

const policy = { deadAfter: "0s" };
const RECOVER = "recover metadata --yes-lose-writes";

furtherTest("recover starts from the only intact database, and the damaged members join", async () => {
  await using site = await Site.up("etcd-recover", { hosts: 3, etcd: "3.5" });
  const config = await site.formed(THREE, { policy });
  await write(site, "n1", "kept", 5);
  await damage(site, "n2", ZEROED);
  await damage(site, "n3", "dd if=/dev/zero of=$(echo wal/*.wal) bs=4096 count=1 conv=notrunc status=none");
  assert.match(await site.prints(config, 4, "apply -v"), /damaged[^]*quorate recover metadata/);
  await site.prints(config, 0, RECOVER);
  await site.mustBe(...THREE);
  assert.deepEqual(await counts(site, THREE, "kept"), [5, 5, 5]);
  await site.mustBeSteady(config);
});

/** Replaces the last number of each host's address, 11 to 13, with 21 to 23. */
const MOVE = String.raw`s/(\.[0-9]+\.)1([123])\b/\12\2/g`;

/** Gives all hosts new addresses, also in the config and in known_hosts. */
async function moveAll({ lab }: Site, config: string, stop: boolean): Promise<void> {
  const moved = (text: string): string => text.replaceAll(/(\.\d+\.)1([123])\b/g, "$12$2");
  await Promise.all(lab.hosts.map(({ name, address }) =>
    lab.must(
      name,
      `${stop ? "systemctl stop etcd" : ":"}; ip addr del ${address}/24 dev eth0 && ip addr add ${
        moved(address)
      }/24 dev eth0`,
    )
  ));
  for (const file of [config, `${lab.dir}/known_hosts`]) {
    await Deno.writeTextFile(file, moved(await Deno.readTextFile(file)));
  }
}

async function mustBeWholeAtNewAddresses(site: Site, config: string): Promise<void> {
  for (const host of THREE) {
    assert.equal(await site.lab.must(host, "etcdctl get --print-value-only witness"), "kept", host);
  }
  const list = await site.lab.must("n1", "etcdctl member list");
  assert.equal(list.match(/started, n\d, \S+\.2\d:2380, \S+\.2\d:2379, false/g)?.length, 3, list);
  await site.mustBeSteady(config);
}

for (const stop of [true, false]) {
  furtherTest(`all hosts get new addresses while etcd ${stop ? "is stopped" : "runs"}`, async () => {
    await using site = await Site.up("etcd-recover", { hosts: 3, etcd: stop ? "3.5" : "3.7" });
    const config = await site.formed(THREE, { policy, options: { configureMembers: stop } });
    await site.put("n1", "witness", "kept");
    await moveAll(site, config, stop);
    assert.match(
      await site.prints(config, 4, "apply -v"),
      /which its host no longer has[^]*quorate recover metadata/,
    );
    await site.prints(config, 0, RECOVER);
    await mustBeWholeAtNewAddresses(site, config);
  });
}

furtherTest(
  "all hosts get new addresses, and the refusal names the edits of their config files",
  async () => {
    await using site = await Site.up("etcd-recover", { hosts: 3, etcd: "3.5" });
    await startWithConfigFile(site);
    const config = await site.formed(THREE, { policy });
    await site.put("n1", "witness", "kept");
    await moveAll(site, config, true);
    await site.prints(config, 4, "apply");
    const refusal = await site.prints(config, 3, RECOVER);
    for (const host of THREE) {
      assert.match(
        refusal,
        new RegExp(`on ${host}, in /etc/etcd/etcd.yaml: set listen-peer-urls to \\S+\\.2${host[1]}:2380`),
      );
      await site.lab.must(host, `sed -i -E '/^(listen|advertise)/${MOVE}' /etc/etcd/etcd.yaml`);
    }
    await site.prints(config, 0, RECOVER);
    await mustBeWholeAtNewAddresses(site, config);
  },
);

furtherTest("recover uses the member list that an operator has changed since the last run", async (test) => {
  await using site = await Site.up("etcd-recover", { hosts: 4, etcd: "3.5" });
  const { lab } = site;
  const config = await site.formed(THREE, { policy });
  await write(site, "n1", "kept", 5);
  // etcd refuses changes of members for five seconds after a member has started.
  const byHand = (command: string): Promise<string> =>
    lab.must("n1", `for _ in $(seq 60); do etcdctl ${command} && exit; sleep 0.5; done; exit 1`);

  await test.step("a fourth voter was added, and two of the four disks are lost", async () => {
    const [peer, client] = [site.url("n4").replace(":2379", ":2380"), site.url("n4")];
    const settings = (await byHand(`member add n4 --peer-urls=${peer}`)).split("\n").filter((l) =>
      l.startsWith("ETCD_")
    );
    await lab.must("n4", "cat >/etc/default/etcd && systemctl enable -q --now etcd", {
      stdin: [
        ...settings,
        `ETCD_LISTEN_PEER_URLS=${peer}`,
        `ETCD_LISTEN_CLIENT_URLS=${client}`,
        `ETCD_ADVERTISE_CLIENT_URLS=${client}\n`,
      ]
        .join("\n"),
    });
    await site.mustBe(...THREE, "n4");
    for (const host of [...THREE, "n4"]) await lab.must(host, "systemctl stop etcd");
    for (const host of ["n3", "n4"]) await lab.must(host, `rm -r ${DATA}/member`);
    await site.prints(config, 0, RECOVER);
    await site.mustBe(...THREE);
    assert.deepEqual(await counts(site, THREE, "kept"), [5, 5, 5]);
  });

  await test.step("a voter was removed, and one of the other two disks is lost", async () => {
    await byHand(`member remove ${(await site.members("n1")).find((m) => m.name === "n3")?.id}`);
    await write(site, "n1", "later", 5);
    for (const host of THREE) await lab.must(host, "systemctl stop etcd");
    await lab.must("n2", `rm -r ${DATA}/member`);
    await site.prints(config, 0, RECOVER);
    await site.mustBe(...THREE);
    assert.deepEqual(await counts(site, THREE, "later"), [5, 5, 5]);
  });
});

furtherTest("recover works in a data directory with a space, an apostrophe and a percent sign", async () => {
  await using site = await Site.up("etcd-recover", { hosts: 3, etcd: "3.5" });
  const dataDir = "/var/lib/etcd/it's 5%n:x";
  const config = await site.formed(THREE, { policy, options: { dataDir } });
  await write(site, "n1", "kept", 5);
  for (const host of THREE) await site.lab.must(host, "systemctl stop etcd");
  for (const host of ["n2", "n3"]) await site.lab.must(host, `rm -r "${dataDir}/member"`);
  await site.prints(config, 0, RECOVER);
  await site.mustBe(...THREE);
  assert.deepEqual(await counts(site, THREE, "kept"), [5, 5, 5]);
});
