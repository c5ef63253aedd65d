/**
 * Tests which hosts an adoption probes, when it stops, and which config it chooses. Hosts and plans are
 * faked.
 */
import assert from "node:assert/strict";
import { assess } from "../../../../src/classify/assessment/assess.ts";
import type { Assessment } from "../../../../src/model/problems/assessment.ts";
import type { Contradiction } from "../../../../src/model/problems/contradiction.ts";
import { etcd } from "../../../../plugins/etcd/mod.ts";
import { zookeeper } from "../../../../plugins/zookeeper/mod.ts";
import { adopt, type Adopting, type From, type Refused } from "../../../../src/features/adopt/adopt.ts";
import type { Fleet, Reply, Trouble } from "../../../../src/model/io/fleet.ts";
import type { ServiceView } from "../../../../src/model/facts/node.ts";
import type { Member, Observation } from "../../../../src/model/facts/observation.ts";
import type { Readiness } from "../../../../src/model/problems/readiness.ts";
import type { ServicePlan } from "../../../../src/model/runs/plan.ts";
import type { Surveyed } from "../../../../src/playbook/contract/plugin.ts";
import { discoveryOf, stopOn } from "../../../../src/playbook/checks/remarks.ts";
import { assessUnmanaged } from "../../../../src/classify/assessment/before_adoption.ts";
import { unmanagedScreen } from "../../../../src/features/adopt/report.ts";
import { ink } from "../../../../src/report/lines.ts";
import { unreached } from "../../../../src/node/parse.ts";
import { cluster, input, target } from "../../../unit/core_samples.ts";
import { n1, view } from "../../../unit/node/host.ts";
import type { SshTarget } from "../../../../src/ssh/config/settings.ts";

const encoder = new TextEncoder();

/**
 * Builds a host's reply to the adoption probes, from the output of each probe by plugin. Every probe succeeds
 * except `manifest`.
 */
function document(probes: Readonly<Record<string, Readonly<Record<string, string>>>>): Reply {
  const services = [...Object.entries(probes).map(([name, answers]) => partOf(name, answers)), 0];
  const text = JSON.stringify({ quorate: 1, time: "1", begun: "1", ended: "1", missing: [0], services });
  return { kind: "exited", code: 0, stdout: encoder.encode(`\n${text}\n`), stderr: new Uint8Array() };
}
function partOf(name: string, answers: Readonly<Record<string, string>>) {
  const parts = Object.entries({ ...answers, manifest: "" }).flatMap(([name, out]) => [
    [`${name}.code`, name === "manifest" ? "1\n" : "0\n"],
    [`${name}.err`, ""],
    [`${name}.out`, out],
  ]);
  const files = [...parts.map(([name, text]) => [name, encoder.encode(text).length]), 0];
  const bytes = encoder.encode(parts.map(([, text]) => text).join("")).toBase64();
  return { name, files, bytes };
}

const running = (n: number, uid = "0", besides: Readonly<Record<string, string>> = {}): Reply =>
  document({ zookeeper: { uid: `${uid}\n`, processes: "", ...besides }, etcd: etcdOn(n, uid) });
const etcdOn = (n: number, uid: string) => ({
  uid: `${uid}\n`,
  hostname: `n${n}\n`,
  etcdctl: "/usr/bin/etcdctl\n",
  processes: "77 host etcd.service\n",
  "started.77": `ETCD_DATA_DIR=/var/lib/etcd\nETCD_INITIAL_ADVERTISE_PEER_URLS=https://10.0.0.1${n}:2380\n` +
    "ETCD_ADVERTISE_CLIENT_URLS=https://10.0.0.11:2379\nETCD_CERT_FILE=/pki/s.crt\nETCD_KEY_FILE=/pki/s.key\n" +
    "ETCD_TRUSTED_CA_FILE=/pki/ca.crt\nETCD_PEER_CERT_FILE=/pki/p.crt\nETCD_PEER_KEY_FILE=/pki/p.key\n--\netcd\n",
  "unit.77": "User=etcd\n",
  "names.77": "- /etc/default/etcd\n",
});
const troubled = (code: Trouble["code"]): Reply => ({
  kind: "unreachable",
  trouble: { code, detail: `it says ${code}`, unblock: "put it right" },
});

const member = (n: number, more: Partial<Member> = {}): Member => ({
  id: `a${n}`,
  name: `n${n}`,
  node: undefined,
  role: "voter",
  peerUrls: [`https://10.0.0.1${n}:2380`],
  clientUrls: [`https://10.0.0.1${n}:2379`],
  leader: false,
  health: "healthy",
  caughtUp: "no",
  version: "3.5.30",
  ...more,
});

