/**
 * If sshd, cron or supervisord has started a member, Quorate does not mistake their unit for the member's
 * unit.
 */
import assert from "node:assert/strict";
import { type Lab, until } from "../hosts/mod.ts";
import { archiveOfMissing } from "../hosts/packages.ts";
import { must } from "../../scripts/compile/process.ts";
import { preambleFor } from "../../src/node/shell.ts";
import { quote } from "../../src/playbook/dsl/render.ts";
import { root, scratch } from "../exe/kit.ts";
import { TheirEtcd } from "./adopt_etcd.ts";
import { THREE } from "./adopt_kit.ts";
import { environment } from "./managed.ts";
import { overSsh, switchToPrintedUnit } from "./own_unit_kit.ts";
import { furtherTest, releaseTest } from "./scope.ts";

/** The last commit that installs the start guard on whichever unit contains the member's process. */
const WITHOUT_PROOF = "db2bc051";
const GUARDED = "cd /etc/systemd/system; find . -name zz-quorate-guard.conf | cut -d / -f 2";
const STARTS = "pgrep -x etcd; systemctl show -p InvocationID ssh cron supervisor";

const LAUNCHERS = [
  {
    host: "n1",
    unit: "ssh.service",
    start: "setsid -f runuser -u etcd /srv/member </dev/null >/dev/null 2>&1",
    release: ":",
  },
  {
    host: "n2",
    unit: "cron.service",
    start:
      "echo '@reboot etcd /srv/member' >/etc/cron.d/member; rm -f /run/crond.reboot; systemctl restart cron",
    release: "rm /etc/cron.d/member",
  },
  {
    host: "n3",
    unit: "supervisor.service",
    start: `mkdir -p /var/log/supervisor
      printf '%s\\n' [program:etcd] command=/srv/member user=etcd >/etc/supervisor/conf.d/etcd.conf; systemctl restart supervisor`,
    release: "rm /etc/supervisor/conf.d/etcd.conf; supervisorctl update",
  },
] as const;

async function startMembers(site: TheirEtcd): Promise<void> {
  const stdin = await Deno.readFile(await archiveOfMissing(scratch(), ["cron", "supervisor"]));
  const peers = THREE.map((host) => `${host}=http://${site.address(host)}:2380`).join();
  await Promise.all(LAUNCHERS.map(async ({ host, start }) => {
    const url = `http://${site.address(host)}`;
    await site.lab.must(host, "tar -C / -x --keep-directory-symlink --skip-old-files", { stdin });
    await overSsh(
      site.lab,
      host,
      `set -e; cat >/srv/member <<'END'
#!/bin/sh
export ETCD_DATA_DIR=/var/lib/etcd/own ETCD_ELECTION_TIMEOUT=5000 API_TOKEN='kept "on" the $host\\'
exec etcd --name ${host} --initial-cluster ${peers} --listen-peer-urls ${url}:2380 --initial-advertise-peer-urls ${url}:2380 \\
  --listen-client-urls ${url}:2379,http://127.0.0.1:2379 --advertise-client-urls ${url}:2379 >/dev/null 2>&1
END
      chmod 755 /srv/member; mkdir -p /etc/cron.d; systemctl daemon-reload; ${start}`,
    );
  }));
}

async function adoptWithoutProof(lab: Lab): Promise<void> {
  const source = scratch();
  await must(["git", "-C", root, "archive", "-o", `${source}/source.tar`, WITHOUT_PROOF]);
  await must(["tar", "-xf", `${source}/source.tar`, "-C", source]);
  const state = `QUORATE_STATE=${source}/state`;
  const older = [...environment(lab.dir), state, Deno.execPath(), "run", "-A", `${source}/src/main.ts`];
  for (const args of [["init", "--from", "n1"], ["apply"]]) {
    const { code, stderr } = await lab.spawn([...older, ...args]).exited;
    assert.equal(code, 0, stderr);
  }
}

