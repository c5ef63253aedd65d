/** Tests which service owns a stopped unit. test/lab/own_unit_test.ts covers running units. */
import assert from "node:assert/strict";
import { preambleFor } from "../../../src/node/shell.ts";
import { readAsks } from "../../../src/node/parse.ts";
import { askScript } from "../../../src/node/check.ts";
import { withoutOwnUnit } from "../../../src/playbook/checks/without_unit.ts";
import { Host, service } from "../../unit/node/host.ts";

const SCRIPT = "#!/bin/sh\nsu -c '/opt/bin/etcd --name a' daemon &\n";
const UNITS = [
  { unit: "sshd", command: "/bin/true -D", foreign: /nothing shows/ },
  {
    unit: "a supervisor whose settings name the service",
    command: "/bin/true -c /etc/supervisor/etcd.conf",
    foreign: /nothing shows/,
  },
  { unit: "rc.local", command: "~/start", properties: { RemainAfterExit: "yes" }, foreign: /boot script/ },
  { unit: "a backup job", command: "/opt/etcd-backup", properties: { Type: "oneshot" }, foreign: /as a job/ },
  {
    unit: "a transient unit",
    command: "/usr/bin/etcd",
    properties: { Transient: "yes" },
    foreign: /transient/,
  },
  { unit: "the service's binary", command: "/usr/bin/etcd" },
  { unit: "a wrapper", command: "/bin/sh ~/start" },
  {
    unit: "an init script",
    command: "~/start start",
    properties: { RemainAfterExit: "yes", ExecStop: "{}" },
  },
  { unit: "a compiled wrapper", command: "/bin/true", properties: { Description: "Our etcd" } },
  { unit: "a container", command: "/usr/bin/podman run --name store -v ~/data:/d image" },
  { unit: "another container", command: "/usr/bin/docker run postgres", foreign: /nothing shows/ },
  { unit: "a wrapper of a wrapper", command: "~/outer" },
];

for (const { unit, command, properties, foreign } of UNITS) {
  Deno.test(`a guard, a fence and a stop are ${foreign ? "refused" : "permitted"} for ${unit}`, async () => {
    await using host = new Host();
    host.write("start", SCRIPT);
    host.write("outer", 'exec "$(dirname "$0")/start"');
    const argv = command.replace("~", host.root);
    host.unit({
      Id: "a.service",
      ExecStart: `{ path=${argv.split(" ")[0]} ; argv[]=${argv} ; ignore_errors=no }`,
      ...properties,
    });
    const described = service(host, { unit: "a.service", plugin: "etcd", process: "etcd" });
    for (
      const call of [
        "sv_stop a.service 9",
        "sv_kill a.service",
        "sv_fence a.service",
        ...foreign ? ["quorate_fence a.service kv etcd /data"] : [],
        "sv_guard a.service /data log",
      ]
    ) {
      const { code, err } = await host.sh(preambleFor(call, described) + call);
      assert.equal(code, foreign ? 1 : 0, `${call}: ${err}`);
      assert.match(err, foreign ?? /^$/);
    }
    assert.ok(!host.list("state").includes("kv"), "a refused fence leaves no mark");
    assert.equal(host.calls().length + host.list("units").length === 0, foreign !== undefined);
  });
}

const LAUNCHERS = [
  { launcher: "a packaged scheduler", expected: "a.service\n" },
  { launcher: "a scheduler that is starting", properties: { ActiveState: "activating" } },
  { launcher: "a scheduler that has failed", properties: { ActiveState: "failed" } },
  { launcher: "a launcher whose stop ends the member", properties: { KillMode: "control-group" } },
  { launcher: "a launcher that no package has installed", folder: "units" },
  { launcher: "a packaged unit whose command was replaced", packaged: "/x/other" },
];

for (
  const { launcher, properties, folder = "vendor-units", packaged = "/x/jobs", expected = "" } of LAUNCHERS
) {
  Deno.test(`an earlier guard on ${launcher} ${expected ? "is to be removed" : "stays"}`, async () => {
    await using host = new Host();
    host.unit({
      Id: "a.service",
      ActiveState: "active",
      KillMode: "process",
      FragmentPath: host.write(`${folder}/a.service`, `ExecStart=${packaged}\n`),
      ExecStart: "{ path=/x/jobs ; argv[]=/x/jobs ; ignore_errors=no }",
      ...properties,
    });
    host.write(
      "units/a.service.d/zz-quorate-guard.conf",
      '# Quorate guards /data\nExecStartPre=set -- "$$1"/log;\n',
    );
    const call = "ask() { :; }; systemd_check_owner etcd.service '' /data; cat stray-guards.out";
    const described = service(host, { process: "etcd", dataFiles: { data: "log" } });
    assert.equal((await host.sh(preambleFor(call, described) + call)).out, expected);
  });
}

Deno.test("systemd_is_server recognizes a process that listens at a Unix socket", async () => {
  await using host = new Host();
  const call =
    `perl -MIO::Socket::UNIX -e '$s = IO::Socket::UNIX->new(Local => "socket", Listen => 1); $| = 1; print "$$\\n"; sleep 600' |
    { read -r pid; systemd_is_server "$pid"; echo $?; kill "$pid"; }; systemd_is_server $$; echo $?`;
  assert.equal((await host.sh(preambleFor(call, service(host)) + call)).out, "0\n1\n");
});

Deno.test("an adoption takes no unit for the service's while systemd does not answer", async () => {
  await using host = new Host();
  host.program("systemctl", "exit 1");
  const probe =
    "quorate_list_processes() { echo 7 host ssh.service; }; ask processes 0 systemd_proven_processes kv";
  const asks = readAsks((await host.sh(askScript(service(host), probe))).bytes, service(host)) ?? {};
  assert.equal(asks.processes?.out, "7 host -\n");
  const [problem] = withoutOwnUnit("kv", [{ host: "n1", asks, pid: "7", unit: "kv.service" }]);
  assert.equal(problem?.kind, "stop");
  assert.match(problem.unblock, /systemctl show ssh.service/);
});
