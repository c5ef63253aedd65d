import assert from "node:assert/strict";
import { type Asked, type Asks, type Plugin, type RaftService, raftService, sh, withTable } from "quorate";
import { planCase } from "quorate/testing";
import metad from "../../../examples/metad/metad.ts";
import ovsdb from "../../../examples/ovsdb/ovsdb.ts";
import { samplesOf } from "../../../src/plan/sample.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import type { Member } from "../../../src/model/facts/observation.ts";
import { missingFor } from "../../../src/playbook/contract/missing_functions.ts";
import { evaluate } from "../../../src/playbook/dsl/evaluate.ts";
import { socketOf } from "../../../src/playbook/short/endpoints.ts";
import { namedRows } from "../../../src/playbook/standard/named_table.ts";
import etcd from "../../lab/short/etcd_plugin.ts";

const N1 = { name: "n1", host: "n1", address: "n1", labels: {} };
const said = (out: string, code = 0): Asked => ({ code, out, err: "" });
const read = (plugin: Plugin, asks: Asks) => bound({ plugin }).service.read(asks, N1);
const memberAt = (id: string, url: string) =>
  ({ id, name: id, role: "voter", peerUrls: [url], clientUrls: [] }) as const;

const minimal: RaftService = {
  name: "minimal",
  process: "minimald",
  unit: "minimal.service",
  port: 7000,
  data: { dir: "/var/lib/minimal", file: "log" },
  status: () => sh`status`,
  parse: (output) => JSON.parse(output),
  create: () => sh`create`,
  join: ({ peers }) => sh`join ${peers}`,
  remove: ({ member, address, leaderAddress }) =>
    sh`remove ${`${member.name} by ${address} at ${leaderAddress}`}`,
};

const ovsdbStatus = (leader: string, secondMs: number, thirdMs: number): Asked =>
  said(
    `Cluster ID: 77e1 (77e1-5a)\nServer ID: aaaa (aaaa-01)\nTerm: 2\nLeader: ${leader}\nElection timer: 1000
Servers:
    aaaa (aaaa at tcp:n1:6643) (self) next_index=2 match_index=8
    bbbb (bbbb at tcp:n2:6643) next_index=9 match_index=8 last msg ${secondMs} ms ago
    cccc (cccc at tcp:n3:6643) next_index=9 match_index=8 last msg ${thirdMs} ms ago`,
  );

const alone = { clusterId: "c", memberId: "a", leaderId: "a", members: [{ id: "a", url: "n1:7000" }] };
const statusWith = (fields: object = {}): Asked => said(JSON.stringify({ ...alone, ...fields }));

Deno.test("only a leader in contact with a majority proves the quorum", () => {
  const viewOf = (...status: Parameters<typeof ovsdbStatus>) =>
    read(ovsdb, { status: ovsdbStatus(...status) }).view;
  assert.deepEqual(viewOf("self", 200, 5000)?.inQuorum, ["aaaa", "bbbb"]);
  assert.equal(viewOf("self", 200, 5000)?.linearizable, "yes");
  assert.equal(viewOf("self", 1500, 5000)?.linearizable, "unknown");
  assert.equal(viewOf("bbbb", 200, 200)?.linearizable, "unknown");
  assert.equal(viewOf("unknown", 200, 200)?.leaderless, "yes");
});

Deno.test("with quorumRead, only that command proves the quorum", () => {
  const plugin = raftService({ ...minimal, quorumRead: () => sh`get` });
  const after = (code: number) =>
    read(plugin, { status: statusWith(), "quorum-read": said("", code) }).view?.linearizable;
  assert.deepEqual([after(0), after(1)], ["yes", "unknown"]);
});

Deno.test("an answer that cannot be read proves nothing, and its trouble names the function", () => {
  const answers: readonly (readonly [Asked, RegExp])[] = [
    [said("", 127), /`status` of the plugin failed/],
    [said("<html>"), /`parse` of the plugin failed/],
    [statusWith({ leaderId: undefined }), /`leaderId`/],
    [statusWith({ clusterId: undefined }), /hasClusterId: false/],
    [statusWith({ memberId: "it's" }), /`memberId`/],
    [statusWith({ members: [...alone.members, { id: "b" }] }), /`members`/],
    [statusWith({ members: [...alone.members, ...alone.members] }), /`members`/],
    [statusWith({ members: [...alone.members, { id: "b", url: "n2:7000" }] }), /no `quorumRead`/],
  ];
  for (const [status, trouble] of answers) {
    const { view } = read(raftService(minimal), { status });
    assert.equal(view?.linearizable, "unknown");
    assert.notEqual(view.leaderless, "yes");
    assert.match(view.trouble ?? "", trouble);
  }
});

