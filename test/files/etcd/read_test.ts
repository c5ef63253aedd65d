import assert from "node:assert/strict";
import { readEtcd, readPeers } from "../../../plugins/etcd/check/read.ts";
import { promotedIn } from "../../../plugins/etcd/check/member_list.ts";
import type { RecordedMember, ServiceView } from "../../../src/model/facts/node.ts";
import type { Asks } from "../../../src/playbook/contract/plugin.ts";
import { answered, n1 } from "../../unit/node/host.ts";
import { options, tls } from "../../unit/etcd/options.ts";
import { healthOf } from "../../../src/rules/quorum/s05_health.ts";
import { sampleNode } from "../../../src/plan/sample.ts";

/** Answers that were recorded from etcd itself, see `asks/`. */
const recorded = async (name: string): Promise<Asks> =>
  JSON.parse(await Deno.readTextFile(new URL(`../../unit/etcd/asks/${name}.json`, import.meta.url)));
const asks = Object.fromEntries(
  await Promise.all(
    ["3.4.23", "3.5.30"].flatMap((version) =>
      ["healthy", "no-quorum", "learner", "pristine", "auth", "stopped"].map(async (c) =>
        [`${version}-${c}`, await recorded(`${version}-${c}`)] as const
      )
    ),
  ),
);
const sight = (name: string, more: Asks = {}, given = options) =>
  readEtcd({ ...asks[name], ...more }, n1, given);
const viewIn = (name: string, more: Asks = {}, given = options): ServiceView => {
  const { view } = sight(name, more, given);
  assert.ok(view !== undefined);
  return view;
};

for (const version of ["3.4.23", "3.5.30"]) {
  Deno.test(`etcd ${version}: a healthy member reports its identity and the member list`, () => {
    const seen = sight(`${version}-healthy`);
    const { view } = seen;
    assert.deepEqual(view?.identity, { clusterId: "c8592717c8217af", memberId: "c43a67ce07cdef7a" });
    assert.deepEqual([view?.linearizable, view?.local, view?.pristine, view?.role], [
      "yes",
      "yes",
      "no",
      "voter",
    ]);
    assert.deepEqual(view?.members?.map((m) => `${m.id} ${m.name} ${m.role} ${m.peerUrls} ${m.clientUrls}`), [
      "515b7abf31d2d7ac n2 voter http://127.0.0.12:12380 http://127.0.0.12:12379",
      "bb042ece3475d63b n3 voter http://127.0.0.13:12380 http://127.0.0.13:12379",
      "c43a67ce07cdef7a n1 voter http://127.0.0.11:12380 http://127.0.0.11:12379",
    ]);
    assert.deepEqual([view?.version, seen.installed, view?.trouble], [version, version, undefined]);
    assert.ok(view?.members?.some((m) => m.id === view.leaderId));
    assert.deepEqual([view?.term, (view?.index ?? 0n) >= 8n], [2n, true]);
    assert.deepEqual(seen.disk, view?.identity);
    assert.equal(seen.dataPath, "/var/lib/etcd/d1");
  });

  Deno.test(`etcd ${version}: without a quorum the local status says so, and the read proves nothing`, () => {
    const view = viewIn(`${version}-no-quorum`);
    assert.deepEqual([view.linearizable, view.local, view.leaderId], ["unknown", "no", undefined]);
    assert.equal(view.trouble, "etcdserver: no leader");
    // etcd 3.4 lists the members from local state. In 3.5, the member list needs a quorum.
    assert.equal(view.members?.length, version === "3.4.23" ? 3 : undefined);
  });

  Deno.test(`etcd ${version}: a learner is judged by its status alone`, () => {
    const view = viewIn(`${version}-learner`);
    assert.deepEqual([view.role, view.linearizable, view.local, view.trouble], [
      "learner",
      "no",
      "yes",
      undefined,
    ]);
  });

  Deno.test(`etcd ${version}: a package's default instance is pristine until it is written to or managed`, () => {
    assert.equal(viewIn(`${version}-pristine`).pristine, "yes");
    const status = asks[`${version}-pristine`]?.status;
    const written = answered(status?.out.replace('"revision":1,', '"revision":2,') ?? "");
    assert.equal(viewIn(`${version}-pristine`, { status: written }).pristine, "no");
    const local = { ...n1, address: "localhost" };
    assert.equal(readEtcd(asks[`${version}-pristine`] ?? {}, local, options).view?.pristine, "no");
    assert.equal(viewIn(`${version}-pristine`, { get: answered("", 1) }).pristine, "unknown");
  });

  Deno.test(`etcd ${version}: a missing password is reported, and leaves the member's health unknown`, () => {
    const view = viewIn(`${version}-auth`);
    assert.equal(view.linearizable, "unknown");
    assert.match(
      view.trouble ?? "",
      /user name is empty.*options\.ctlEnv is not set/,
    );
    const named = viewIn(`${version}-auth`, {}, { ...options, ctlEnv: "/etc/ctl.env" });
    assert.match(named.trouble ?? "", /\/etc\/ctl\.env must be a file with ETCDCTL_USER/);
  });

  Deno.test(`etcd ${version}: a member that is stopped has no view, but its data and version are read`, () => {
    const seen = sight(`${version}-stopped`);
    assert.equal(seen.view, undefined);
    assert.deepEqual(seen.disk, { clusterId: "c8592717c8217af", memberId: "515b7abf31d2d7ac" });
    assert.equal(seen.installed, version);
  });
}

