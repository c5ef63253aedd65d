/** The cluster does not shrink while its new node has no room for Quorate's files. */
import assert from "node:assert/strict";
import { Site } from "./kit.ts";
import { furtherTest } from "./scope.ts";

const OWN = "/var/lib/quorate";

furtherTest("no healthy member leaves while a disk of the new node is full", async () => {
  await using site = await Site.up("fullnew", { hosts: 5, etcd: "3.5" });
  const four = ["n1", "n2", "n3", "n4"];
  const three = ["n1", "n2", "n5"];
  await site.converges(site.config(four), ...four);
  await site.lab.must(
    "n5",
    `mkdir -p ${OWN} && mount -t tmpfs -o size=8m,mode=755 none ${OWN} && fallocate -l 8M ${OWN}/filler`,
  );
  const { err } = await site.apply(site.config(three), 3);
  assert.match(err, /the disk with \/var\/lib\/quorate on n5 is full/);
  assert.equal((await site.members("n1")).length, 4);

  // An interrupted replacement leaves the new node registered as a learner.
  const peerUrl = `http://${site.address("n5")}:2380`;
  await site.lab.awaits(
    "n1",
    `ETCDCTL_API=3 etcdctl --endpoints=${site.url("n1")} member add n5 --learner --peer-urls=${peerUrl}`,
  );
  await site.apply(site.config(three), 3);
  assert.equal((await site.members("n1")).filter((m) => !m.learner).length, 4);

  await site.lab.must("n5", `rm ${OWN}/filler`);
  await site.converges(site.config(three), ...three);
});