Deno.test("data without recorded ids belongs to the running member, and is unknown otherwise", () => {
  const plugin = raftService({ ...minimal, hasClusterId: false });
  const unrecorded = { disk: said("", 2), "recorded-ids": said("- -\n") };
  const status = statusWith();
  assert.equal(read(plugin, unrecorded).disk, "unknown");
  assert.deepEqual(read(plugin, { ...unrecorded, status }).disk, { clusterId: "unnamed", memberId: "a" });
  assert.equal(read(plugin, { disk: said("own a\n"), status }).view?.identity?.clusterId, "own");
  assert.equal(read(ovsdb, { disk: said("", 2), status: ovsdbStatus("self", 1, 1) }).disk, "unknown");
});

Deno.test("a peer is dead if its port is closed or the leader has no contact, and an open port proves nothing", () => {
  const { readPeers } = bound({ plugin: ovsdb }).service;
  const peers = [memberAt("cccc", "tcp:n3:6643")];
  const answer = (port: number, status: Asked) =>
    readPeers({ "peer.0": said("", port), "status.n1": status }, peers).cccc;
  assert.equal(answer(1, ovsdbStatus("bbbb", 1, 1)), "no");
  assert.equal(answer(0, ovsdbStatus("bbbb", 1, 9000)), "unknown");
  assert.equal(answer(0, ovsdbStatus("self", 1, 9000)), "no");
  assert.equal(answer(1, ovsdbStatus("self", 1, 1)), "yes");
});

Deno.test("the host and the port are found in each kind of URL", () => {
  const urls = [
    "tcp:10.0.0.1:66",
    "ssl:[fd00::1]:66",
    "https://a.example:66/raft",
    "id@n1:66",
    "n1:66",
    "rabbit@n1",
  ];
  assert.deepEqual(
    urls.map((url) => Object.values(socketOf(memberAt("a", url))).join()),
    ["10.0.0.1,66", "fd00::1,66", "a.example,66", "n1,66", "n1,66", "n1,"],
  );
});

Deno.test("one founder creates the cluster, whatever the order of the members", () => {
  const { steps } = planCase({ plugin: ovsdb, members: ["n3", "n1", "n2"] }, "bootstrap");
  assert.equal(steps.find(({ id }) => id.startsWith("start-new"))?.id, "start-new:n1");
  assert.deepEqual(steps.filter(({ command }) => command?.includes("create-cluster")).map(({ id }) => id), [
    "start-new:n1",
  ]);
});

Deno.test("the other members start when the founder answers, unless all create the cluster", () => {
  const starts = (plugin: Plugin) =>
    planCase({ plugin }, "bootstrap").steps.map(({ id }) => id).filter((id) => /^start-new|founder/.test(id));
  assert.deepEqual(starts(ovsdb), ["start-new:n1", "wait-founder", "start-new:n2", "start-new:n3"]);
  assert.deepEqual(starts(etcd), ["start-new:n1", "start-new:n2", "start-new:n3"]);
});

Deno.test("a healthy member leaves on its own node, as a removal that the rules judge", () => {
  const plugin = raftService({ ...minimal, leave: ({ name }) => sh`leave ${name}` });
  const { steps: [leave, remove] } = planCase({ plugin, backup: false }, "remove", { node: "n3" });
  assert.deepEqual([leave?.id, leave?.on, leave?.effect, leave?.skip], ["leave:n3", "n3", "removes", false]);
  assert.equal(leave?.command, "raft_run 'leave n3'");
  assert.deepEqual([remove?.id, remove?.skip], ["remove:n3", true]);
});

Deno.test("`leave` names no member, so it runs only while the planned member is healthy on its node", () => {
  const plugin = raftService({ ...minimal, leave: () => sh`leave` });
  const { service, target } = bound({ plugin, backup: false });
  const { seen, change } = samplesOf(target, "remove", "n3")[0] ?? assert.fail();
  const steps = service.steps(change, { seen, desired: target.desired, backup: false, joinTimeoutMs: 1 });
  const guard = steps.find(({ id }) => id === "leave:n3")?.onlyIf ?? assert.fail();
  const runsIf = (health: Member["health"]) =>
    evaluate(guard, { ...seen, members: seen.members.map((m) => m.node === "n3" ? { ...m, health } : m) });
  assert.deepEqual([runsIf("healthy"), runsIf("unhealthy"), runsIf("unknown")], ["yes", "no", "unknown"]);
});

