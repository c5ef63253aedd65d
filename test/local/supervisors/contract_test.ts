/** The supervisor contract: systemd's functions against the stand-in for systemctl, and a supervisor that has no systemd. */
import assert from "node:assert/strict";
import { shellFor } from "../../../src/node/shell.ts";
import type { Supervisor } from "../../../src/playbook/contract/supervisor.ts";
import { systemd } from "../../../src/supervisors/systemd/mod.ts";
import { Host, service } from "../../unit/node/host.ts";
import { supervisorContract } from "../../unit/supervisors/contract.ts";

/** Shell text that starts and stops a real process in the data directory; `put KEY VALUE` records the state. */
function processOn(host: Host): { readonly start: string; readonly stop: string } {
  Deno.copyFileSync("/bin/sleep", host.path(host.process));
  host.unit({ LoadState: "loaded", ActiveState: "inactive", UnitFileState: "disabled", MainPID: "0" });
  return {
    start: `(cd ${host.path("data")} && exec ${host.path(host.process)} 120) </dev/null >/dev/null 2>&1 &
      while read -r comm </proc/$!/comm && [ "$comm" != ${host.process} ]; do :; done
      put MainPID $!; put ActiveState active`,
    stop: `main=$(value MainPID); [ "$main" = 0 ] || kill -9 "$main"
      while grep -qs '^State:.[^Z]' /proc/$main/status; do :; done
      put MainPID 0; put ActiveState inactive`,
  };
}

async function play(test: Deno.TestContext, host: Host, supervisor: Supervisor): Promise<void> {
  try {
    await supervisorContract(test, { service: service(host, { supervisor }), sh: (text) => host.sh(text) });
  } finally {
    await host.sh(`${shellFor("sv_stop", "", supervisor)}sv_stop etcd.service 10`);
  }
}

Deno.test("systemd fulfils the supervisor contract", async (test) => {
  await using host = new Host();
  const { start, stop } = processOn(host);
  const wants = "$root/units/multi-user.target.wants";
  host.program("journalctl", "");
  host.onSystemctl({
    start: `[ -z "$(value DropInPaths)" ] || exit 1\n${start}`,
    restart: `${stop}\n${start}`,
    stop,
    enable: `mkdir -p ${wants}; : >${wants}/etcd.service; put UnitFileState enabled`,
    disable: `rm -f ${wants}/etcd.service; put UnitFileState disabled`,
    "daemon-reload": 'put DropInPaths "$(ls $root/units/etcd.service.d/* 2>/dev/null)"',
  });
  await play(test, host, systemd);
});

Deno.test("a supervisor without systemd fulfils the contract with only its own functions", async (test) => {
  await using host = new Host();
  const { start, stop } = processOn(host);
  const [unit, fence] = [host.path("unit"), host.path("fence")];
  host.program("systemctl", `: >${host.path("called")}`);
  const bodies: Readonly<Record<string, string>> = {
    value: `sed -n "s/^$1=//p" ${unit}`,
    put: `sed -i "s/^$1=.*/$1=$2/" ${unit}`,
    sv_check: `ask unit 0 sv_show; ask fence 0 sv_fenced; main=$(value MainPID) main=\${main#0} cgroup=''`,
    sv_show: `cat ${unit}`,
    sv_value: 'value "$2"',
    sv_state: "value ActiveState",
    sv_start: `! sv_fenced || return 1\n${start}`,
    sv_restart: "sv_stop && sv_start",
    sv_launch: "sv_start",
    sv_stop: stop,
    sv_boot: '[ "$1" != check ] && put UnitFileState "$1d"',
    sv_fence: `: >${fence} && sv_boot disable && sv_stop`,
    sv_fenced: `[ -e ${fence} ]`,
    sv_unfence: `rm -f ${fence}`,
    sv_dependents: ":",
    sv_exec: 'quorate_exec_timeout "$@"',
  };
  const shell = Object.entries(bodies).map(([name, body]) => `${name}() {\n${body}\n}\n`).join("");
  const capabilities = { startGuard: false, restartPreflight: false, systemdUnit: false };
  const bare: Supervisor = { shell, capabilities, programs: [], read: systemd.read };
  await play(test, host, bare);
  assert.ok(!host.list(".").includes("called"), "systemctl was called");
  const { code, err } = await host.sh(`${shellFor("quorate_install", "", bare)}quorate_install x y z`);
  assert.deepEqual([code, err], [1, "quorate_install needs systemd\n"]);
});