Deno.test("the status of etcd 3.6 yields its additional fields, and all fields of earlier versions", () => {
  const status = asks["3.5.30-healthy"]?.status?.out
    .replace('"version":"3.5.30"', '"version":"3.6.5"')
    .replace("}}]", ',"storageVersion":"3.6.0","dbSizeQuota":25000,"downgradeInfo":{}}}]');
  const seen = sight("3.5.30-healthy", { status: answered(status ?? "") });
  assert.deepEqual([seen.view?.version, seen.view?.local], ["3.6.5", "yes"]);
  assert.deepEqual(seen.notices.map((n) => n.text), [
    "the database of etcd has reached 81 % of its quota",
  ]);
});

Deno.test("a negative quota of etcd means no quota, and 0 means the default", () => {
  const full = asks["3.5.30-healthy"]?.status?.out.replace(/"dbSize":\d+/, '"dbSize":1900000000') ?? "";
  const told = (more: string, set?: string) =>
    sight("3.5.30-healthy", {
      status: answered(full.replace("}}]", `${more}}}]`)),
      env: answered(set === undefined ? "" : `ETCD_QUOTA_BACKEND_BYTES=${set}\n`),
    }).notices.filter((n) => n.code === "disk").length;
  assert.deepEqual([told(""), told("", "0"), told("", "-1"), told("", "8000000000")], [1, 1, 0, 0]);
  assert.deepEqual([told(',"dbSizeQuota":-1'), told(',"dbSizeQuota":2000000000', "-1")], [0, 1]);
});

Deno.test("an etcd user that may not read the status is advised to get the role root", () => {
  const status = answered("", 1, "Error: etcdserver: permission denied\n");
  assert.match(viewIn("3.5.30-healthy", { status }).trouble ?? "", /only to a user with the role root/);
});