Deno.test("an online restore loads the backup before any node is fenced", () => {
  const plugin = raftService({
    ...minimal,
    hasClusterId: false,
    idOf: ({ name }) => name,
    backup: () => sh`save`,
    restoreServer: () => sh`serve`,
    restore: () => sh`load`,
  });
  const { steps } = planCase({ plugin }, "restore");
  const online = steps.filter(({ command }) =>
    / '?load'? '?serve'? n\d \/var\/lib\/minimal$/.test(command ?? "")
  );
  assert.deepEqual(online.map(({ id }) => id.split(":")[0]), ["load", "ready"]);
  assert.ok(
    steps.findIndex(({ id }) => id.startsWith("load")) < steps.findIndex(({ id }) => id.startsWith("fence")),
  );
});

Deno.test("placeholders become the addresses of the voter and of the leader", () => {
  const { steps } = planCase({ plugin: raftService(minimal), backup: false }, "remove", { node: "n3" });
  assert.equal(steps[0]?.command?.replaceAll(/['\\]/g, ""), "raft_run remove n3 by n2 at n1");
});

Deno.test("the error for a short plugin names its missing function", () => {
  const plugin = raftService(minimal);
  const { steps } = planCase({ plugin }, "add", { node: "n4" });
  assert.equal(steps.length, 1);
  assert.deepEqual(planCase({ plugin }, "rebuild").ids, ["snapshot"]);
  assert.match(JSON.stringify(steps), /has no `backup`/);
  assert.equal(missingFor("restore", bound({ plugin }).service), "it has no `restore`");
  assert.equal(missingFor("recover", bound({ plugin: metad }).service), "it has no `survey`");
  assert.equal(missingFor("recover", bound({ plugin: ovsdb }).service), undefined);
});

Deno.test("a short form that cannot work is rejected with the field to correct", () => {
  const command = () => sh`true`;
  const mistakes: readonly (readonly [object, RegExp])[] = [
    [{ promot: command }, /no field promot, did you mean promote/],
    [{ status: sh`true` }, /`status` of raftService must be a function/],
    [{ remove: () => "remove" }, /`remove` must return a command/],
    [{ data: { dir: "/data", file: "/data/log" } }, /`data.file` must be a path inside/],
    [{ register: command }, /needs `promote`/],
    [{ restoreServer: command }, /needs `restore`/],
    [{ backup: command, restore: command }, /add `data.clusterId`/],
    [{ join: () => ({ env: { A: "1" } }) }, /needs `envFile`/],
  ];
  for (const [fields, message] of mistakes) {
    assert.throws(() => bound({ plugin: raftService({ ...minimal, ...fields }) }), message);
  }
});

Deno.test("an override replaces one part of a short plugin, and keeps the others", () => {
  const plugin = raftService({
    ...minimal,
    override: {
      describe: () => ({ programs: ["other"] }),
      operations: (derived) => ({
        stage: (...args) => derived.stage(...args).map((step) => ({ ...step, id: "own" })),
      }),
    },
  });
  assert.deepEqual(bound({ plugin }).service.programs, ["other"]);
  assert.deepEqual(planCase({ plugin, backup: false }, "add", { node: "n4" }).ids.slice(0, 2), [
    "own",
    "configure",
  ]);
});

Deno.test("adoption takes the process that has the data, not another one of the same binary", () => {
  const asks = {
    processes: said("7 host sb.service\n8 host nb.service\n"),
    "data.8": said("/srv\n/srv/ovn\n"),
  };
  const found = ovsdb.adopt?.read([{ name: "n1", asks, member: memberAt("a", "tcp:10.9.0.1:7000") }], {});
  assert.deepEqual(found?.options, [{ unit: "nb.service", dataDir: "/srv/ovn", port: 7000 }]);
  assert.deepEqual(found.addresses, ["10.9.0.1"]);
  assert.equal(ovsdb.adopt?.runs({ processes: said("7 host sb.service\n") }), false);
});

Deno.test("the printed table of a custom plugin gives the same steps", () => {
  for (const plugin of [ovsdb, etcd, metad]) {
    const playbook = withTable(plugin, Object.fromEntries(namedRows(plugin.playbook ?? assert.fail()).rows));
    for (const kind of ["bootstrap", "remove", "repairWiped", "recover"] as const) {
      assert.deepEqual(planCase({ plugin, playbook }, kind), planCase({ plugin }, kind));
    }
  }
  assert.throws(() => withTable(ovsdb, { add: ["jion"] }), /has no phase jion/);
});

Deno.test("the files that a first start writes are named, so that a check on hosts restores them", () => {
  const plugin = raftService({
    ...minimal,
    envFile: "/etc/default/minimal",
    join: ({ name }) => ({ files: { [`/etc/${name}.conf`]: "" } }),
  });
  assert.deepEqual(bound({ plugin }).service.writtenFiles?.(N1), ["/etc/n1.conf", "/etc/default/minimal"]);
});
