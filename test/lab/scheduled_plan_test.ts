/**
 * A plan is approved from another state directory, and cron applies it in its window. A member is wiped and repaired
 * meanwhile. The window is a part of the id, so the test has to wait for it.
 */
import assert from "node:assert/strict";
import { quorateCommand } from "../hosts/executable.ts";
import { until } from "../hosts/mod.ts";
import { provide } from "../hosts/setup.ts";
import { DATA, Site } from "./kit.ts";
import { editConfig, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

const MANAGER = "n5";
const MOVED = ["n1", "n2", "n4"];
/** Where the manager has its keys. */
const FILES = "/root/files";
const QUOTA = "3000000000";
const MINUTE_MS = 60_000;
const LIMIT_MS = 12 * MINUTE_MS;
const CRON_LINE = "* * * * * /usr/local/bin/quorate apply -c $HOME/quorate.yaml 2>&1 | logger -t quorate\n";

const timeOfDay = (ms: number): string => new Date(ms).toISOString().slice(11, 16);

furtherTest("cron applies a recorded plan in its window, after a repair, and pages nobody", async (test) => {
  await provide({ cron: "the scheduler" });
  const executable = await Deno.readFile(quorateCommand().at(-1) ?? assert.fail());
  await using site = await Site.up("recorded", { hosts: 5, etcd: "3.5" });
  const { lab } = site;
  const config = await site.formed(THREE, { nodes: [...THREE, "n4"] });
  await site.put("n1", "key", "value");

  const onManager = (script: string, stdin: string | Uint8Array = "") =>
    lab.must(MANAGER, script, { stdin, timeoutMs: LIMIT_MS });
  const alerts = "alerts: { command: [/root/pager], on: [refusal, failure, quorumLost] }\n";
  const handOver = async () =>
    await onManager(
      "cat >/root/new.yaml && mv /root/new.yaml /root/quorate.yaml",
      alerts + (await Deno.readTextFile(config)).replaceAll(lab.dir, FILES),
    );
  const cronLog = () => onManager("journalctl --sync; journalctl -q -o cat -t quorate");
  const untilCron = (what: string, output: RegExp) =>
    until(what, async () => output.test(await cronLog()), LIMIT_MS)
      .finally(async () => console.log((await cronLog()).slice(-2000)));
  /** Runs a command as a management node that remembers nothing. */
  const elsewhere = async (code: number, line: string): Promise<string> => {
    site.forget();
    const text = await site.prints(config, code, line);
    console.log(`$ quorate ${line}\n${text.slice(-1500)}`);
    return text;
  };
  const idOfPlan = async (): Promise<string> => {
    site.forget();
    const { out } = await site.quorate(config, "plan", "--allow", "all", "-o", "json");
    return JSON.parse(out).services[0].id ?? assert.fail(out);
  };
  const hasQuota = async (host: string): Promise<boolean> =>
    (await lab.must(host, "cat /proc/$(systemctl show -P MainPID etcd)/environ")).includes(QUOTA);
  const recordOn = (host: string) => lab.must(host, `cat /var/lib/quorate/${site.service}/approval`);

  await onManager("install -m 755 /dev/stdin /usr/local/bin/quorate", executable);
  await onManager("install -m 755 /dev/stdin /root/pager; : >/root/pages", "#!/bin/sh\ncat >>/root/pages\n");
  for (const name of ["id_ed25519", "known_hosts"]) {
    await onManager(
      `install -D -m 600 /dev/stdin ${FILES}/${name}`,
      await Deno.readFile(`${lab.dir}/${name}`),
    );
  }
  editConfig(config, (service) => service.policy.allow = ["restart", "rejoin", "spare", "certificates"]);
  await handOver();
  await onManager("mkdir -p /var/spool/cron/crontabs && crontab - && systemctl start cron", CRON_LINE);
  await onManager("HOME=/root quorate apply -c /root/quorate.yaml --wait");

  const opensMs = Date.now() + 7 * MINUTE_MS;
  editConfig(config, (service) => {
    service.members = MOVED;
    service.options.env = { ETCD_QUOTA_BACKEND_BYTES: QUOTA };
    service.policy.window = `${timeOfDay(opensMs)}-${timeOfDay(opensMs + 60 * MINUTE_MS)}`;
  });
  const id = await idOfPlan();

  await test.step("the approval is recorded, and changes no member", async () => {
    assert.match(await elsewhere(0, `apply --plan ${id} --record-only`), /applies it in the window/);
    await site.mustBe(...THREE);
    await handOver();
    assert.match(await elsewhere(0, "status --check"), new RegExp(`${id}: .*join n4[^]*approved by \\S+@`));
  });

  await test.step("cron repairs a wiped member with its former settings, and gives it the record", async () => {
    await lab.must("n2", `systemctl stop etcd; rm -rf ${DATA} /var/lib/quorate/${site.service}/approval`);
    assert.equal(await idOfPlan(), id);
    await untilCron("cron has repaired n2", /made in .* waits until /);
    await site.mustBe(...THREE);
    assert.deepEqual(await Promise.all(THREE.map(hasQuota)), [false, false, false]);
    assert.match(await recordOn("n2"), /^state=open\nscheduled=yes$/m);
    assert.equal(await idOfPlan(), id);
  });

  await test.step("cron applies the plan in its window", async () => {
    await untilCron("cron has finished the plan", /finish-approval[^]*converged after/);
    assert.ok(Date.now() >= opensMs - MINUTE_MS);
    await site.mustBe(...MOVED);
    assert.deepEqual(await Promise.all(MOVED.map(hasQuota)), [true, true, true]);
    assert.match(await recordOn("n4"), /^state=finished$/m);
    assert.equal(await site.get("n4", "key"), "value");
  });

  await test.step("no alert was sent, although the pager works", async () => {
    assert.equal(await onManager("cat /root/pages"), "");
    await onManager("HOME=/root quorate alert --test -c /root/quorate.yaml");
    assert.notEqual(await onManager("cat /root/pages"), "");
  });
});
