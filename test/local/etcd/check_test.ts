import assert from "node:assert/strict";
import { readEtcd } from "../../../plugins/etcd/check/read.ts";
import { layoutProblem, unmovableData } from "../../../plugins/etcd/settings/nested_data.ts";
import type { Change } from "../../../src/model/runs/change.ts";
import type { RecordedMember } from "../../../src/model/facts/node.ts";
import { askScript, checkScript, withoutElectionWait } from "../../../src/node/check.ts";
import { readAsks, readCheck } from "../../../src/node/parse.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import type { Asks } from "../../../src/playbook/contract/plugin.ts";
import { n1 } from "../../unit/node/host.ts";
import { EtcdHost, recorded } from "./host.ts";
import { options, tls } from "../../unit/etcd/options.ts";

const healthy = await recorded("3.5.30-healthy");
const noQuorum = await recorded("3.5.30-no-quorum");
const learner = await recorded("3.5.30-learner");

Deno.test("a healthy member is asked for its status, a write, a linearizable read and the members", async () => {
  await using host = new EtcdHost(healthy);
  await host.run();
  const { view, installed, process } = await host.look();
  assert.deepEqual(host.asked(), ["status", "alarm list", "get", "member list"]);
  assert.deepEqual([view?.linearizable, view?.local, view?.members?.length], ["yes", "yes", 3]);
  assert.deepEqual([installed, process], ["3.5.30", "yes"]);
  assert.match(host.lines()[0] ?? "", new RegExp(` 3 http://127.0.0.1:${host.port} +$`));
});

Deno.test("the check does not call etcdctl if no etcd runs", async () => {
  await using host = new EtcdHost(healthy);
  const facts = await host.look({ ...host.options(), clientPort: 1, peerPort: 2 });
  assert.deepEqual(host.lines(), []);
  assert.deepEqual([facts.view, facts.process, facts.data.state], [undefined, "no", "empty"]);
  assert.equal(facts.installed, "3.5.30");
});

Deno.test("the check notices a foreign listener on etcd's port, and does not query it", async () => {
  await using host = new EtcdHost(healthy);
  const { view, process } = await host.look();
  assert.deepEqual([host.lines(), process, view?.identity, view?.linearizable], [
    [],
    "no",
    undefined,
    "unknown",
  ]);
  assert.match(view?.trouble ?? "", new RegExp(`outside this service listens on port ${host.port} or 2380`));
});

Deno.test("where the process does not listen yet etcdctl is not called", async () => {
  await using host = new EtcdHost(healthy);
  await host.start({ ETCD_DATA_DIR: host.path("data"), ETCD_LISTEN_CLIENT_URLS: "http://127.0.0.1:1" });
  const { view } = await host.look();
  assert.deepEqual([host.lines(), view?.local, view?.trouble], [[], "no", "etcd does not listen yet"]);
});

Deno.test("a learner is asked for its status only", async () => {
  await using host = new EtcdHost(learner);
  await host.run();
  assert.deepEqual([(await host.look()).view?.role, host.asked()], ["learner", ["status"]]);
});

Deno.test("the check notices a leader that was elected during its read", async () => {
  await using host = new EtcdHost({ ...healthy, status: noQuorum.status ?? {} as Asks[string] });
  await host.run();
  await host.look();
  assert.deepEqual(host.asked(), ["status", "get", "member list", "status"]);
});

Deno.test("the check of a recovery waits for no election, but still tests a member that has a leader", async () => {
  for (
    const [answers, asked, serves] of [
      [noQuorum, ["status", "member list"], ["unknown", "no"]],
      [healthy, ["status", "alarm list", "get", "member list"], ["yes", "yes"]],
    ] as const
  ) {
    await using host = new EtcdHost(answers);
    await host.run();
    const service = withoutElectionWait(host.service(host.options()));
    const { bytes } = await host.sh(checkScript([service], n1));
    const { view } = readCheck(bytes, service, n1, { sentMs: 0, receivedMs: 0 });
    assert.deepEqual([host.asked(), [view?.linearizable, view?.local]], [asked, serves]);
  }
});

