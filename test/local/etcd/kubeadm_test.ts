/**
 * Tests etcd in kubeadm's static pods: edits of the manifest, and an empty cluster that has the same ids as
 * the real cluster.
 */
import assert from "node:assert/strict";
import { parse } from "yaml";
import { flawOf, isSealed, readManifest } from "../../../plugins/etcd/kubeadm/manifest.ts";
import { etcd } from "../../../plugins/etcd/mod.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { preambleFor } from "../../../src/node/shell.ts";
import { unreached } from "../../../src/node/parse.ts";
import { sameIdsOtherData } from "../../../src/rules/identity/s03_identity.ts";
import { etcdOptions } from "../../sim/subject.ts";
import { answered, Host, n1, view } from "../../unit/node/host.ts";

const MANIFEST: string = parse(
  Deno.readTextFileSync(new URL("../../golden/adopt/static-pod/input.yaml", import.meta.url)),
).hosts.cp1.asks["pod-manifest"];
const options = { ...etcdOptions, dataDir: "/var/lib/etcd", manifest: "/etc/kubernetes/manifests/etcd.yaml" };
const service = etcd.bind({ name: "etcd", options, nodes: [n1] });

Deno.test("a join and a seal change only the initial cluster and the startup probe, and keep kubeadm's name", async () => {
  await using host = new Host();
  const edit = (text: string, members = "") => {
    const command = `etcd_pod_manifest ${members} <${host.write("manifest", text)}`;
    return host.sh(`${preambleFor(command, service)}${command}`);
  };
  const { out: joins } = await edit(MANIFEST, "n1=https://10.0.0.11:2380,n2=https://[fd00::2]:2380");
  const [container] = parse(joins).spec.containers;
  assert.deepEqual(container.command.filter((flag: string) => flag.startsWith("--initial-cluster")), [
    "--initial-cluster=cp1=https://10.0.0.11:2380,n2=https://[fd00::2]:2380",
    "--initial-cluster-state=existing",
  ]);
  assert.deepEqual([container.livenessProbe.failureThreshold, container.startupProbe.failureThreshold], [
    8,
    8640,
  ]);

  const sealed = MANIFEST.replace(/( +)- --initial-cluster=.*\n/, "$&$1- --initial-cluster-state=existing\n");
  for (const before of [MANIFEST, joins, sealed]) assert.equal((await edit(before)).out, sealed);
  assert.deepEqual([MANIFEST, joins, sealed].map((text) => isSealed(readManifest(text))), [
    false,
    false,
    true,
  ]);
  assert.match((await edit(MANIFEST, "'a#b=https://10.0.0.12:2380'")).err, /cannot write the member a#b/);
});

Deno.test("a pod whose key is missing is neither sealed nor added", async () => {
  await using host = new Host();
  const key = host.write("server.key", "secret");
  const run = async (command: string) => {
    const stubs =
      `pod_manifest() { echo '  - --key-file=${key}'; }\npod_can_start() { :; }\nquorate_held() { false; }`;
    const { out, err } = await host.sh(`${preambleFor(command, service)}${stubs}\n${command}`);
    return out + err;
  };
  assert.equal(await run("etcd_pod_has_files"), "");
  Deno.removeSync(key);
  for (const command of ["etcd_pod_seal etcd.yaml", "etcd_pod_try etcd.yaml /data n1 a b c"]) {
    assert.match(await run(command), /server\.key, the --key-file of etcd, is missing/, command);
  }
});

Deno.test("a manifest with another data directory than the config's is reported", () => {
  const flaw = (from: string, to: string) =>
    flawOf(readManifest(MANIFEST.replace(from, to)), "/var/lib/etcd");
  assert.equal(flaw("- --data-dir=/var/lib/etcd", '- "--data-dir=/var/lib/etcd" # quoted'), undefined);
  assert.match(flaw("--data-dir=/var/lib/etcd", "--data-dir=/srv") ?? "", /its data directory is \/srv/);
  assert.match(flaw(" path: /var/lib/etcd", " path: /srv") ?? "", /does not mount/);
  assert.match(
    flaw("mountPath: /etc/kubernetes/pki/etcd", "mountPath: /var/lib/etcd/member/wal") ?? "",
    /separate mount/,
  );
  assert.match(flaw("--name=cp1", "--wal-dir=/wal") ?? "", /--wal-dir/);
  assert.equal(readManifest(MANIFEST).version, "3.5.21");
});

Deno.test("data that never knew another member counts as blank if the latch names more voters", async () => {
  await using host = new Host();
  const idOf = async (voters: string, members: string, removed = "") => {
    host.write(
      "state/etcd/latch",
      `dataPath=${host.path("data")}\nclusterId=c1\nmemberId=a1\nvoters=${voters}\n`,
    );
    const command = `etcd_pod_disk_id ${host.path("data")}`;
    const stubs = `etcd_disk_id() { echo c2 ff; }
      etcd_database_commits() { :; }
      etcd_database_bucket() { if [ "$2" != members ]; then echo '${removed}'; else echo '${members}'; fi; }`;
    return (await host.sh(`${preambleFor(command, service)}${stubs}\n${command}`)).out.trim();
  };
  const [own, other] = ['{"id":255,"peerURLs":[]}', '{"id":7,"peerURLs":[]}'];
  assert.equal(await idOf("n1,n2,n3", own), "c1 a1 blank");
  assert.equal(await idOf("n1,n2,n3", own, "removed"), "c2 ff", "an operator has removed the others");
  assert.equal(await idOf("n1,n2,n3", `${own}\n${other}`), "c2 ff");
  assert.equal(
    await idOf("n1,n2,n3", other),
    "c2 ff",
    "it replays the log of a cluster that began with one member",
  );
  assert.equal(await idOf("n1", own), "c2 ff", "a cluster of one");
});

Deno.test("a database that changes during every read proves no empty cluster, but can prove a removal", async () => {
  await using host = new Host();
  const read = async (removed: string) => {
    const command = "etcd_was_always_alone db";
    const stubs = `etcd_database_commits() { date +%N; }
      etcd_database_bucket() { if [ "$2" = members ]; then echo '{"id":1,"peerURLs":[]}'; else echo '${removed}'; fi; }`;
    return (await host.sh(`${preambleFor(command, service)}${stubs}\n${command}`)).code;
  };
  assert.deepEqual([await read(""), await read("a reused page"), await read("removed")], [2, 2, 1]);
});

Deno.test("an empty cluster that has a member's ids yields neither health nor a member list", () => {
  const header = '"header":{"cluster_id":"193","member_id":"161"}';
  const asks = {
    manifest: answered(MANIFEST),
    disk: answered("c1 a1 blank\n"),
    gateway: answered(
      `{${header},"leader":"161"}\n{${header}}\n{${header},"members":[{"ID":"161","name":"cp1","peerURLs":["https://10.0.0.11:2380"]}]}\n`,
    ),
  };
  assert.equal(service.read(asks, n1).view?.linearizable, "yes");
  const isAlone = (code: number) =>
    service.read({ ...asks, alone: { code, out: "", err: "" } }, n1).view?.alwaysAlone;
  assert.deepEqual(
    [0, 1, 2].map(isAlone),
    [true, undefined, "unknown"],
    "only a removed member disproves it",
  );
  const { view, impostor } = service.read({ ...asks, impostor: answered("a1 new") }, n1);
  assert.deepEqual([impostor, view?.linearizable, view?.local, view?.members], [
    "empty",
    "no",
    "no",
    undefined,
  ]);
});

Deno.test("without a latch, a member that was always alone conflicts with the data of other members of its cluster", () => {
  const holding = (clusterId: string): NodeFacts => ({
    ...unreached({ ...n1, name: "n2" }, { kind: "lost", detail: "" }),
    data: { state: "present", identity: { clusterId, memberId: "a2" }, place: undefined },
  });
  const alone = [["n1", view({ alwaysAlone: true })]] as const;
  assert.deepEqual(sameIdsOtherData(alone, [holding("c1")], "etcd").map((r) => r.rule), ["S3"]);
  assert.deepEqual(sameIdsOtherData(alone, [holding("c2")], "etcd"), []);
  assert.deepEqual(sameIdsOtherData([["n1", view({})]], [holding("c1")], "etcd"), [], "n2 was removed");
  const latched = (...voters: string[]): NodeFacts => ({
    ...unreached(n1, { kind: "lost", detail: "" }),
    latch: { clusterId: "c1", memberId: "a1", dataPath: "/data", fsId: "1", voters },
  });
  assert.match(
    sameIdsOtherData(alone, [latched("n1", "n2", "n3")], "etcd")[0]?.evidence ?? "",
    /members on n2, n3/,
  );
  assert.deepEqual(sameIdsOtherData(alone, [latched("n1")], "etcd"), []);
  const [unread] = sameIdsOtherData([["n1", view({ alwaysAlone: "unknown" })]], [holding("c1")], "etcd");
  assert.match(unread?.unblock ?? "", /^run the command again/);
});