const planned = (seen: Partial<Observation>, refusals: ServicePlan["refusals"] = []): ServicePlan => ({
  name: "etcd",
  plugin: "etcd",
  case: "steady",
  changes: [],
  refusals,
  seen: {
    service: "etcd",
    at: 0,
    members: [member(1, { node: "n1" }), member(2), member(3)],
    clusterId: "c1",
    state: "held",
    quorum: { voters: 3, healthy: 3, needed: 2, margin: 1 },
    nodes: {},
    conflicts: [],
    ...seen,
  },
});

interface World {
  readonly readiness?: (text: string) => Readiness;
  readonly hosts: Readonly<Record<string, Reply>>;
  readonly plan?: (text: string) => ServicePlan | Refused;
  readonly disks?: Readonly<Record<string, Surveyed>>;
  /** The kind of service that the operator specifies. */
  readonly service?: string;
}

/** Runs an adoption, and returns its result and a record of its actions. */
async function adopting(
  { hosts, plan = () => planned({}), readiness, service, disks = {} }: World,
  ...from: readonly string[]
) {
  const asked: SshTarget[] = [];
  const texts: string[] = [];
  let open = 0;
  const plugins = [etcd, zookeeper].filter((p) => service === undefined || p.name === service);
  const outside: Adopting = {
    plugins: plugins.map((p) => ({
      name: p.name,
      adopt: discoveryOf(p.adopt ?? assert.fail(`${p.name} adopts`)),
    })),
    fleet(targets) {
      open++;
      asked.push(...targets);
      const never = (): never => assert.fail("an adoption only runs its probe");
      const fleet: Fleet = {
        run: (name) => {
          const target = targets.find((t) => t.name === name);
          return Promise.resolve(
            hosts[target?.ssh.become === undefined ? target?.host ?? "" : `sudo ${target.host}`] ??
              troubled("unreachable"),
          );
        },
        lock: never,
        fetch: never,
        close: () => Promise.resolve(void open--),
      };
      return fleet;
    },
    plan(text) {
      texts.push(text);
      return Promise.resolve(plan(text));
    },
    survey: () => Promise.resolve(disks),
    readiness: (text) => Promise.resolve(readiness?.(text)),
  };
  const named = from.map((host): From => ({ text: host, host, user: undefined, port: undefined }));
  const end = await adopt(outside, named, {});
  assert.equal(open, 0, "every connection was closed");
  return { end, texts, asked: asked.map((t) => t.host) };
}
type End = Awaited<ReturnType<typeof adopt>>;
const textOf = (end: End): string => end.kind === "config" ? end.text : assert.fail(end.kind);
const absent = unreached(n1, { kind: "lost", detail: "" });
const three = { n1: running(1), "10.0.0.12": running(2), "10.0.0.13": running(3) };