Deno.test("a hanging etcd leaves only its status unknown, and the node's other facts are read", async () => {
  await using host = new EtcdHost(healthy, "hangs");
  host.write("hangs", "");
  await host.run();
  const facts = await host.look();
  assert.deepEqual([host.asked(), facts.view?.local, facts.view?.identity], [
    ["status"],
    "unknown",
    undefined,
  ]);
  assert.equal(facts.view?.trouble, "etcdctl did not answer in time");
  assert.deepEqual([facts.reached, facts.process, facts.data.state], [true, "yes", "empty"]);
});

Deno.test("the node's own address goes before localhost, which a certificate may not name", async () => {
  for (
    const [urls, endpoint] of [
      ["http://127.0.0.1:PORT,https://10.9.0.11:PORT", "https://10.9.0.11:PORT"],
      ["https://0.0.0.0:PORT", "https://10.9.0.11:PORT"],
      ["http://localhost:PORT", "http://localhost:PORT"],
      ["http://127.0.0.1:1,http://127.0.0.1:PORT", "http://127.0.0.1:1"],
    ] as const
  ) {
    await using host = new EtcdHost(healthy);
    const at = (text: string) => text.replaceAll("PORT", String(host.port));
    await host.start({ ETCD_DATA_DIR: host.path("data"), ETCD_LISTEN_CLIENT_URLS: at(urls) });
    await host.look({ ...host.options(), tls });
    const asked = host.lines()[0]?.split(" ").find((word) => word.startsWith("http"));
    assert.equal(asked, endpoint.endsWith(":1") ? undefined : at(endpoint), urls);
  }
});

Deno.test("the options' credentials override the node's, and variables that would break etcdctl are dropped", async () => {
  await using host = new EtcdHost(healthy);
  await host.start({
    ETCD_DATA_DIR: host.path("data"),
    ETCD_LISTEN_CLIENT_URLS: `https://127.0.0.1:${host.port}`,
  });
  const ctlEnv = host.write(
    "etc/ctl.env",
    "ETCDCTL_USER=root:pw\nETCDCTL_CERT=/own.crt\nETCDCTL_WRITE_OUT=table\nETCDCTL_API=2\nETCDCTL_ENDPOINTS=http://evil:1\n",
  );
  await host.look({ ...host.options(), tls, ctlEnv });
  assert.match(
    host.lines()[0] ?? "",
    new RegExp(`3 https://127.0.0.1:${host.port} root:pw /pki/ca.crt /own.crt $`),
  );
});

Deno.test("a plain endpoint is queried without the certificates, which the node may not have yet", async () => {
  await using host = new EtcdHost(healthy);
  await host.run();
  await host.look({ ...host.options(), tls });
  assert.match(host.lines()[0] ?? "", new RegExp(`3 http://127.0.0.1:${host.port} +$`));
});

Deno.test("an unreadable credentials file is reported, and etcd is not queried", async () => {
  await using host = new EtcdHost(healthy);
  await host.run();
  const { view } = await host.look({ ...host.options(), ctlEnv: "/nowhere/ctl.env" });
  assert.deepEqual([host.lines(), view?.trouble, view?.linearizable], [
    [],
    "cannot read /nowhere/ctl.env",
    "unknown",
  ]);
});

Deno.test("the check notices that etcd runs with another data directory than the config names", async () => {
  await using host = new EtcdHost(healthy);
  await host.run();
  const { data } = await host.look({ ...host.options(), dataDir: host.path("data") });
  assert.match(data.why ?? "", /finds no data in .*, but its member is serving/);
  await using other = new EtcdHost(healthy);
  await other.start({
    ETCD_DATA_DIR: other.path("elsewhere"),
    ETCD_INITIAL_CLUSTER: other.path("data"),
    ETCD_LISTEN_CLIENT_URLS: `http://127.0.0.1:${other.port}`,
  });
  assert.match((await other.look()).data.why ?? "", /the service uses .*\/elsewhere, but Quorate expects/);
});

Deno.test("the check notices another data directory in a stopped unit's file or flags", async () => {
  await using host = new EtcdHost(healthy);
  // A file that names no host would be an unused sample.
  const url = "ETCD_ADVERTISE_CLIENT_URLS=http://10.9.0.11:2379";
  host.write("etc/env", `# ETCD_DATA_DIR=/comment\nETCD_DATA_DIR='/from the file'\n${url}\n`);
  assert.match((await host.look()).data.why ?? "", /the service uses \/from the file,/);
  host.unit({
    LoadState: "loaded",
    ActiveState: "inactive",
    MainPID: "0",
    ExecStart: "{ argv[]=/usr/bin/etcd --data-dir /flag ; ignore_errors=no }",
  });
  host.write("etc/env", "");
  assert.match((await host.look()).data.why ?? "", /the service uses \/flag,/);
});

