/** A survey does not report a port as closed if it could not test the port (S19). */
import assert from "node:assert/strict";
import { monitorSurvey } from "../../../plugins/ceph-mon/recovery/survey.ts";
import { etcdSurvey } from "../../../plugins/etcd/recovery/survey.ts";
import { hostsProbed } from "../../../src/playbook/checks/survey.ts";
import { shellFor } from "../../../src/node/shell.ts";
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

const probes = [
  { host: "is closed at both addresses", addresses: "192.0.2.1 192.0.2.2", status: "1" },
  { host: "has one open port at its second address", addresses: "192.0.2.1 192.0.2.3", status: "0" },
  { host: "has a prohibited address", addresses: "192.0.2.1 192.0.2.4", status: "2" },
  { host: "has a loopback address", addresses: "127.0.1.1", status: "2" },
  { host: "has no address", addresses: "", status: "2" },
];

for (const { host: behaviour, addresses, status } of probes) {
  onHost.test(`quorate_probe_host resolves once, and returns ${status} for a host that ${behaviour}`, async (host) => {
    host.program("getent", `echo "$2" >>lookups; for one in ${addresses}; do echo "$one STREAM n3"; done`);
    const { out } = await host.sh(`${shellFor("quorate_probe_host", "")}
      quorate_connect() {
        case $1:$2 in *.3:2380 | n3:*) echo open ;; *.4:*) echo prohibited ;; *.1:*) echo 'timed out' ;; *) echo refused ;; esac
      }
      quorate_probe_host n3 2379 2380; echo $?`);
    assert.deepEqual([out.trim(), host.read("lookups")], [status, "n3\n"]);
  });
}

Deno.test("the surveys of Ceph and etcd probe the ports of an unreachable host", () => {
  const ceph = monitorSurvey({ ids: {}, createCluster: false, port: 3300, legacyPort: 0 });
  const silent = [nodeNamed("n3")];
  assert.match(ceph.ask(nodeNamed("n1"), silent), / quorate_probe_host \S+ 3300 &/);
  assert.match(etcdSurvey(options).ask(nodeNamed("n1"), silent), / quorate_probe_host \S+ 2379 2380 &/);
});

Deno.test("a survey distinguishes a host that answers from one that it cannot test", () => {
  const n3 = [nodeNamed("n3")];
  const asked = (code: number, err = "") => ({ code, out: "", err });
  const probed = (first: number, second: number) =>
    hostsProbed({ "host.n3.1": asked(first), "host.n3.2": asked(second) }, n3, [1, 2]);
  assert.deepEqual(probed(1, 1), { answering: [] });
  assert.deepEqual(probed(2, 0), { answering: ["n3"] });
  assert.deepEqual(probed(2, 1), { answering: ["n3"], untested: ["n3"] });
  assert.deepEqual(hostsProbed({ "host.n3": asked(0) }, n3), { answering: ["n3"] });
  assert.deepEqual(hostsProbed({}, n3), { answering: ["n3"], untested: ["n3"] });
});