Deno.test("etcd's alarms are reported, and do not make a member unhealthy", () => {
  const status = asks["3.5.30-healthy"]?.status?.out
    .replace("}}]", ',"errors":["memberID:14139728114674954106 alarm:NOSPACE "]}}]');
  const seen = sight("3.5.30-healthy", { status: answered(status ?? "") });
  assert.deepEqual([seen.view?.alarms, seen.view?.local, seen.view?.trouble], [
    ["NOSPACE"],
    "yes",
    undefined,
  ]);
  const [notice, ...others] = seen.notices;
  assert.deepEqual([notice?.code, notice?.alarm?.name, others], ["alarm", "NOSPACE", []]);
  assert.match(notice?.text ?? "", /NOSPACE is raised by member c43a67ce07cdef7a$/);
  assert.match(
    notice?.alarm?.unblock ?? "",
    /explain compact-history` on n1, with:\nctl\(\) .*$/,
  );
});

Deno.test("an answer of another member, or of another cluster, proves nothing of this one", () => {
  const get = asks["3.5.30-healthy"]?.get?.out ?? "";
  const other = (from: string, to: string) =>
    viewIn("3.5.30-healthy", { get: answered(get.replace(from, to)) }).linearizable;
  assert.equal(other("14139728114674954106", "14139728114674954107"), "unknown");
  assert.equal(other("902288316475512751", "902288316475512752"), "unknown");
  const members = asks["3.5.30-healthy"]?.members?.out.replace("902288316475512751", "1") ?? "";
  assert.equal(viewIn("3.5.30-healthy", { members: answered(members) }).members, undefined);
});

Deno.test("an incomplete member list of etcd is discarded", () => {
  const members = asks["3.5.30-healthy"]?.members?.out ?? "";
  for (
    const torn of [members.slice(0, -4), members.replace('"ID":5862414301546076076', '"ID":0'), "[]", "{}"]
  ) {
    assert.equal(viewIn("3.5.30-healthy", { members: answered(torn) }).members, undefined);
  }
});

Deno.test("the reply to a promotion yields the new voters, and proves nothing about other members", () => {
  const [a1, a2] = ["a1", "8e9e05c52164694d"].map((id): RecordedMember => ({
    id,
    name: id,
    role: id === "a1" ? "voter" : "learner",
    peerUrls: [`http://${id}:2380`],
    clientUrls: [],
  }));
  assert.ok(a1 !== undefined && a2 !== undefined);
  const said = "Member 8e9e05c52164694d promoted in cluster cdf818194e3a8c32\n";
  assert.deepEqual(promotedIn(said, [a1, a2]), [a1, { ...a2, role: "voter" }]);
  for (const [text, before] of [[said, [a1]], [said, undefined], ["", [a1, a2]]] as const) {
    assert.equal(promotedIn(text, before), undefined);
  }
});

Deno.test("a read that fails only for the key's permission still proves a majority", () => {
  const get = answered("", 1, "Error: etcdserver: permission denied\n");
  assert.equal(viewIn("3.5.30-healthy", { get }).linearizable, "yes");
});

Deno.test("an etcd that does not listen yet yields no view of the cluster", () => {
  const starting = readEtcd({ port: answered("", 1) }, n1, options).view;
  assert.deepEqual([starting?.identity, starting?.linearizable, starting?.local, starting?.pristine], [
    undefined,
    "unknown",
    "no",
    "unknown",
  ]);
});

Deno.test("a unit that does not read the environment file is reported only if etcd lacks a setting", () => {
  const other = "LoadState=loaded\nEnvironmentFiles=/other (ignore_errors=no)\n";
  const lacking = (given: string, ownOptions = options, unit = other) =>
    readEtcd({ unit: answered(unit), told: answered(`process\n${given}`) }, n1, ownOptions).notices
      .flatMap(({ text }) => /does not read \S+, so Quorate cannot set (.*?)\./.exec(text)?.[1] ?? []).join();
  const flags = ["listen-peer", "listen-client", "advertise-client"].map((name) =>
    `--${name}-urls=http://a:1\nETCD_${name.toUpperCase().replace("-", "_")}_URLS=http://a:1\n`
  ).join("");
  const tuned = { ...options, env: { ETCD_SNAPSHOT_COUNT: "5" } };
  assert.equal(lacking(flags), "");
  assert.equal(lacking(flags, tuned), "ETCD_SNAPSHOT_COUNT");
  assert.equal(lacking(`${flags}ETCD_SNAPSHOT_COUNT=6\n`, tuned), "ETCD_SNAPSHOT_COUNT");
  assert.equal(lacking(`${flags}ETCD_SNAPSHOT_COUNT=5\n`, tuned), "");
  assert.equal(lacking(flags, { ...tuned, configureMembers: false }), "");
  assert.match(lacking(flags, { ...options, tls }), /ETCD_CERT_FILE/);
  assert.match(lacking("", { ...options, configureMembers: false }), /ETCD_LISTEN_PEER_URLS/);
  assert.equal(lacking("", options, other.replace("/other", options.envFile)), "");
  assert.equal(lacking("", options, "LoadState=not-found\n"), "");
});

