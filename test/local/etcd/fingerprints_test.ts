import assert from "node:assert/strict";
import { etcdComparison, revisionAtIndex } from "../../../plugins/etcd/check/comparison.ts";
import { objectOf, parseJson } from "../../../plugins/etcd/check/json.ts";
import { readEtcd } from "../../../plugins/etcd/check/read.ts";
import { divergenceOf } from "../../../src/model/history/divergence.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { askScript } from "../../../src/node/check.ts";
import { readAsks } from "../../../src/node/parse.ts";
import type { Asked, Asks } from "../../../src/playbook/contract/plugin.ts";
import { voterOn } from "../../unit/members.ts";
import { n1 } from "../../unit/node/host.ts";
import { EtcdHost, recorded } from "./host.ts";
import { options } from "../../unit/etcd/options.ts";
import { seeing } from "../../unit/etcd/sample_member.ts";

const answer = (out: string): Asked => ({ code: 0, out, err: "" });
const header = (member: number, revision: number): string =>
  `"header":{"cluster_id":1,"member_id":${member},"revision":${revision},"raft_term":2}`;
const status = (member: number, revision: number, committed: number, applied: number): string =>
  `{${header(member, revision)},"raftIndex":${committed},"raftAppliedIndex":${applied}}`;
const pair = (text: string, read: string) => revisionAtIndex(objectOf(parseJson(text)), answer(`{${read}}`));

Deno.test("a check has a fingerprint only if no write can have come between the index and the revision", async () => {
  assert.deepEqual(pair(status(1, 22, 32, 32), header(1, 22)), [{ at: "index 32", is: "revision 22" }]);
  assert.deepEqual(pair(status(1, 23, 33, 32), header(1, 23)), [], "entry 33 is being applied");
  assert.deepEqual(
    pair(status(1, 22, 33, 33), header(1, 23)),
    [],
    "entry 33 came after the revision was read",
  );
  assert.deepEqual(pair(status(1, 22, 32, 32), header(2, 22)), [], "another member answered the read");
  for (const name of ["3.4.23-healthy", "3.5.30-healthy"]) {
    assert.equal(readEtcd(await recorded(name), n1, options).view?.fingerprints?.length, 1, name);
  }
});

/** The answers of a member under load, asked about revision 100. */
function answers(member: number, revision: number, hash?: number, compacted = -1): Asks {
  return {
    wanted: answer(`${member} 100`),
    status: answer(`[{"Status":${status(member, revision - 1, 200 + member, 200)}}]`),
    get: answer(`{${header(member, revision)}}`),
    hash: hash === undefined
      ? { code: 1, out: "", err: "required revision is a future revision" }
      : answer(`[{"HashKV":{${header(member, revision)},"hash":${hash},"compact_revision":${compacted}}}]`),
  };
}
const { read, ask } = etcdComparison(options);
const minority = (...all: readonly Asks[]) =>
  divergenceOf(
    all.map((_, i) => ({ id: `${i + 1}`, role: "voter" })),
    Object.fromEntries(all.map((asks, i) => [`${i + 1}`, read(asks, n1)])),
  )?.minority;

Deno.test("under load, a member with another hash or without the revision has diverged", () => {
  const good = [answers(1, 105, 7), answers(2, 107, 7)];
  assert.equal(minority(...good, answers(3, 110, 7)), undefined);
  assert.equal(minority(...good, answers(3, 110, 8, 50)), undefined, "a compaction came between the answers");
  assert.deepEqual(minority(...good, answers(3, 110, 8)), ["3"]);
  assert.deepEqual(minority(...good, answers(3, 99)), ["3"]);
});

Deno.test("a member without a hash, and the answer of another member, are not compared", () => {
  assert.deepEqual(read(answers(3, 110), n1), []);
  assert.deepEqual(read({ ...answers(3, 110, 7), wanted: answer("2 100") }, n1), []);
});

Deno.test("all voters are asked about the median revision; an idle one hashes its current revision", async () => {
  const { view } = readEtcd(await recorded("3.5.30-healthy"), n1, options);
  const base = seeing({}).nodes.n1;
  assert.ok(view && base);
  const revisions = { n1: "90", n2: "130", n3: "100" };
  const facts = ([node, revision]: readonly [string, string]): readonly [string, NodeFacts] => [
    node,
    {
      ...base,
      node,
      details: { revision: BigInt(revision) },
      view: { ...view, identity: { clusterId: "1", memberId: node } },
    },
  ];
  const seen = {
    ...seeing({}),
    members: Object.keys(revisions).map((name) => voterOn(name, { id: name })),
    nodes: Object.fromEntries(Object.entries(revisions).map(facts)),
  };
  for (
    const [now, then, calls] of [[100, 100, [""]], [100, 101, ["", "--rev=100"]], [105, 105, [
      "--rev=100",
    ]]] as const
  ) {
    await using host = new EtcdHost({
      get: answer(`{${header(1, now)}}\n`),
      members: answer(`[{"HashKV":{${header(1, then)}}}]\n`),
    });
    const service = host.service(options);
    const { bytes } = await host.sh(askScript(service, ask(n1, seen)));
    assert.equal(readAsks(bytes, service)?.wanted?.out, "n1 100");
    assert.deepEqual(host.lines().flatMap((line) => /hashkv (\S*?) ?-w/.exec(line)?.[1] ?? []), calls);
  }
});