releaseTest("members that sshd, cron and supervisord have started get units of their own", async (test) => {
  await using site = await TheirEtcd.up("own-unit", "3.5", () => "", undefined, { hosts: 3 });
  const { lab } = site;
  const areHealthy = (): Promise<unknown> =>
    until(
      "all serve",
      async () => (await lab.on("n1", "etcdctl endpoint health --cluster")).code === 0,
      120_000,
    );
  await startMembers(site);
  await areHealthy();
  await site.etcdctl("n1", "put witness kept");
  const starts = await lab.each(THREE, STARTS);

  await test.step("apply removes the guards of an earlier release, and says so", async () => {
    await adoptWithoutProof(lab);
    assert.deepEqual(await lab.each(THREE, GUARDED), LAUNCHERS.map(({ unit }) => `${unit}.d`));
    assert.match((await site.quorate("plan")).out, /remove-guard on n3/);
    const { err } = await site.quorate("apply");
    for (const { unit } of LAUNCHERS) assert.match(err, new RegExp(`start\\s+guard\\s+(from|on)\\s+${unit}`));
    assert.deepEqual(await lab.each(THREE, GUARDED), ["", "", ""]);
  });

  await test.step("a config with those units gets backups, but no guard, stop or fence", async () => {
    const { out } = await site.exits(3, "status --check");
    assert.match(out, /not\s+this\s+service's\s+own\s+unit/);
    await site.exits(0, "backup etcd");
    await site.exits(3, "restart etcd");
    await site.edit("n1", "n2");
    assert.match((await site.exits(3, "apply")).err, /supervisor.service on n3 is not/);
    assert.deepEqual(await lab.each(THREE, GUARDED), ["", "", ""]);
    assert.deepEqual(await lab.each(THREE, STARTS), starts);
  });

  await test.step("audit works, and the printed units take over one at a time", async () => {
    await Deno.remove(site.config);
    assert.match((await site.quorate("audit", "--from", "n1")).out, /3 of 3 voters/);
    const { out, err } = await site.exits(0, "init --from n1 -");
    assert.match(out, /readOnly: .*no systemd unit runs etcd on n1, n2, n3/s);
    assert.doesNotMatch(out + err, /unit: (ssh|cron|supervisor)|API_TOKEN/);
    const status = await lab.each(THREE, "etcdctl endpoint status");
    const leader = THREE.find((_, index) => status[index]?.includes(", true, "));
    for (
      const { host, release } of LAUNCHERS.toSorted((a, b) =>
        Number(a.host === leader) - Number(b.host === leader)
      )
    ) {
      await switchToPrintedUnit(lab, host, err, release);
      await areHealthy();
      const variables = await lab.must(host, "cat /proc/$(systemctl show -p MainPID --value etcd)/environ");
      assert.ok(variables.includes('API_TOKEN=kept "on" the $host\\\0'));
    }
  });

  await test.step("Quorate then guards the new units, and repairs a wiped member", async () => {
    await site.exits(0, "init --from n1");
    await site.edit(...THREE);
    await site.apply();
    assert.deepEqual(await lab.each(THREE, GUARDED), THREE.map(() => "etcd.service.d"));
    await lab.must("n1", "systemctl stop etcd && rm -r /var/lib/etcd/own/member && ! systemctl start etcd");
    await site.apply();
    assert.match(await site.etcdctl("n1", "get witness"), /kept/);
  });

  await test.step(
    "a guard that is installed after an edit of the directory prevents the start there",
    async () => {
      await lab.must(
        "n2",
        "echo ETCD_DATA_DIR=/var/lib/etcd/new >>/etc/etcd.unit.env; rm -r /var/lib/quorate/.guard",
      );
      await site.quorate("apply");
      await lab.must("n2", "! systemctl restart etcd && test ! -e /var/lib/etcd/new");
    },
  );
});

const SERVER = "python3 -m http.server -b 127.0.0.1 8000";
const SCRIPTS = [
  { kind: "a wrapper with a logger", script: "etcd 2>&1 | cat", why: /^$/ },
  { kind: "a wrapper that switches the user", script: "exec runuser -u root -- etcd", why: /^$/ },
  {
    kind: "a wrapper in Python",
    script: `exec python3 -c 'import subprocess; subprocess.run(["etcd"])'`,
    why: /^$/,
  },
  { kind: "a wrapper that detaches the member", script: "setsid -f etcd; exec tail -f /dev/null", why: /^$/ },
  {
    kind: "a wrapper of two services",
    script: `${SERVER} & until ss -ltn | grep :8000; do sleep 1; done; etcd`,
    why: /another service, python3/,
  },
  {
    kind: "rc.local",
    script: "etcd &",
    settings: "Type=forking GuessMainPID=no RemainAfterExit=yes",
    why: /boot script/,
  },
];

furtherTest("a running unit is judged by its processes", async (test) => {
  await using site = await TheirEtcd.up("own-unit", "3.5", () => "", undefined, { hosts: 1 });
  const { lab } = site;
  const call = "systemd_why_foreign app.service";
  for (const { kind, script, settings = "", why } of SCRIPTS) {
    await test.step(kind, async () => {
      await lab.must(
        "n1",
        `systemctl stop app; printf '%s\\n' '#!/bin/sh' ${quote(script)} >/srv/start; chmod 755 /srv/start
        printf '%s\\n' '[Service]' ExecStart=/srv/start WorkingDirectory=/srv ${settings} >/etc/systemd/system/app.service
        systemctl daemon-reload; systemctl reset-failed; systemctl start app`,
      );
      await lab.awaits("n1", "pgrep -x etcd");
      assert.match(await overSsh(lab, "n1", preambleFor(call, { process: "etcd", shell: "" }) + call), why);
    });
  }
});