Deno.test("adoption finds the other hosts in the member list of the named host", async () => {
  const { end, asked, texts } = await adopting({ hosts: three }, "n1");
  assert.deepEqual(asked, ["n1", "10.0.0.12", "10.0.0.13"]);
  assert.equal(end.kind, "config");
  assert.match(texts.at(-1) ?? "", /n2: \{ host: 10\.0\.0\.12 \} # member n2, a2\n/);
});

Deno.test("adoption stops at once if it cannot query a named host", async () => {
  const { end, texts } = await adopting({ hosts: { n1: troubled("hostKeyUnknown") } }, "n1");
  assert.equal(end.kind, "unreached");
  assert.deepEqual(end.remarks.map((r) => r.unblock), ["put it right"]);
  assert.deepEqual(texts, []);
});

Deno.test("adoption stops if a member's host has an unknown key or refuses the login", async () => {
  for (const code of ["hostKeyUnknown", "hostKeyChanged", "authRefused"] as const) {
    const { end } = await adopting({ hosts: { ...three, "10.0.0.13": troubled(code) } }, "n1");
    assert.equal(end.kind, "unreached", code);
    assert.match(end.remarks[0]?.evidence ?? "", /^member n3 at 10\.0\.0\.13 cannot be checked/);
  }
});

Deno.test("a member's host that is down gets its entry, with a comment and a note", async () => {
  const { end } = await adopting({ hosts: { ...three, "10.0.0.13": troubled("unreachable") } }, "n1");
  assert.equal(end.kind, "config");
  if (end.kind !== "config") return;
  assert.deepEqual(end.unseen, ["n3"]);
  assert.match(end.text, /n3: \{ host: 10\.0\.0\.13 \} # member n3, a3; NOT CHECKED/);
  assert.match(end.remarks.at(-1)?.evidence ?? "", /^n3 was not checked/);
  assert.match(end.remarks.at(-1)?.unblock ?? "", /--from HOST/);
});

// https://github.com/etcd-io/etcd/issues/2780
Deno.test("a member that is not running gets the options of the others, with a comment and a note", async () => {
  const stopped = document({ zookeeper: {}, etcd: { uid: "0\n", hostname: "third\n", processes: "" } });
  const { end } = await adopting({ hosts: { ...three, "10.0.0.13": stopped } }, "n1");
  assert.match(textOf(end), /third: \{ host: 10\.0\.0\.13 \} # member n3, a3; NOT RUNNING/);
  assert.match(end.remarks.at(-1)?.evidence ?? "", /^the member on third is not running/);

  const facts = cluster(target("n1", "n1"), "n1").nodes.n1;
  assert.ok(facts?.reached);
  const unread = { uid: "0\n", hostname: "third\n", processes: "" };
  for (
    const [units, unit, kind] of [
      ["", { load: "not-found" }, "config"],
      ["01 host own.service wanted\n", {}, "config"],
      ["01 host own.service wanted\n", { load: "not-found" }, "unkeepable"],
      ["01 host etcd.service idle\n02 container own.service idle\n", { enabled: "disabled" }, "unkeepable"],
    ] as const
  ) {
    const plan = () => planned({ nodes: { third: { ...facts, unit: { ...facts.unit, ...unit } } } });
    const hosts = { ...three, "10.0.0.13": document({ etcd: { ...unread, stopped: units } }) };
    assert.equal((await adopting({ hosts, plan }, "n1")).end.kind, kind, units);
  }
});

Deno.test("adoption retries with sudo if the login is not root, and records that in the config", async () => {
  const hosts = {
    n1: running(1, "1000"),
    "sudo n1": running(1),
    "sudo 10.0.0.12": running(2),
    "sudo 10.0.0.13": running(3),
  };
  const { end, asked } = await adopting({ hosts }, "n1");
  assert.deepEqual(asked, ["n1", "n1", "10.0.0.12", "10.0.0.13"]);
  assert.match(textOf(end), /^ssh: \{ become: sudo \}$/m);
});

Deno.test("credentials are tried one after another: the first config whose plan only latches is taken", async () => {
  const refused = planned({}, [{ rule: "S24", evidence: "bad certificate", unblock: "" }]);
  const plan = (text: string) =>
    text.includes("clientCert: /pki/p.crt") ? planned({}) : { ...refused, seen: planned({}).seen };
  const { end } = await adopting({ hosts: three, plan }, "n1");
  assert.match(textOf(end), /clientCert: \/pki\/p\.crt/);
});

Deno.test("credentials without the rights for a repair give way to others, or get a note", async () => {
  const about = { check: "root-role", node: "n1", neededFor: ["repair"] } as const;
  const adoptedIf = async (hasRights: (text: string) => boolean) =>
    (await adopting({
      hosts: three,
      readiness: (text) => ({
        checkedMs: 0,
        results: hasRights(text)
          ? []
          : [{ ...about, result: "fails", evidence: "no role", unblock: "grant it" }],
      }),
    }, "n1")).end;
  const better = await adoptedIf((text) => text.includes("clientCert:"));
  assert.match(textOf(better), /clientCert: \/pki\/p\.crt/);
  const note = { kind: "note", evidence: "repair would fail on n1: no role", unblock: "grant it" };
  assert.deepEqual((await adoptedIf(() => false)).remarks.at(-1), note);
});

Deno.test("an expired certificate is to be renewed, not replaced by other credentials", async () => {
  const expiry = { path: "/pki/s.crt", use: "server", untilMs: 0, state: "expired", managed: false } as const;
  const { nodes = {} } = nodeSays({ local: "unknown", trouble: "/pki/s.crt expired" });
  const notices = [{ code: "certificate", text: "", expiry }];
  const expired = Object.values(nodes).map((f) => [f.node, { ...f, notices }]);
  const plan = () => planned({ nodes: Object.fromEntries(expired), state: "lost" });
  const { end } = await adopting({ hosts: three, plan }, "n1");
  assert.match(textOf(end), /UNCONFIRMED/);
  assert.match(end.remarks[0]?.unblock ?? "", /^replace the expired certificates/);
});

Deno.test("if every candidate config would change the cluster, adoption offers the likeliest with its plan", async () => {
  const refusals = [{ rule: "S24", evidence: "bad certificate", unblock: "" }] as const;
  const { end } = await adopting({ hosts: three, plan: () => planned({}, refusals) }, "n1");
  assert.deepEqual(end.kind === "config" ? end.plan.refusals : [], refusals);
  assert.doesNotMatch(textOf(end), /clientCert:/);
});

Deno.test("adoption stops if a named host is not in the first host's cluster", async () => {
  const { end } = await adopting({ hosts: { ...three, n9: running(9) } }, "n1", "n9");
  assert.equal(end.kind, "unkeepable");
  assert.match(end.remarks[0]?.evidence ?? "", /^n9: it does not run a member/);
});

// https://github.com/canonical/microceph/issues/232
Deno.test("a stopped member that has moved to another address is found by its name", async () => {
  const moved = document({ zookeeper: {}, etcd: { uid: "0\n", hostname: "n3\n", processes: "" } });
  const hosts = { n1: running(1), "10.0.0.12": running(2), "10.0.0.113": moved };
  const { end } = await adopting({ hosts }, "n1", "10.0.0.113");
  assert.match(textOf(end), /n3: \{ host: 10\.0\.0\.113\b.*# member n3, a3; NOT RUNNING/);
});

const nodeSays = (more: Partial<ServiceView>): Partial<Observation> => ({
  members: [],
  nodes: { n1: { ...absent, reached: true, view: view(more) } },
});

Deno.test("adoption stops with an explanation if etcd needs credentials, or was never written to", async () => {
  const end = async (seen: Partial<Observation>) =>
    (await adopting({ hosts: three, plan: () => planned(seen) }, "n1")).end;
  const auth = await end({ ...nodeSays({ local: "yes", trouble: "user name is empty" }), state: "lost" });
  assert.deepEqual([auth.kind, auth.remarks.map((r) => r.evidence)], [
    "unkeepable",
    ["the service runs and may be serving, but Quorate cannot read its member list. n1: user name is empty"],
  ]);
  assert.match(auth.remarks[0]?.unblock ?? "", /--option ctlEnv/);
  const untouched = await end({ ...nodeSays({ pristine: "yes" }), state: "never-formed" });
  assert.match(untouched.remarks[0]?.evidence ?? "", /only the package's default setup/);
});

Deno.test("a member that follows a dead leader is an outage, and gets a config", async () => {
  const identity = { clusterId: "c", memberId: "1" };
  const follows = (leaderId: string | undefined) =>
    planned({ ...nodeSays({ local: "yes", linearizable: "unknown", identity, leaderId }), state: "lost" });
  assert.match(
    textOf((await adopting({ hosts: three, plan: () => follows(undefined) }, "n1")).end),
    /UNCONFIRMED/,
  );
  assert.equal((await adopting({ hosts: three, plan: () => follows("3") }, "n1")).end.kind, "unkeepable");
});

/** The plan of a config in which only these nodes serve; the others report their own member lists. */
const onlyServing =
  (serving: readonly string[], members = [1, 2, 3].map((n) => member(n))) => (text: string) => {
    const names = ["n1", "n2", "n3"].filter((name) => text.includes(`\n  ${name}: {`));
    const nodes = Object.fromEntries(names.map((node) => [node, {
      ...absent,
      node,
      reached: true,
      view: view(serving.includes(node) ? {} : { local: "no", trouble: "no leader", members }),
    }]));
    return names.some((name) => serving.includes(name))
      ? planned({ nodes, members: members.map((m) => names.includes(m.name) ? { ...m, node: m.name } : m) })
      : planned({ nodes, members: [], state: "lost" });
  };

Deno.test("if the named member is out, the member list is read from the others", async () => {
  const { end } = await adopting({ hosts: three, plan: onlyServing(["n2", "n3"]) }, "n1");
  assert.match(textOf(end), /members: \[n1, n2, n3\]/);
  assert.match(end.remarks[0]?.evidence ?? "", /^the other members hold the quorum.*n1: no leader$/);
});

Deno.test("a follower that cannot prove the quorum leads to its leader, and is not reported as out", async () => {
  const members = [1, 2, 3].map((n) => member(n));
  const identity = { clusterId: "c1", memberId: "a1" };
  const follower = nodeSays({ local: "yes", linearizable: "unknown", identity, leaderId: "a2", members });
  const plan = (text: string) =>
    text.includes("\n  n2: {")
      ? onlyServing(["n1", "n2", "n3"])(text)
      : planned({ ...follower, state: "unknown" });
  const { end } = await adopting({ hosts: three, plan }, "n1");
  assert.match(textOf(end), /members: \[n1, n2, n3\]/);
  assert.doesNotMatch(JSON.stringify(end.remarks), /hold the quorum/);
});

/** The probe's reply for an etcd member whose unit is stopped. */
const stoppedOn = (n: number, peers = ""): Reply => {
  const answers = Object.entries(etcdOn(n, "0")).map(([key, out]) => [key.replace(".77", ".01"), out]);
  const own = {
    ...Object.fromEntries(answers),
    processes: "",
    stopped: "01 host etcd.service wanted\n",
    "unit.01": "ActiveState=failed\n",
  };
  const list = peers.split("").map((one) => `n${one}=https://10.0.0.1${one}:2380`).join();
  return document({ etcd: { ...own, "started.01": `ETCD_INITIAL_CLUSTER=${list}\n${own["started.01"]}` } });
};
const disk = (index: bigint, ...members: readonly number[]): Surveyed => ({
  log: { term: 2n, index },
  answering: [],
  members: members.map((n) => member(n)),
});

Deno.test("without a quorum the config has every listed member, also one that is down, and forbids a bootstrap", async () => {
  for (const hosts of [three, { n1: running(1) }, { n1: stoppedOn(1), "10.0.0.12": stoppedOn(2) }]) {
    const { end } = await adopting({ hosts, plan: onlyServing([]) }, "n1");
    assert.match(textOf(end), /# UNCONFIRMED: .*\n.* are untested\.\n {4}members: \[n1, n2, n3\]/);
    assert.match(textOf(end), /\n {4}existing: true /);
  }
  const withQuorum = textOf((await adopting({ hosts: three }, "n1")).end);
  assert.doesNotMatch(withQuorum, /UNCONFIRMED/);
  assert.match(withQuorum, /\n {4}existing: true /);
});

// https://github.com/canonical/microceph/issues/570
Deno.test("without a quorum, a stopped member at a new address is found by its name", async () => {
  const at = (n: number, address: string) => member(n, { peerUrls: [`https://${address}:2380`] });
  const endWith = async (...members: readonly Member[]) => {
    const disks = { n1: { ...disk(9n), members } };
    const plan = () => planned({ nodes: { n1: { ...absent, reached: true } }, members: [], state: "lost" });
    return (await adopting({ hosts: { n1: stoppedOn(1, "1") }, disks, plan }, "n1")).end;
  };
  assert.match(textOf(await endWith(at(1, "10.0.9.1"), member(2))), /n1: \{ host: n1\b.*# member n1, a1/);
  assert.equal((await endWith(member(2), member(3))).kind, "unkeepable");
  // A match by address takes precedence over a match by name.
  assert.match(textOf(await endWith(at(1, "10.0.9.1"), at(2, "10.0.0.11"))), /host: n1\b.*# member n2, a2/);
});

Deno.test("the list in the newest data counts, then the settings; a host that only an older list names is left out", async () => {
  const hosts = { n1: stoppedOn(1, "125"), "10.0.0.12": stoppedOn(2), "10.0.0.14": stoppedOn(4) };
  const membersWith = async (disks: Readonly<Record<string, Surveyed>>) =>
    /members: \[(.*)\]/.exec(textOf((await adopting({ hosts, disks, plan: onlyServing([], []) }, "n1")).end))
      ?.[1];
  assert.equal(await membersWith({ n1: disk(5n, 1, 2, 3), n2: disk(9n, 1, 2, 4) }), "n1, n2, n4");
  assert.equal(await membersWith({ n1: disk(9n, 1, 2, 3), n2: disk(9n, 1, 2, 4) }), "n1, n2, n3, n4");
  assert.equal(await membersWith({}), "10.0.0.15, n1, n2");
  const doubtsWith = async (disks: Readonly<Record<string, Surveyed>>) => {
    const { end } = await adopting({ hosts, disks, plan: onlyServing([], []) }, "n1");
    return end.kind === "config" ? end.doubts.map(({ evidence }) => evidence).join() : assert.fail(end.kind);
  };
  assert.match(await doubtsWith({}), /may have other members/);
  assert.doesNotMatch(await doubtsWith({ n1: disk(9n, 1, 2, 4) }), /may have other members/);
});

Deno.test("credentials that no member can test are a peer's, because a server's certificate may not be for clients", async () => {
  const hosts = { n1: stoppedOn(1, "12"), "10.0.0.12": stoppedOn(2) };
  assert.match(
    textOf((await adopting({ hosts, plan: onlyServing([], []) }, "n1")).end),
    /clientCert: \/pki\/p\.crt/,
  );
});

Deno.test("an unsupported release is the only obstacle, and is checked with a read-only config", async () => {
  const old = document({
    etcd: { ...etcdOn(1, "0"), "started.77": "", "version.77": "etcd Version: 3.3.25\n" },
  });
  const { end, texts } = await adopting({ hosts: { n1: old } }, "n1");
  assert.match(end.remarks.map((r) => r.evidence).join(), /^n1: etcd 3\.3\.25 is not supported[^:]*$/);
  assert.ok(end.kind === "unkeepable" && end.provisional);
  assert.deepEqual(texts.map((text) => text.includes("readOnly:")), [true]);
});

Deno.test("member lists that differ in the same way at each check are reported as a lasting difference", async () => {
  const nodes = Object.fromEntries([1, 2].map((n) => [`n${n}`, {
    ...absent,
    node: `n${n}`,
    view: view({ members: [member(n)] }),
  }]));
  const reason = { kind: "listsDiffer", nodes: ["n1", "n2"] } as const;
  const conflicts = [{ rule: "S2", evidence: "", unblock: "", reason }] as const;
  const differ = planned({ nodes, conflicts });
  const { end } = await adopting({ hosts: three, plan: () => differ }, "n1");
  assert.equal(end.kind, "unkeepable");
  assert.match(end.remarks[0]?.evidence ?? "", /n1 has a1=https:\/\/10\.0\.0\.11:2380; n2 has a2=/);
  assert.match(end.remarks[0]?.unblock ?? "", /^all members follow the same leader: .*one member at a time/);
  let checks = 0;
  const passing = await adopting({ hosts: three, plan: () => ++checks === 1 ? differ : planned({}) }, "n1");
  assert.equal(passing.end.kind, "config");
});

Deno.test("a member that may follow another leader gets the list of the others only with a proof, or without its data", async () => {
  const nodes = Object.fromEntries([1, 2, 3].map((n) => [`n${n}`, {
    ...absent,
    node: `n${n}`,
    view: view({ members: n === 3 ? [member(1)] : [member(1), member(2)], term: n === 3 ? 9n : 1n }),
  }]));
  const reason = { kind: "listsDiffer", nodes: ["n1", "n3"] } as const;
  const plan = () => planned({ nodes, conflicts: [{ rule: "S2", evidence: "", unblock: "", reason }] });
  const { end } = await adopting({ hosts: three, plan }, "n1");
  assert.match(
    end.remarks[0]?.unblock ?? "",
    /^the members on n3 may belong to another cluster than n1, n2\. Check .* before you change any list\. .*move-data-aside` for .* on n3\./,
  );
});

Deno.test("a member that works and has not answered in time is asked again", async () => {
  const late = planned({ ...nodeSays({ local: "yes", linearizable: "unknown" }), state: "lost" });
  let looks = 0;
  const plan = () => ++looks === 1 || looks === 3 ? late : planned({});
  const { end, texts } = await adopting({ hosts: three, plan }, "n1");
  assert.equal(end.kind, "config");
  assert.deepEqual(texts.length, 4, "the record and the first plan, each the second time");
});

Deno.test("adoption reports a generated config that is invalid, and writes no file", async () => {
  const wrong: Refused = {
    kind: "unkeepable",
    remarks: [{ kind: "stop", evidence: "not valid", unblock: "" }],
  };
  const { end } = await adopting({ hosts: three, plan: () => wrong }, "n1");
  assert.deepEqual(end, { ...wrong, service: "etcd", provisional: undefined });
});

Deno.test("adoption detects the service on the hosts, and asks if it finds several or none", async () => {
  const both = running(1, "0", { processes: "88 host zk.service\n" });
  const { end, texts } = await adopting({ hosts: { ...three, n1: both } }, "n1");
  assert.deepEqual([end.kind, texts], ["unkeepable", []]);
  assert.deepEqual(end.remarks.map((r) => [r.evidence, r.unblock]), [[
    "n1: etcd and zookeeper run there",
    "choose one with --service etcd or --service zookeeper; each service can have its own config",
  ]]);
  const told = await adopting({ hosts: { ...three, n1: both }, service: "etcd" }, "n1");
  assert.equal(told.end.kind, "config");
  const other = await adopting({ hosts: { n1: both }, service: "zookeeper" }, "n1");
  assert.match(other.end.remarks[0]?.evidence ?? "", /Quorate cannot read how ZooKeeper was started/);
  const none = document({ etcd: { uid: "0\n", processes: "" }, zookeeper: { uid: "0\n", processes: "" } });
  const nothing = await adopting({ hosts: { n1: none, n2: none } }, "n1", "n2");
  assert.equal(nothing.end.remarks[0]?.evidence, "n1 and n2: no etcd and no zookeeper runs there");
});

Deno.test("adoption leaves observers out of the config", async () => {
  const members = [...planned({}).seen.members, member(9, { role: "observer" })];
  const { end, asked } = await adopting({ hosts: three, plan: () => planned({ members }) }, "n1");
  assert.equal(end.kind, "config");
  assert.equal(asked.length, 3);
});

Deno.test("adoption passes on the notices about the version from its first check", async () => {
  const facts = { ...absent, reached: true };
  const version = { code: "version", text: "etcd 3.5.12 may lose data" } as const;
  const notices = [version, { code: "disk", text: "full" }] as const;
  const seen = { nodes: { n1: { ...facts, notices } } };
  const { end } = await adopting({ hosts: three, plan: () => planned(seen) }, "n1");
  assert.deepEqual(end.remarks.map((r) => r.evidence), ["etcd 3.5.12 may lose data"]);
});

// https://github.com/kafka-dev/kafka/issues/106
Deno.test("what would prevent a quorum after a stop of all members is reported once", async () => {
  const facts = { ...absent, reached: true, notices: [{ code: "coldStart", text: "no quorum" }] } as const;
  const seen = { nodes: { n1: facts, n2: { ...facts, node: "n2" } } };
  const { end } = await adopting({ hosts: three, plan: () => planned(seen) }, "n1");
  assert.deepEqual(end.remarks.map((r) => r.evidence), ["no quorum"]);
});

// https://github.com/etcd-io/etcd/issues/6103
Deno.test("a peer that serves a cluster of its own is not taken for the cluster of the named host", async () => {
  const plan = (text: string) =>
    planned(
      text.includes("10.0.0.12")
        ? { members: [member(2, { node: "n2" })] }
        : { ...nodeSays({ local: "no", members: [member(1), member(2)] }), state: "lost" },
    );
  const { end } = await adopting({ hosts: three, plan }, "n1");
  assert.equal(end.kind, "unkeepable");
  assert.match(
    end.remarks[0]?.evidence ?? "",
    /lead to n2, where a cluster serves that has no member on n1$/,
  );
  assert.match(
    end.remarks[0]?.unblock ?? "",
    /whether the cluster on n2 has your data.* which of the two clusters/,
  );
});

// https://github.com/ceph/ceph/pull/43744
Deno.test("from a host whose join is unfinished, the advice leads to the cluster, and stops nothing", async () => {
  const probing = view({ local: "no", neverJoined: true, members: [member(1), member(2)] });
  const joiner = { ...absent, reached: true, latch: "none", view: probing } as const;
  const plan = (text: string) =>
    planned(
      text.includes("10.0.0.12")
        ? { members: [member(2, { node: "n2" })] }
        : { members: [], nodes: { n1: joiner }, state: "lost" },
    );
  const { end: { remarks: [remark] } } = await adopting({ hosts: three, plan }, "n1");
  assert.match(remark?.evidence ?? "", /The join of n1 is unfinished/);
  assert.equal(
    remark?.unblock,
    "to see the cluster itself, run the command again with --from 10.0.0.12 instead",
  );
});

// https://github.com/etcd-io/etcd/issues/4789
Deno.test("no config is generated from a fact that another one contradicts", async () => {
  const kindWith = async (about: Contradiction["reason"]["about"]) => {
    const problem: Contradiction = {
      rule: "node",
      evidence: "two facts",
      unblock: "decide",
      reason: { kind: "contradiction", about, nodes: ["n3"] },
    };
    const assessment: Assessment = { ...assess(healthy), problems: [problem] };
    const { end } = await adopting({ hosts: three, plan: () => ({ ...planned({}), assessment }) }, "n1");
    return end.kind === "config" ? end.kind : end.remarks.map(({ evidence }) => evidence).join();
  };
  const healthy = input(target("n1"), cluster(target("n1"), "n1"));
  const found = await Promise.all(
    (["process", "ports", "majority", "ids", "versions"] as const).map(kindWith),
  );
  assert.deepEqual(found, ["two facts", "two facts", "two facts", "config", "config"]);
});

Deno.test("hosts with the same obstacle get one problem", async () => {
  const unread = (n: number) =>
    document({ etcd: { ...etcdOn(n, "0"), processes: "77 user etcd.service\n" } });
  const { end } = await adopting({ hosts: { n1: unread(1), n2: unread(2) } }, "n1", "n2");
  assert.deepEqual(end.remarks.map(({ nodes }) => nodes), [["n1", "n2"]]);
});

// https://github.com/jcustenborder/puppet-confluent/issues/84
Deno.test("hosts that each run alone are one problem, whose remedy loses data", async () => {
  const standalone = (n: number) =>
    document({
      zookeeper: {
        hostname: `n${n}\n`,
        processes: "77 host zookeeper.service\n",
        "started.77": "--\njava\n",
        "file.77": "/etc/zoo.cfg\n",
        "config.77": "dataDir=/srv/zk\nclientPort=2181\n",
      },
    });
  const onLoopback = (n: number) =>
    document({ etcd: { ...etcdOn(n, "0"), "started.77": "ETCD_DATA_DIR=/srv/etcd\n--\netcd\n" } });
  const alone = (n: number) => ({
    ...absent,
    node: `n${n}`,
    view: view({
      linearizable: "yes",
      members: [member(n)],
      identity: { clusterId: `c${n}`, memberId: `a${n}` },
    }),
  });
  const worlds: readonly World[] = [
    { hosts: { n1: standalone(1), n2: standalone(2) } },
    { hosts: { n1: onLoopback(1), n2: onLoopback(2) } },
    {
      hosts: { n1: running(1), n2: running(2) },
      plan: () => planned({ nodes: { n1: alone(1), n2: alone(2) } }),
    },
  ];
  for (const world of worlds) {
    const { end } = await adopting(world, "n1", "n2");
    assert.deepEqual(end.remarks.map(({ nodes, loses }) => [nodes, typeof loses]), [[
      ["n1", "n2"],
      "string",
    ]]);
  }
  const { end } = await adopting({ hosts: { n1: standalone(1), alias: standalone(1) } }, "n1", "alias");
  assert.deepEqual(end.remarks.map(({ nodes, loses }) => [nodes, loses]), [[["n1"], undefined]]);
});

// https://github.com/shakenfist/shakenfist/issues/688
Deno.test("a host that has lost its member's address gets its new one, but only in the same network", async () => {
  const nodes = { n1: { ...absent, reached: true, staleAddress: "10.0.0.11" } };
  const plan = () => planned({ nodes, members: [], state: "lost" });
  for (
    const [route, address] of [
      ["10.0.0.11 dev eth0 src 10.0.0.21 uid 0", "10.0.0.21"],
      ["10.0.0.11 via 192.0.2.1 dev eth1 src 192.0.2.7 uid 0", "10.0.0.11"],
      ["", "10.0.0.11"],
    ] as const
  ) {
    const hosts = { n1: document({ etcd: etcdOn(1, "0"), moved: { route } }) };
    const { end } = await adopting({ hosts, plan, disks: { n1: disk(9n, 1) } }, "n1");
    assert.equal(/address: (\S+)/.exec(textOf(end))?.[1], address);
  }
});

Deno.test("the remarks of a released plugin become problems", () => {
  const { read } = discoveryOf({
    probe: "",
    unread: "",
    runs: () => true,
    read: () => ({ addresses: [], options: [], remarks: [stopOn("n1")("it is odd", "fix it")] }),
  });
  assert.deepEqual(read([], {}).problems, [{ kind: "stop", evidence: "n1: it is odd", unblock: "fix it" }]);
});

Deno.test("members that all reject the login get one short screen, which says that they may be serving", async () => {
  const nodes = Object.fromEntries(
    ["n1", "n2", "n3"].map((
      node,
    ) => [node, {
      ...absent,
      node,
      reached: true,
      view: view({
        local: "yes",
        trouble: `no login at ${node}`,
        toQuery: "set ctlEnv",
        missingPathOption: "ctlEnv",
      }),
    }]),
  );
  const { end } = await adopting({
    hosts: three,
    plan: () => planned({ nodes, members: [], state: "unknown" }),
  }, "n1");
  assert.ok(end.kind === "unkeepable");
  const assessed = { service: end.service, ...assessUnmanaged(end.remarks) };
  assert.match(
    ink(unmanagedScreen(assessed), false),
    /^etcd: state unknown.*\n\nProblem .*may be serving[^:]* n1: no login at n1\.\nNext .*ctlEnv.*\n$/,
  );
  assert.match(
    ink(unmanagedScreen(assessed, { command: "quorate audit --from n1" }), false),
    /Then run:\n +quorate audit --from n1 --option ctlEnv=\/PATH\n$/,
  );
});

Deno.test("a guessed entry and an unproven identity are doubts, which init shows during an incident too", async () => {
  const { end } = await adopting({
    hosts: { ...three, "10.0.0.13": troubled("unreachable") },
    plan: () => planned({ notices: [{ code: "identity", text: "the identity of n2 is unproven" }] }),
  }, "n1");
  assert.ok(end.kind === "config");
  assert.match(end.doubts.map(({ evidence }) => evidence).join(), /n3 was not checked.*n2 is unproven/);
});

Deno.test("adopt() checks the other hosts if one named host is down", async () => {
  const { end, texts } = await adopting({ hosts: three }, "n1", "n9");
  assert.ok(end.kind === "unreached" && end.provisional);
  assert.match(texts.join(), /members: \[n1, n9\]/);
});

Deno.test("adopt() observes with defaults if the found options are invalid, and knows whom that misses", async () => {
  const nodes = { n1: { ...absent, reached: true, process: "no" } } as const;
  const invalid: Refused = { kind: "unkeepable", remarks: [] };
  const plan = (text: string) => text.includes("dataDir") ? invalid : planned({ nodes });
  const { end } = await adopting({ hosts: three, plan }, "n1");
  assert.deepEqual(end.kind === "unkeepable" && end.provisional?.missed, ["n1"]);
});

// https://github.com/autobase-tech/autobase/issues/809
Deno.test("adopt() asks for a wider search only until all hosts of the settings are named", async () => {
  const world = { hosts: { n1: stoppedOn(1, "12"), "10.0.0.12": stoppedOn(2) }, plan: onlyServing([], []) };
  const isGuessed = async (...from: readonly string[]) => {
    const { end } = await adopting(world, ...from);
    return end.kind === "config" ? end.areMembersGuessed : assert.fail(end.kind);
  };
  assert.deepEqual([await isGuessed("n1"), await isGuessed("n1", "10.0.0.12")], [true, false]);
});

Deno.test("adopt() stops at a guessed peer that refuses the login, and names a way without it", async () => {
  const hosts = { n1: stoppedOn(1, "12"), "10.0.0.12": troubled("authRefused") };
  const { end } = await adopting({ hosts, plan: onlyServing([], []) }, "n1");
  assert.equal(end.kind, "unreached");
  assert.match(end.remarks[0]?.unblock ?? "", /may be outdated.*`existing: true`/);
});

Deno.test("adopt() accepts the only member at localhost while it is down, so that it can be recovered", async () => {
  const members = [member(1, { peerUrls: ["https://localhost:2380"] })];
  const { end } = await adopting({ hosts: { n1: stoppedOn(1) }, plan: onlyServing([], members) }, "n1");
  assert.match(textOf(end), /address: localhost/);
});
