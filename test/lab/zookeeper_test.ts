/** ZooKeeper beside etcd on the same real hosts. test/conformance has the cases of ZooKeeper alone. */
import assert from "node:assert/strict";
import { policy } from "./managed.ts";
import { Ensemble } from "./zookeeper_kit.ts";

Deno.test("a ZooKeeper 3.9 ensemble grows from one server to two, beside etcd on the same nodes", async (test) => {
  await using site = await Ensemble.up("zk-one", 2, "dynamic", "3.9");
  const { lab } = site;
  const metadata = { plugin: "etcd", members: ["n1", "n2"], policy };

  await test.step("a refusal for one service does not stop another", async () => {
    await lab.must("n2", "mkdir -p /var/lib/etcd/default && touch /var/lib/etcd/default/mine");
    const { err } = await site.apply(site.config(["n1"], { others: { metadata } }), 3);
    assert.match(err, /holds what is not etcd's: mine/);
    await site.shell(["n1"], 'create /kept "from the start"');
    await site.mustBe("n1");
    assert.match(await site.version("n1"), /^3\.9\./);
    await lab.must("n2", "rm -r /var/lib/etcd/default");
    const both = await site.formed(["n1"], { others: { metadata } });
    await lab.must("n1", "ETCDCTL_API=3 etcdctl put a b");
    assert.deepEqual(await site.quorate(both, "apply"), { code: 0, out: "", err: "" });
  });

  await test.step(
    "a second server follows without a vote before it is added",
    () => site.becomes("n1", "n2"),
  );
});
