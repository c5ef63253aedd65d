/** S27 for a stopped server that may have accepted writes alone: https://github.com/sleighzy/ansible-zookeeper/issues/26 */
import assert from "node:assert/strict";
import { newestLogIn } from "../../../plugins/zookeeper/check/comparison.ts";
import { logEdgesIn } from "../../../plugins/zookeeper/history/edges.ts";
import * as files from "../../unit/zookeeper/data_files.ts";
import { zookeeperShell } from "../../../plugins/zookeeper/shell.ts";
import { classify } from "../../../src/classify/classify.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { startOrder } from "../../../src/rules/data/s27_start_order.ts";
import { cluster, clusterId, holds, input, latch, masked, target } from "../../unit/core_samples.ts";
import { answered, Host } from "../../unit/node/host.ts";
import { shellFor } from "../../../src/node/shell.ts";

const shared = { newestLog: { first: 1n, last: 9n } };
const alone = { newestLog: { first: 10n, last: 12n } };
const running = { process: "yes", fenced: "no" } as const;

function starts(disks: readonly Partial<NodeFacts>[], mayWait = true): string {
  const names = disks.map((_, i) => `n${i + 1}`).join(" ");
  const t = target(names);
  const facts = disks.map((one, index): readonly [string, Partial<NodeFacts>] => {
    const id = { clusterId, memberId: `a${index + 1}` };
    return [`n${index + 1}`, { fenced: "yes", view: undefined, ...holds(id), ...latch(id, names), ...one }];
  });
  const v = classify({
    ...input(t, cluster(t, "", { nodes: Object.fromEntries(facts), state: "lost" })),
    mayWait,
  });
  if (v.kind === "change" && v.change.case === "restart") return v.change.nodes.map((n) => n.name).join(" ");
  if (v.kind === "quorumLost") return v.refusal.rule;
  return v.kind === "wait" ? `wait ${v.refusals[0]?.rule}` : v.kind;
}

Deno.test("no majority starts without the newest log", () => {
  assert.equal(starts([shared, shared, alone]), "n1 n3");
  assert.equal(starts([shared, { ...shared, ...running }, alone]), "n3");
  assert.equal(starts([shared, shared, shared, shared, alone]), "n1 n2 n5");
});

Deno.test("all start at once if a majority has reached the newest log, or a log was not read", () => {
  assert.equal(starts([shared, { newestLog: { first: 1n, last: 10n } }, alone]), "n1 n2 n3");
  assert.equal(starts([shared, {}, alone]), "n1 n2 n3");
});

Deno.test("only an operator gives up the newest log", () => {
  const electing = [{ ...shared, ...running }, shared, { ...alone, ...running }];
  assert.deepEqual([starts(electing), starts(electing, false)], ["wait S27", "S27"]);
  assert.equal(starts([shared, shared, { ...alone, ...masked, fenced: "no" }]), "S27");
});

Deno.test("a member that cannot start is passed over, and so is the log of another cluster", () => {
  assert.equal(starts([{ ...shared, ...masked, fenced: "no" }, shared, alone]), "n2 n3");
  const foreign = { ...alone, ...holds({ clusterId: "other", memberId: "a3" }) };
  const { nodes } = cluster(target("n1 n2 n3"), "", {
    nodes: {
      n1: { ...shared, ...holds({ clusterId, memberId: "a1" }) },
      n2: { ...shared, ...holds({ clusterId, memberId: "a2" }) },
      n3: foreign,
    },
  });
  assert.equal(startOrder(Object.values(nodes), 2, { startable: ["n1", "n2"], tried: [] }), undefined);
});

Deno.test("the end of a log is found before the space that is allocated ahead", async () => {
  await using host = new Host();
  const first = 0x100000005n;
  const file = `${host.root}/version-2/log.${first.toString(16)}`;
  await Deno.mkdir(`${host.root}/version-2`);
  const read = async () => {
    const { out } = await host.sh(`${shellFor("zk_log_edges", zookeeperShell)}\nzk_log_edges ${host.root}`);
    return newestLogIn(logEdgesIn({ "log-edges": answered(out) }) ?? assert.fail());
  };
  assert.deepEqual(await read(), { newestLog: { first: 0n, last: 0n } }, "no client has ever connected");
  for (const count of [1, 3, 5_000]) {
    const records = Array.from(
      { length: count },
      (_, index) => files.record(first + BigInt(index), files.zeros(400)),
    );
    await Deno.writeFile(file, files.log(...records));
    await Deno.truncate(file, 64 << 20);
    assert.deepEqual(await read(), { newestLog: { first, last: first + BigInt(count - 1) } });
  }
  await Deno.writeTextFile(`${host.root}/version-2/snapshot.200000000`, "");
  assert.equal((await read()).newestLog?.last, 0x200000000n);
  await Deno.writeFile(file, await Deno.readFile(file));
  assert.deepEqual(await read(), {}, "a copy without the hole");
  await Deno.truncate(file, 40);
  assert.deepEqual(await read(), {}, "a torn first record");
});
