/** A survey does not take a port that it cannot test for a closed one (S19). */
import assert from "node:assert/strict";
import { monitorSurvey } from "../../../plugins/ceph-mon/recovery/survey.ts";
import { etcdSurvey } from "../../../plugins/etcd/recovery/survey.ts";
import { hostsProbed } from "../../../src/playbook/checks/survey.ts";
import { shellFor } from "../../../src/node/shell.ts";
import raftShell from "../../../src/playbook/short/raft.sh" with { type: "text" };
import { host as nodeNamed } from "../../unit/core_samples.ts";
import { options } from "../../unit/etcd/options.ts";
import { onHost } from "./on_host.ts";

/** What the attempt to connect does, the status of `quorate_is_open`, and the result of a join's preflight. */
const ATTEMPTS = [
  ["exit 0", "0 passes"],
  ["echo 'connect: Connection refused'; exit 1", "1 refuses"],
  ["echo 'connect: No route to host'; exit 1", "1 refuses"],
  ["exit 124", "1 refuses"],
  ["echo 'n3: Name or service not known'; exit 1", "2 refuses"],
  ["echo 'n3: Temporary failure in name resolution'; exit 1", "2 refuses"],
  ["echo 'connect: Permission denied'; exit 1", "2 refuses"],
] as const;

onHost.test("an unknown name or a prohibited connection says nothing about the port", async (host) => {
  const outputOf = async (command: string): Promise<string> =>
    (await host.sh(`${shellFor(command, "")}${command}`)).out.trim();
  const attempt = (connects: string, resolves = "echo 127.0.0.3 STREAM"): void =>
    void host.program("timeout", `case $2 in getent) ${resolves} ;; *) ${connects} ;; esac`);
  const both = `quorate_is_open n3 2181; open=$?
    (quorate_reaches_one a b n3:2181) >/dev/null && echo $open passes || echo $open refuses`;
  for (const [connects, expected] of ATTEMPTS) {
    attempt(connects);
    assert.equal(await outputOf(both), expected, connects);
  }
  attempt("exit 124", "exit 124");
  assert.equal(await outputOf(both), "2 refuses", "the time was spent on the name");
});

onHost.test("the short form does not take a lookup that hangs for a silent host", async (host) => {
  const command = "raft_connects n3 7400; echo $?";
  for (const [lookup, expected] of [["echo 192.0.2.3 STREAM", "1"], ["exit 124", "2"]]) {
    host.program("timeout", `case $2 in getent) ${lookup} ;; *) exit 124 ;; esac`);
    assert.equal((await host.sh(`${shellFor(command, raftShell)}${command}`)).out.trim(), expected);
  }
});

Deno.test("Ceph's survey uses that test too", () => {
  const survey = monitorSurvey({ ids: {}, createCluster: false, port: 3300, legacyPort: 0 });
  assert.match(survey.ask(nodeNamed("n1"), [nodeNamed("n3")], false), / quorate_is_open \S+ 3300 /);
});

Deno.test("etcd's survey finds the reason behind the deadline of etcdctl", () => {
  const answering = (reason: string, lookup = 0): readonly string[] => {
    const err = `transport: Error while dialing dial tcp${reason}\n(context deadline exceeded)\n`;
    const asks = { "host.n3": { code: 1, out: "", err }, "address.n3": { code: lookup, out: "", err: "" } };
    return etcdSurvey(options).read(asks, [nodeNamed("n3")]).answering;
  };
  assert.deepEqual(answering(" 10.0.0.3:2379: connect: connection refused"), []);
  assert.deepEqual(answering(" 10.0.0.3:2379: connect: permission denied"), ["n3"]);
  assert.deepEqual(answering(": lookup n3: no such host"), ["n3"]);
  assert.deepEqual([answering("", 0), answering("", 1)], [[], ["n3"]], "the time was spent on the name");
});

Deno.test("a survey distinguishes a host that answers from one that it cannot test", () => {
  const n3 = [nodeNamed("n3")], asked = (code: number, err = "") => ({ code, out: "", err });
  const probed = (first: number, second: number) =>
    hostsProbed({ "host.n3.1": asked(first), "host.n3.2": asked(second) }, n3, [1, 2]);
  assert.deepEqual(probed(1, 1), { answering: [] });
  assert.deepEqual(probed(2, 0), { answering: ["n3"] });
  assert.deepEqual(probed(2, 1), { answering: ["n3"], untested: ["n3"] });
  const byEtcd = (err: string) => etcdSurvey(options).read({ "host.n3": asked(1, err) }, n3).untested;
  assert.deepEqual(byEtcd("dial tcp: lookup n3: no such host (context deadline exceeded)"), ["n3"]);
  assert.equal(byEtcd("etcdserver: permission denied"), undefined);
});