Deno.test("a missing environment file means no settings, and an unreadable one means unknown settings", () => {
  assert.deepEqual(readEtcd({ env: answered("ETCD_NAME=n1\n") }, n1, options).settings, { ETCD_NAME: "n1" });
  const gone = answered("", 2, "sed: can't read /etc/default/etcd: No such file or directory\n");
  assert.deepEqual(readEtcd({ env: gone }, n1, options).settings, {});
  assert.equal(
    readEtcd({ env: answered("", 2, "sed: read error: Input/output error\n") }, n1, options).settings,
    undefined,
  );
  assert.equal(readEtcd({}, n1, options).settings, undefined);
});

// ---- S4 ----------------------------------------------------------------------------------------------------------

const peer = (more: Partial<RecordedMember> = {}): RecordedMember => ({
  id: "c43a67ce07cdef7a",
  name: "n1",
  role: "voter",
  peerUrls: ["http://127.0.0.11:12380"],
  clientUrls: ["http://127.0.0.11:12379"],
  ...more,
});
const said = (answer: Asks[string] | undefined, member = peer()) =>
  readPeers(answer === undefined ? {} : { [`peer.${member.id}`]: answer }, [member])[member.id];

Deno.test("a peer that answers by its own id is alive, and one that answers by another's proves nothing", () => {
  const { get } = asks["3.5.30-healthy"] ?? {};
  assert.equal(said(get), "yes");
  assert.equal(said(get, peer({ id: "b2" })), "unknown");
  assert.equal(said(answered("", 1, "Error: etcdserver: permission denied\n")), "yes");
});

Deno.test("a peer that a member cannot reach counts as not answering", () => {
  const refused =
    'desc = latest balancer error: connection error: desc = "transport: Error while dialing: dial tcp 10.0.0.1:2379: ' +
    'connect: connection refused"\nError: context deadline exceeded\n';
  assert.equal(said(answered("", 1, refused)), "no");
  assert.equal(said({ code: "timedOut", out: "", err: "" }), "no");
  assert.equal(said(answered("", 1, "Error: etcdserver: no leader\n")), "no");
});

Deno.test("a query that fails for a local reason proves nothing about the peer", () => {
  for (
    const err of [
      'authentication handshake failed: x509: certificate signed by unknown authority"\nError: context deadline exceeded',
      "Error: etcdserver: user name is empty",
      "timeout: failed to run command 'etcdctl': No such file or directory",
      "cannot read /etc/ctl.env",
      "",
    ]
  ) {
    assert.equal(said(answered("", 1, err)), "unknown", err);
  }
  assert.equal(said(undefined), "unknown");
});

Deno.test("a peer that has never started counts as not serving", () => {
  assert.equal(said(undefined, peer({ name: "", clientUrls: [] })), "no");
});

Deno.test("a learner is asked for its status", () => {
  const { status } = asks["3.5.30-healthy"] ?? {};
  assert.equal(said(status, peer({ role: "learner" })), "yes");
  assert.equal(said(asks["3.5.30-no-quorum"]?.status, peer({ role: "learner" })), "no");
  assert.equal(said(status, peer({ role: "learner", id: "b2" })), "unknown");
});

