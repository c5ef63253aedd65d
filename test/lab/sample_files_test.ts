/** Hosts whose sample file names another data directory than the config. kafka_joins_test.ts has Kafka's samples. */
import assert from "node:assert/strict";
import { Site } from "./kit.ts";
import { type Managed, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const SAMPLE_DIR = "/var/lib/sample";

async function joinsOnlyIfUnused(site: Managed, file: string, lines: readonly string[]): Promise<void> {
  const { lab } = site;
  const sample = lines.join("\n");
  await site.formed(["n1", "n2"]);
  const three = site.config(THREE);
  const write = `mkdir -p $(dirname ${file}) ${SAMPLE_DIR}; cat >${file}; touch ${SAMPLE_DIR}/used`;
  await lab.must("n3", write, { stdin: `${sample}\n` });
  await site.refuses(three, "S3", new RegExp(`uses\\s+${SAMPLE_DIR}`));

  await lab.must("n3", `rm ${SAMPLE_DIR}/used`);
  await site.converges(three, ...THREE);
  assert.equal(await lab.must("n3", `ls -A ${SAMPLE_DIR}`), "");
  assert.equal(await lab.must("n3", `cat $(ls ${file}.quorate-2* | head -n 1)`), sample);
}

furtherTest("an etcd host with an unused sample joins", async () => {
  await using site = await Site.up("sample-etcd", { hosts: 3 });
  await joinsOnlyIfUnused(site, "/etc/default/etcd", [
    `ETCD_DATA_DIR="${SAMPLE_DIR}"`,
    'ETCD_LISTEN_CLIENT_URLS="http://localhost:2379"',
    'ETCD_NAME="default"',
    'ETCD_ADVERTISE_CLIENT_URLS="http://localhost:2379"',
  ]);
});

furtherTest("a ZooKeeper host with an unused sample joins", async () => {
  await using site = await Ensemble.up("sample-zk", 3);
  await site.lab.must("n3", "install -d -o zookeeper /etc/zookeeper/quorate");
  await joinsOnlyIfUnused(site, "/etc/zookeeper/quorate/zoo.cfg", [
    `dataDir=${SAMPLE_DIR}`,
    "clientPort=2181",
  ]);
});
