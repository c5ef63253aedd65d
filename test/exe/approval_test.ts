/**
 * The executable, with the crontab line of the README: an upgrade waits for its window while a wiped member is repaired. Then a
 * plan is approved by its id, and applied, killed and continued, each time from another state directory.
 */
import assert from "node:assert/strict";
import { quorateCommand } from "../hosts/executable.ts";
import { until } from "../hosts/mod.ts";
import { provide } from "../hosts/setup.ts";
import { DATA, Site } from "../lab/kit.ts";
import { editConfig, THREE } from "../lab/managed.ts";
import { releaseTest } from "../lab/scope.ts";
import { Upgrades } from "../lab/upgrade_kit.ts";
import { root } from "./kit.ts";

const LIMIT_MS = 300_000;
const MANAGER = "n4";
/** Where the manager has its keys and archives. */
const FILES = "/root/files";
const HOUR_MS = 3_600_000;

/** A window of two hours that opens this many hours from now. */
function windowIn(hours: number): string {
  const time = (offset: number): string =>
    new Date(Date.now() + offset * HOUR_MS).toISOString().slice(11, 16);
  return `${time(hours)}-${time(hours + 2)}`;
}

releaseTest("planned changes happen in their window, or with the id of their plan", async (test) => {
  await provide({ cron: "the scheduler" });
  const executable = await Deno.readFile(quorateCommand().at(-1) ?? assert.fail());
  await using site = await Site.up("approval", { hosts: 4 });
  const { lab } = site;
  await Promise.all(THREE.map((host) => lab.installEtcd(host, "3.5.33")));
  const config = await new Upgrades(site).configFor(THREE, undefined, {}, { window: windowIn(6) });
  editConfig(config, (_service, all) => delete all.nodes[MANAGER]);

  const onManager = (script: string, stdin: string | Uint8Array = "") =>
    lab.must(MANAGER, script, { stdin, timeoutMs: LIMIT_MS });
  const copy = async (path: string) =>
    await onManager(
      `install -D -m 600 /dev/stdin ${path.replace(lab.dir, FILES)}`,
      await Deno.readFile(path),
    );
  const save = async () =>
    await onManager(
      "cat >/root/new.yaml && mv /root/new.yaml /root/quorate.yaml",
      (await Deno.readTextFile(config)).replaceAll(lab.dir, FILES),
    );
  const versions = () =>
    Promise.all(THREE.map(async (host) => {
      const { out } = await site.etcdctl(host, "endpoint status -w json");
      return /"version":"([^"]+)"/.exec(out)?.[1];
    }));
  const cronLog = () => onManager("journalctl --sync; journalctl -q -o cat -t quorate");
  /** Runs a command as a management node that remembers nothing. */
  const elsewhere = async (code: number, line: string): Promise<string> => {
    site.forget();
    const { out, err } = await site.exits(config, code, line);
    console.log(`$ quorate ${line}\n${(out + err).slice(-2500)}`);
    return out + err;
  };

  await site.apply(config);
  await site.put("n1", "key", "value");
  await onManager("install -m 755 /dev/stdin /usr/local/bin/quorate", executable);
  const text = await Deno.readTextFile(config);
  const archive = /\S+3\.6\.17\S*\.tar\.gz/.exec(text)?.[0] ?? assert.fail(text);
  for (const path of [`${lab.dir}/id_ed25519`, `${lab.dir}/known_hosts`, archive]) await copy(path);

  await test.step("cron repairs a wiped member while the upgrade waits", async () => {
    editConfig(config, (service) => service.version = "3.6.17");
    await save();
    assert.match(await elsewhere(5, "apply"), /upgrade n\d to 3\.6\.17 waits until .* UTC/);
    assert.match(await elsewhere(0, "status --check"), /upgrade n\d to 3\.6\.17 waits until /);
    assert.match(await elsewhere(2, "plan --detailed-exitcode"), /waits until [^]* 3 changes held back/);

    await lab.must("n3", `systemctl stop etcd; rm -rf ${DATA}`);
    const [line] = /^\* \* \* \* \* .*$/m.exec(await Deno.readTextFile(`${root}README.md`)) ?? assert.fail();
    await onManager("mkdir -p /var/spool/cron/crontabs && crontab - && systemctl start cron", `${line}\n`);
    await until("cron has repaired n3", async () => /made in .* waits until /.test(await cronLog()), LIMIT_MS)
      .finally(async () => console.log(await cronLog()));
    await site.mustBe(...THREE);
    assert.deepEqual(await versions(), ["3.5.33", "3.5.33", "3.5.33"]);
  });

  await test.step("cron makes the upgrade in the window", async () => {
    editConfig(config, (service) => service.policy.window = windowIn(-1));
    await save();
    await until(
      "cron has upgraded all members",
      async () => /converged after/.test(await cronLog()),
      LIMIT_MS,
    )
      .finally(async () => console.log((await cronLog()).slice(-1500)));
    assert.deepEqual(await versions(), ["3.6.17", "3.6.17", "3.6.17"]);
  });

  await test.step("a plan is applied from another state directory, is killed, and is continued", async () => {
    editConfig(config, (service) => {
      service.policy = { ...service.policy, window: windowIn(6), allow: ["restart", "rejoin"] };
      service.options.env = { ETCD_QUOTA_BACKEND_BYTES: "3000000000" };
    });
    await save();
    const idOfPlan = async (): Promise<string> => {
      site.forget();
      return JSON.parse((await site.quorate(config, "plan", "-o", "json")).out).services[0].id;
    };
    const id = await idOfPlan();
    await site.lead(await site.leader(THREE) === "n1" ? "n2" : "n1", THREE);
    assert.ok((await elsewhere(0, "plan --allow all")).includes(`--plan ${id}`));

    site.forget();
    const running = site.start(config, "apply", "-o", "json", "--wait", "--plan", id);
    await running.says(/"event":"changeDone".*"case":"repairConfig"/, LIMIT_MS);
    running.kill("SIGKILL");
    await running.exited;
    await site.mustBe(...THREE);
    assert.equal(await idOfPlan(), id);
    await elsewhere(0, `apply --wait --plan ${id}`);
    for (const host of THREE) {
      await lab.must(
        host,
        "grep -qz QUOTA_BACKEND_BYTES=3000000000 /proc/$(systemctl show -P MainPID etcd)/environ",
      );
      assert.match(
        await lab.must(host, `cat /var/lib/quorate/${site.service}/approval`),
        /^state=finished$/m,
      );
    }
    await elsewhere(0, `apply --plan ${id}`);

    editConfig(config, (service) => service.options.env.ETCD_QUOTA_BACKEND_BYTES = "4000000000");
    assert.match(await elsewhere(3, `apply --plan ${id}`), new RegExp(`plan ${id} does not match`));
    for (const host of THREE) await lab.must(host, "! grep -q 4000000000 /etc/default/etcd");
    assert.equal(await site.get("n3", "key"), "value");
  });
});
