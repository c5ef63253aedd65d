/** Whose a stopped unit is. test/lab/own_unit_test.ts has the running ones. */
import assert from "node:assert/strict";
import { preambleFor } from "../../../src/node/shell.ts";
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
        "sv_guard a.service /data log",
      ]
    ) {
      const { code, err } = await host.sh(preambleFor(call, described) + call);
      assert.equal(code, foreign ? 1 : 0, `${call}: ${err}`);
      assert.match(err, foreign ?? /^$/);
    }
    assert.equal(host.calls().length + host.list("units").length === 0, foreign !== undefined);
  });
}

for (
  const [ActiveState, expected] of [["active", "a.service\n"], ["activating", ""], ["failed", ""]] as const
) {
  Deno.test(`an earlier guard on a unit of cron that is ${ActiveState} ${expected ? "is to be removed" : "stays"}`, async () => {
    await using host = new Host();
    host.unit({
      Id: "a.service",
      ActiveState,
      ExecStart: "{ path=/x/cron ; argv[]=/x/cron ; ignore_errors=no }",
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
