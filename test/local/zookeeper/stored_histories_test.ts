/** S27 for stopped servers that have run standalone: https://github.com/sleighzy/ansible-zookeeper/issues/26 */
import assert from "node:assert/strict";
import { readZooKeeper } from "../../../plugins/zookeeper/check/read.ts";
import { zookeeperShell } from "../../../plugins/zookeeper/shell.ts";
import { classify } from "../../../src/classify/classify.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { unreceivedWrites } from "../../../src/report/recovery_prompt.ts";
import { judgeRecovery } from "../../../src/rules/recovery/s19_recover_newest_disk.ts";
import { toTestByStart } from "../../../src/rules/recovery/s19_suspected_damage.ts";
import { cluster, clusterId, holds, input, latch, masked, target } from "../../unit/core_samples.ts";
import { answered, Host } from "../../unit/node/host.ts";
import * as files from "../../unit/zookeeper/data_files.ts";
import { run } from "./host.ts";
import { nodes, options, recorded } from "../../unit/zookeeper/options.ts";

const t = target("n1 n2 n3");
const stopped = await recorded("stopped");
const ZXID = 0x100000005n;

/** A log with one transaction. */
const log = (session: bigint, size = 3): Uint8Array =>
  files.log(files.record(ZXID, files.zeros(size), session));

async function disk(bytes: Uint8Array, epoch = "1"): Promise<Partial<NodeFacts>> {
  await using host = new Host();
  await Deno.mkdir(`${host.root}/version-2`);
  await Deno.writeFile(`${host.root}/version-2/log.${ZXID.toString(16)}`, bytes);
  const { out } = await run(host, `zk_log_edges ${host.root}`);
  const asks = { ...stopped, epochs: answered(epoch), "log-edges": answered(out) };
  const { storedFingerprints } = readZooKeeper(asks, options, nodes);
  return storedFingerprints ? { storedFingerprints } : {};
}

function down(...disks: readonly Partial<NodeFacts>[]) {
  const facts = disks.map((one, index): readonly [string, Partial<NodeFacts>] => {
    const id = { clusterId, memberId: `a${index + 1}` };
    return [`n${index + 1}`, {
      fenced: "yes",
      view: undefined,
      ...holds(id),
      ...latch(id, "n1 n2 n3"),
      ...one,
    }];
  });
  return cluster(t, "", { nodes: Object.fromEntries(facts), state: "lost" });
}

function verdictOn(...disks: readonly Partial<NodeFacts>[]): string {
  const v = classify(input(t, down(...disks)));
  if (v.kind === "change") return v.change.case;
  return v.kind === "quorumLost" ? v.refusal.rule : v.kind;
}

const keptOut: Partial<NodeFacts> = { ...masked, fenced: "no" };
const one = await disk(log(1n));
const other = await disk(log(2n));

Deno.test("servers with different transactions under one zxid are not started together", () => {
  assert.equal(verdictOn(one, one, other), "S27");
  assert.equal(verdictOn(one, { ...one, ...keptOut }, { ...other, ...keptOut }), "S27");
  assert.equal(verdictOn(one, one, { ...other, ...keptOut }), "restart");
});

Deno.test("a log that is torn, empty, of an earlier epoch or serialized differently prevents no start", async () => {
  for (const bytes of [log(1n), log(1n, 44), log(1n).with(35, 0), log(2n).slice(0, 58), new Uint8Array()]) {
    assert.equal(verdictOn(one, one, await disk(bytes)), "restart");
  }
  for (const epoch of ["2", ""]) assert.equal(verdictOn(one, one, await disk(log(2n), epoch)), "restart");
});

Deno.test("recover does not choose between histories, and accepts the operator's choice", () => {
  const end = { log: { term: 1n, index: ZXID }, answering: [] };
  const seen = down(one, { ...one, ...keptOut }, { ...other, ...keptOut });
  const judged = (wish: { readonly from?: string }) => {
    const result = judgeRecovery(t, seen, { n1: end, n2: end, n3: end }, { gone: [], ...wish });
    return "kind" in result ? result.kind === "disk" && unreceivedWrites(result) : result[0]?.rule;
  };
  assert.equal(judged({}), "S27");
  assert.match(String(judged({ from: "n1" })), /^ALL WRITES .* diverged from that of n1$/);
});

Deno.test("disks with different histories are not tested by a start together", () => {
  const tested = (...disks: readonly Partial<NodeFacts>[]) =>
    toTestByStart(down(...disks.map((disk, index): Partial<NodeFacts> => ({
      ...disk,
      fenced: "no",
      unit: { ...masked.unit!, load: "loaded", enabled: "enabled" },
      data: { ...holds({ clusterId, memberId: `a${index + 1}` }).data!, state: "damaged", suspected: true },
    })))).map(({ node }) => node);
  assert.deepEqual([tested(one, one), tested(one, other)], [["n1", "n2"], ["n1"]]);
});

Deno.test("a static record is read beside the empty /zookeeper/config of standalone data, but not from half an answer", async () => {
  await using host = new Host();
  const read = async (hex: string) =>
    (await host.sh(`${zookeeperShell}
      zk_host=a zk_port=1
      zk_session() { printf 'name 13 server.13=a:2888:3888'; zk_bytes ${hex}; }
      zk_record; echo $?`)).out.trim();
  assert.equal(await read(`00000058000000020d2a594f00000011${"00".repeat(76)}`), "0");
  assert.equal(await read("00"), "1");
});