Deno.test("the package's default data directory matters only if it is not empty", async () => {
  await using host = new EtcdHost(healthy);
  // The fake systemctl prints this value as two words, and the check must search both for the data directory.
  host.unit({
    LoadState: "loaded",
    ActiveState: "inactive",
    MainPID: `0\n ETCD_DATA_DIR=${host.path("package")}`,
  });
  assert.equal((await host.look()).data.state, "empty");
  host.write("package/member/wal/0000000000000000-0000000000000000.wal", "");
  assert.match((await host.look()).data.why ?? "", /the service uses .*\/package,/);
});

Deno.test("only etcd's own variables leave the node", async () => {
  await using host = new EtcdHost(healthy);
  host.write("etc/env", "ETCD_NAME=n1\nPASSWORD=secret-1\nETCD_X=a \\\n b\n");
  await host.start({
    ETCD_DATA_DIR: host.path("data"),
    ETCD_LISTEN_CLIENT_URLS: "http://127.0.0.1:1",
    ETCD_NAME: "n1",
    ETCD_X: "as it was started",
    P: "secret-2",
  });
  const s = host.service(host.options());
  const { bytes } = await host.sh(checkScript([s], n1));
  const asks = readAsks(bytes, s) ?? {};
  assert.deepEqual(readEtcd(asks, n1, host.options()).settings, {
    ETCD_NAME: "n1",
    ETCD_X: "as it was started",
  });
  assert.doesNotMatch(JSON.stringify(asks), /secret/);
});

Deno.test("a setting that a running process was not started with is not in effect; a stopped one will take it", async () => {
  await using host = new EtcdHost(healthy);
  host.write("etc/env", "ETCD_X=new\nETCD_INITIAL_CLUSTER_STATE=existing\n");
  const settings = async () => (await host.look()).settings;
  assert.deepEqual(await settings(), {
    ETCD_X: "new",
    ETCD_INITIAL_CLUSTER_STATE: "existing",
    unheard: "yes",
  });
  await host.start({
    ETCD_DATA_DIR: host.path("data"),
    ETCD_LISTEN_CLIENT_URLS: "http://127.0.0.1:1",
    ETCD_INITIAL_CLUSTER_STATE: "new",
  });
  assert.deepEqual(await settings(), { ETCD_INITIAL_CLUSTER_STATE: "existing" });
});

Deno.test("peers are asked at their own URLs, voters by a read and learners by their status", async () => {
  await using host = new EtcdHost(healthy);
  const peer = (id: string, role: RecordedMember["role"], clientUrls: readonly string[]): RecordedMember => ({
    id,
    name: clientUrls.length === 0 ? "" : "x",
    role,
    peerUrls: ["http://x:2380"],
    clientUrls,
  });
  const members = [
    peer("c43a67ce07cdef7a", "voter", ["http://a:1", "http://b:1"]),
    peer("b2", "learner", ["http://c:1"]),
    peer("c3", "voter", []),
  ];
  const s = host.service(host.options());
  const { bytes } = await host.sh(askScript(s, s.askPeers(members, n1)));
  assert.deepEqual(s.readPeers(readAsks(bytes, s) ?? {}, members), {
    c43a67ce07cdef7a: "yes",
    b2: "unknown",
    c3: "no",
  });
  assert.deepEqual([...host.lines()].map((l) => l.replace(/^.*-w json /, "").trim()).sort(), [
    "3 http://a:1,http://b:1",
    "3 http://c:1",
  ]);
});

Deno.test("the check separates the file's settings from the process's, however the file ends", async () => {
  for (
    const [file, settings] of [
      ['  ETCD_A=1\nETCD_B="2 \\\n 3"\nP=secret-1\n', { ETCD_A: "1" }],
      ["ETCD_A=1\nETCD_L=it goes on \\", { ETCD_A: "1" }],
    ] as const
  ) {
    await using host = new EtcdHost(healthy);
    host.write("etc/env", file);
    const listen = { ETCD_LISTEN_PEER_URLS: "http://a:1" };
    await host.start({ ETCD_DATA_DIR: host.path("data"), ...listen, ETCD_A: "1", P: "secret-2\nETCD_X=y" });
    const asks = await host.answers();
    assert.deepEqual(readEtcd(asks, n1, host.options()).settings, settings);
    assert.doesNotMatch(JSON.stringify(asks), /secret/);
  }
});

