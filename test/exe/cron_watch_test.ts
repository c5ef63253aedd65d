/** An ordinary user's real cron keeps `watch` running, with the line of the manual. This takes about a quarter of an hour. */
import assert from "node:assert/strict";
import { parse, stringify } from "yaml";
import { builtExecutable } from "../hosts/executable.ts";
import { until } from "../hosts/mod.ts";
import { provide } from "../hosts/setup.ts";
import { DATA, Site } from "../lab/kit.ts";
import { THREE } from "../lab/managed.ts";
import { furtherTest } from "../lab/scope.ts";
import { root } from "./kit.ts";

const LIMIT_MS = 420_000;
const MANAGER = "n4";
const HOME = "/home/nosudo";
/** Longer than each limit of `watch --cron`. */
const LONG_REPAIR_MS = 200_000;
/** While /run/hold exists, etcd's start does not end. */
const GATE = `[Service]
TimeoutStartSec=infinity
ExecStartPre=+/bin/sh -c 'while test -e /run/hold; do touch /run/held; sleep 1; done'
`;

furtherTest("a user's crontab keeps one watch running, until its line is deleted", async (test) => {
  await provide({ cron: "the scheduler" });
  const executable = await Deno.readFile(builtExecutable());
  const [line] =
    /^\* \* \* \* \* .* watch --cron .*$/m.exec(await Deno.readTextFile(`${root}docs/unattended.md`)) ??
      assert.fail();
  await using site = await Site.up("cronwatch", { hosts: 4 });
  const { lab } = site;
  const on = (host: string, script: string, stdin: string | Uint8Array = "") =>
    lab.must(host, script, { stdin, timeoutMs: LIMIT_MS });
  const user = (command: string) =>
    lab.on(MANAGER, `cd ${HOME}; runuser -u nosudo -- ${command}`, { timeoutMs: LIMIT_MS });
  const pid = async () => /^ +pid +(\d+)/m.exec((await user("quorate schedule show")).stdout)?.[1];
  const log = () => on(MANAGER, "journalctl --sync; journalctl -q -o cat -t quorate");
  const alerts = async () => (await on(MANAGER, `cat ${HOME}/alerts`)).split("\n").filter(Boolean);
  const poll = (what: string, condition: () => Promise<boolean>) =>
    until(what, async () => await condition() || await on(MANAGER, "sleep 2").then(() => false), LIMIT_MS);
  const wipe = (host: string) => on(host, `systemctl stop etcd; rm -rf ${DATA}`);
  const wipeAndHold = async (host: string): Promise<void> => {
    await on(host, "touch /run/hold; rm -f /run/held");
    await wipe(host);
    await poll(
      `the repair of ${host} is under way`,
      async () => (await lab.on(host, "test -e /run/held")).code === 0,
    );
  };
  let repairs = 0;
  const repaired = async (host: string): Promise<void> => {
    await on(host, "rm -f /run/hold");
    repairs++;
    await poll(`${host} is repaired`, async () => (await log()).split("converged after").length > repairs)
      .finally(async () => console.log((await log()).slice(-1500)));
    await site.mustBe(...THREE);
    assert.equal(await site.get(host, "key"), "value");
  };

  const config = parse(
    await Deno.readTextFile(site.config(THREE, { nodes: THREE, policy: { restartAfter: "10m" } })),
  );
  const files = {
    ".ssh/id_ed25519": await Deno.readFile(`${lab.dir}/id_ed25519`),
    ".ssh/known_hosts": await Deno.readFile(`${lab.dir}/known_hosts`),
    "alerts": "",
    "pager": `#!/bin/sh\n{ cat; echo; } >>${HOME}/alerts\n`,
    "quorate.yaml": stringify({
      ...config,
      ssh: { user: "ops", become: "sudo" },
      alerts: { command: [`${HOME}/pager`] },
    }),
  };
  await on(MANAGER, "install -m 755 /dev/stdin /usr/local/bin/quorate", executable);
  for (const [path, text] of Object.entries(files)) {
    await on(MANAGER, `install -o nosudo -m 700 /dev/stdin ${HOME}/${path}`, text);
  }
  for (const host of THREE) {
    await on(
      host,
      "install -D -m 644 /dev/stdin /etc/systemd/system/etcd.service.d/gate.conf; systemctl daemon-reload",
      GATE,
    );
  }
  assert.equal((await user("quorate apply")).code, 0);
  await site.put("n1", "key", "value");
  await on(
    MANAGER,
    "mkdir -p /var/spool/cron/crontabs && crontab -u nosudo - && systemctl start cron",
    `${line}\n`,
  );
  await poll("cron has started watch", async () => await pid() !== undefined);
  const first = await pid();

  await test.step("a wiped member is repaired", async () => {
    await poll(
      "watch has checked the members",
      async () => /watch running/.test((await user("quorate status")).stdout),
    );
    const began = performance.now();
    await wipe("n3");
    await repaired("n3");
    console.log(`The repair took ${Math.round(performance.now() - began)} ms.`);
  });

  await test.step("further starts do not disturb a repair of several minutes, and print nothing", async () => {
    await wipeAndHold("n2");
    await on(MANAGER, `sleep ${LONG_REPAIR_MS / 1000}`);
    await repaired("n2");
    assert.equal(await pid(), first);
    assert.equal((await log()).split("watching the services").length, 2);
    assert.doesNotMatch(await log(), /failed/);
  });

  await test.step("a watch that is killed during a repair is replaced, and the repair is finished", async () => {
    await wipeAndHold("n1");
    await on(MANAGER, `kill -KILL ${first}`);
    await repaired("n1");
    assert.notEqual(await pid(), first);
  });

  await test.step("a watch that freezes during a repair is killed, with one alert, and the repair is finished", async () => {
    const frozen = await pid();
    await wipeAndHold("n3");
    await on(MANAGER, `kill -STOP ${frozen}`);
    await repaired("n3");
    assert.notEqual(await pid(), frozen);
    await on(MANAGER, `! test -e /proc/${frozen}`);
    assert.equal((await alerts()).filter((alert) => alert.includes("was frozen")).length, 1);
  });

  await test.step("the process ends after its line is deleted", async () => {
    const last = await pid();
    await on(MANAGER, "crontab -u nosudo -r");
    await poll("watch has exited", async () => (await lab.on(MANAGER, `test -e /proc/${last}`)).code !== 0);
    assert.match(await log(), /watch ends, because cron no longer starts it/);
    assert.equal((await user("quorate schedule show")).code, 1);
  });
});