Deno.test("a TLS mismatch between the config and the members is reported in both directions", () => {
  const late = { code: 1, out: "", err: "Error: context deadline exceeded\n" };
  const trouble = (listens: string, given = options) => {
    const told = { code: 0, out: `process\nETCD_LISTEN_CLIENT_URLS=${listens}\n`, err: "" };
    const env = { code: 0, out: `ETCD_LISTEN_CLIENT_URLS=${listens}\n`, err: "" };
    return viewIn("3.5.30-healthy", { status: late, told, env }, given).trouble ?? "";
  };
  assert.match(
    trouble("http://10.9.0.11:2379", { ...options, tls }),
    /over http, but the config has options\.tls/,
  );
  assert.match(trouble("https://10.9.0.11:2379"), /over https, but the config has no options\.tls/);
  assert.match(trouble("http://10.9.0.11:2379"), /deadline exceeded/);
});

Deno.test("a TLS error is reported instead of the timeout with which etcdctl exits", () => {
  const trouble = (why: string) => {
    const log = `{"error":"rpc error: desc = latest balancer error: desc = \\"transport: ${why}\\""}`;
    const err =
      `${log}\nFailed to get the status of endpoint https://10.0.0.1:2379 (context deadline exceeded)\n`;
    return viewIn(
      "3.5.30-healthy",
      { told: answered(""), env: answered(""), status: answered("[]", 1, err) },
      {
        ...options,
        tls,
      },
    ).trouble;
  };
  assert.equal(
    trouble("authentication handshake failed: x509: certificate signed by unknown authority"),
    "no TLS connection to etcd: x509: certificate signed by unknown authority",
  );
  for (
    const refused of ["failed to write client preface: write: reset", "remote error: tls: bad certificate"]
  ) {
    assert.match(trouble(refused) ?? "", /it may not trust .*\. etcd reads a new CA only at startup$/);
  }
});

Deno.test("a wrong password is reported as wrong, not as missing", () => {
  const err = "Error: etcdserver: authentication failed, invalid user ID or password\n";
  const trouble = (given = options) =>
    viewIn("3.5.30-healthy", { status: answered("", 1, err) }, given).trouble;
  assert.equal(
    trouble({ ...options, ctlEnv: "/root/ctl" }),
    "etcd does not accept the user and the password in /root/ctl",
  );
  assert.match(trouble() ?? "", /options.ctlEnv is not set$/);
});

Deno.test("only an etcd member's own answer proves that it has no leader", () => {
  const ok = (out: string) => ({ code: 0, out, err: "" });
  const metrics = (hasLeader: number, id = "c43a67ce07cdef7a") => ({
    metrics: ok(`etcd_server_has_leader ${hasLeader}\netcd_server_id{server_id="${id}"} 1\n`),
  });
  const failing = (err: string, more: Asks = {}) =>
    viewIn("3.5.30-healthy", { status: { code: 1, out: "", err }, ...more });
  const silent = (more: Asks) => failing("Error: context deadline exceeded", more);
  assert.deepEqual([viewIn("3.5.30-healthy").leaderless, viewIn("3.5.30-no-quorum").leaderless], [
    "no",
    "yes",
  ]);
  assert.deepEqual(
    [{}, metrics(0), metrics(1), metrics(0, "1"), { election: ok("1\n") }, { election: ok("60\n") }]
      .map((more) => silent(more).leaderless),
    ["unknown", "yes", "no", "unknown", "yes", "unknown"],
  );
  assert.equal(silent(metrics(1)).toQuery, undefined, "a member that may hang can still be restarted");
  assert.equal(failing("etcdserver: user name is empty").missingPathOption, "ctlEnv");
  assert.match(failing("etcdserver: user name is empty").toQuery ?? "", /options\.ctlEnv.*--option ctlEnv=/);
});

Deno.test("a member that rejects the login is not unhealthy, even if its peers get no answer", () => {
  const [member] = viewIn("3.5.30-healthy").members ?? [];
  assert.ok(member);
  const healthAfter = (err: string) => {
    const view = viewIn("3.5.30-healthy", { status: { code: 1, out: "", err } });
    return healthOf(member, { ...sampleNode("n1"), process: "yes", view }, "no");
  };
  assert.equal(healthAfter("etcdserver: user name is empty"), "unknown");
  assert.equal(healthAfter("context deadline exceeded"), "unhealthy");
});
