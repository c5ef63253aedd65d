/** Tests the pure logic of planned maintenance: marks, client addresses and zones. */
import assert from "node:assert/strict";
import { type EndpointFormat, endpointsText } from "../../../src/model/network/endpoints.ts";
import { maintenanceLines, readMaintenance } from "../../../src/node/maintenance_mark.ts";
import { withMaintenance } from "../../../src/observe/maintenance.ts";
import { zoneNotices } from "../../../src/rules/reports/zones.ts";

const member = (node: string, clientUrls: string[] = [], role = "voter") => ({
  id: node,
  name: node,
  node,
  role,
  clientUrls,
  health: "healthy",
});
const answer = (out: string) => ({ code: 0, out, err: "" });
const hold = { token: "ab", cluster: "c1", by: "ops@mgmt", why: "a disk,\u00a0100% = 'new'", untilMs: 5_000 };

Deno.test("a maintenance mark keeps its reason, expires by the node's clock, and ignores a torn line", () => {
  const text = `quorate=1\n${maintenanceLines({ n1: { seq: 2 }, n2: { seq: 3, hold } }).join("\n")}\n`;
  assert.deepEqual(readMaintenance(answer(text), 4_999), { n1: { seq: 2 }, n2: { seq: 3, hold } });
  assert.equal(readMaintenance(answer(text), 5_000).n2?.expired, true);
  assert.deepEqual(readMaintenance(answer("quorate=1\nnode.n2=3"), 0), {});
});

Deno.test("the newest maintenance mark wins, a hold wins a tie, and one wrong clock does not end it", () => {
  const former: string[] = [];
  const marginWith = (...copies: object[]) =>
    withMaintenance({
      state: "held",
      members: ["n1", "n2", "n3"].map((n) => member(n)),
      nodes: Object.fromEntries(
        copies.map((n2, at) => [`n${at + 1}`, { latch: { former }, maintenanceMark: { n2 } }]),
      ),
    } as never).quorum.margin;
  const held = { seq: 1, hold };
  const expired = { ...held, expired: true };
  assert.equal(marginWith(held, held, { seq: 2 }), 1);
  assert.equal(marginWith({ seq: 1 }, held), 0);
  assert.equal(marginWith(held, held, expired), 0);
  assert.equal(marginWith(held, expired, expired), 1);
  assert.equal(marginWith({ seq: 0 }, { seq: 0 }, { seq: 0 }, held), 1, "a former member's copy");
  former.push("c1");
  assert.equal(marginWith(held, held, held), 1, "the cluster was replaced");
});

Deno.test("client addresses are printed correctly in each format", () => {
  const of = (format: EndpointFormat, ...members: object[]) =>
    endpointsText("db", members as never, format, () => "fd00::1")?.trimEnd();
  const etcd = [
    member("b", ["https://b:2379"]),
    member("a", ["https://127.0.0.1:2379"]),
    member("c", [], "learner"),
  ];
  assert.equal(of("kube-apiserver", ...etcd), "--etcd-servers=https://[fd00::1]:2379,https://b:2379");
  const patroni = of("patroni", ...etcd);
  assert.equal(patroni, 'etcd3:\n  protocol: https\n  hosts:\n    - "[fd00::1]:2379"\n    - "b:2379"');
  const second = JSON.parse(of("file_sd", ...etcd)!)[1];
  assert.deepEqual(second, { targets: ["b:2379"], labels: { service: "db", node: "b" } });
  assert.equal(of("zookeeper", member("a", ["a:2181"]), member("b", ["b:2181"])), "a:2181,b:2181");
  assert.equal(of("mon_host", member("a", ["v2:a:3300", "v1:a:6789"])), "mon_host = [v2:a:3300,v1:a:6789]");
  assert.equal(of("mon_host", ...etcd), undefined);
  assert.equal(of("text", member("a", ["a:2181"]), member("b")), undefined);
});

Deno.test("zones whose loss ends the quorum are named, now and after the change", () => {
  const nodes = ["a", "b", "c", "a"].map((zone, at) => ({ name: `n${at + 1}`, labels: { zone } }));
  const texts = (recorded: number[], desired: number[]) =>
    zoneNotices({ nodes, desired: desired.map((at) => nodes[at]) } as never, {
      members: recorded.map((at) => member(nodes[at]!.name)),
    } as never).map(({ text }) => text).join("\n");
  assert.match(
    texts([0, 1, 2], [0, 1, 3]),
    /survives the loss of any one zone\n.*no longer survives the loss of zone a$/,
  );
  assert.equal(texts([0, 1, 3], [0, 1, 2]), "the quorum does not survive the loss of zone a");
});