Deno.test("only a running binary that differs from the former one counts as an unconfirmed upgrade", async () => {
  await using host = new EtcdHost(healthy);
  const options = { ...host.options(), binary: host.path("bin/etcd") };
  const former = host.path("bin/etcd.quorate-former");
  const age = async () => (await host.answers(options)).age?.out;
  assert.equal(await age(), undefined);
  host.program("etcd.quorate-former", "echo etcd Version: 3.5.29\n");
  assert.equal(await age(), "0", "nothing runs");
  const pid = await host.run();
  assert.match(await age() ?? "", /^\d+\n$/);
  Deno.removeSync(former);
  Deno.copyFileSync(`/proc/${pid}/exe`, former);
  assert.equal(await age(), undefined, "the new one is installed and was not started yet");
});

Deno.test("another etcd's data inside a member's directory is reported, and prevents its removal", async () => {
  await using host = new EtcdHost(healthy);
  host.write("data/events/member/snap/db", "");
  assert.equal((await host.look()).settings?.nested, undefined, "a copy that nobody uses is in nobody's way");
  await host.start({ ETCD_DATA_DIR: host.path("data/events") });
  const facts = await host.look();
  const inner = host.path("data/events");
  assert.equal(facts.settings?.nested, inner);
  assert.equal(facts.settings.ETCD_DATA_DIR, undefined, "what the other one runs with is not this member's");
  assert.ok(facts.notices.some((n) => n.text.includes(`with its data in ${inner}`)));
  const told = (change: Change) =>
    unmovableData(host.options(), change, { nodes: { n1: facts } } as unknown as Observation);
  assert.match(
    told({ case: "retire", node: n1 })?.unblock ?? "",
    /^on n1, follow .*move-data` for that other etcd, from \S+\/events /,
  );
  assert.equal(told({ case: "restart", nodes: [n1] }), undefined);
});

Deno.test("a member's data one folder below the configured directory is not taken for another etcd's", async () => {
  await using host = new EtcdHost(healthy);
  host.write("data/default/member/snap/db", "");
  const pid = await host.start({ ETCD_DATA_DIR: host.path("data/default") });
  const group = /^0::(.*)$/m.exec(Deno.readTextFileSync(`/proc/${pid}/cgroup`))?.[1] ?? "";
  host.unit({ LoadState: "loaded", ActiveState: "active", MainPID: `${pid}`, ControlGroup: group });
  const { settings, data } = await host.look();
  assert.deepEqual([settings?.nested, settings?.["--data-dir"], data.state], [
    undefined,
    undefined,
    "unknown",
  ]);
  assert.match(data.why ?? "", /^the service uses .*\/data\/default, but Quorate expects /);
});

Deno.test("a member whose log is outside its data directory is reported, and not removed", () => {
  const refused = (wal: string, change: Change) => {
    const settings = { ETCD_WAL_DIR: wal };
    return unmovableData(options, change, { nodes: { n1: { settings } } } as unknown as Observation)?.reason;
  };
  const reason = { kind: "unsupported", what: "logElsewhere", node: "n1" };
  assert.deepEqual(refused("/wal", { case: "retire", node: n1 }), reason);
  assert.equal(refused("/wal/", { case: "add", node: n1 }), undefined, "200c7f0 did that, too");
  assert.equal(refused(`${options.dataDir}/member/wal/`, { case: "add", node: n1 }), undefined);
  assert.equal(refused("", { case: "add", node: n1 }), undefined);
});

Deno.test("the advice moves only a log that walDir cannot name, and only to etcd's default directory", () => {
  const advice = (log: string): string =>
    layoutProblem({ ETCD_WAL_DIR: log }, { ...options, dataDir: "/data", walDir: "/other" })?.unblock ?? "";
  assert.match(advice("/wal"), /^set options\.walDir: \/wal /);
  assert.doesNotMatch(advice("/wal"), /stop etcd/);
  assert.match(advice("/data/log"), /move-data` from \/data\/log to \/data\/member\/wal,/);
  assert.match(advice("/data/log"), /remove options\.walDir/);
});
