/**
 * An ordinary user runs the executable from the crontab line of the README, with the restricted key of SECURITY.md and
 * with sudo. Quorate must recognize that scheduler, and the nodes' own logs must show each change.
 */
import assert from "node:assert/strict";
import { parse, stringify } from "yaml";
import { builtExecutable } from "../hosts/executable.ts";
import { until } from "../hosts/mod.ts";
import { provide } from "../hosts/setup.ts";
import { Site } from "../lab/kit.ts";
import { THREE } from "../lab/managed.ts";
import { furtherTest } from "../lab/scope.ts";
import { root } from "./kit.ts";

const LIMIT_MS = 300_000;
const MANAGER = "n4";
const HOME = "/home/nosudo";
const CRONTAB_LINE = /^\* \* \* \* \* .*$/m;

furtherTest("a user's own crontab repairs a member, and the nodes log who has changed what", async (test) => {
  await provide({ cron: "the scheduler" });
  const executable = await Deno.readFile(builtExecutable());
  await using site = await Site.up("crontab", { hosts: 4 });
  const { lab } = site;
  const on = (host: string, script: string) => lab.must(host, script, { timeoutMs: LIMIT_MS });
  const user = async (command: string, code = 0): Promise<string> => {
    const ran = await lab.on(MANAGER, `cd ${HOME}; runuser -u nosudo -- sh`, {
      stdin: command,
      timeoutMs: LIMIT_MS,
    });
    const output = ran.stdout + ran.stderr;
    console.log(`$ ${command}\n${output.slice(-2500)}`);
    assert.equal(ran.code, code);
    return output;
  };
  const logOf = async (host: string): Promise<readonly string[]> =>
    (await on(host, "journalctl --sync; journalctl -q -o cat -t quorate")).split("\n").filter(Boolean);
  const allLogs = async (): Promise<readonly string[]> => (await Promise.all(THREE.map(logOf))).flat();

  const config = parse(await Deno.readTextFile(site.config(THREE, { nodes: THREE })));
  const files = {
    ".ssh/id_ed25519": await Deno.readFile(`${lab.dir}/id_ed25519`),
    ".ssh/known_hosts": await Deno.readFile(`${lab.dir}/known_hosts`),
    "quorate.yaml": stringify({ ...config, ssh: { user: "ops", become: "sudo" } }),
  };
  await lab.must(MANAGER, "install -m 755 /dev/stdin /usr/local/bin/quorate", {
    stdin: executable,
    timeoutMs: LIMIT_MS,
  });
  for (const [path, stdin] of Object.entries(files)) {
    await lab.must(MANAGER, `install -o nosudo -m 600 /dev/stdin ${HOME}/${path}`, { stdin });
  }
  const { address } = lab.hosts.find(({ name }) => name === MANAGER) ?? assert.fail();
  for (const host of THREE) {
    await on(host, `sed -i 's/^/from="${address}",restrict /' ~ops/.ssh/authorized_keys`);
  }
  await on(MANAGER, "mkdir -p /var/spool/cron/crontabs && systemctl start cron");

  await test.step("runs by hand are no schedule, and a steady run logs nothing", async () => {
    await user("quorate apply && quorate apply");
    const before = await allLogs();
    await user("quorate apply");
    assert.deepEqual(await allLogs(), before);
    await user("quorate schedule show", 1);
    assert.match(await user("quorate schedule install", 1), CRONTAB_LINE);
  });

  await test.step("the nodes' logs show the repair that cron has made", async () => {
    const [line] = CRONTAB_LINE.exec(await Deno.readTextFile(`${root}README.md`)) ?? assert.fail();
    await on("n3", "systemctl stop etcd; rm -rf /var/lib/etcd/default");
    await lab.must(MANAGER, "crontab -u nosudo -", { stdin: `${line}\n` });
    const isRepaired = async (): Promise<boolean> =>
      (await allLogs()).some((one) => /^succeeded .* step=promote/.test(one));
    await until("cron has repaired n3", isRepaired, LIMIT_MS);
    await user("quorate apply --wait");

    const lines = (await allLogs()).filter((one) => one.includes(' change="repairWiped n3" '));
    console.log(lines.join("\n"), await on("n3", "journalctl -q -o cat -t sudo | grep COMMAND | tail -n 2"));
    const runs = new Set(lines.map((one) => / run=(\S+) by=nosudo@n4 service=metadata /.exec(one)?.[1]));
    const [run] = runs;
    assert.ok(runs.size === 1 && run !== undefined);
    assert.match(await user(`quorate journal ${run.slice(0, 8)}`), /promote/);
    const stepsWith = (result: string) =>
      lines.filter((one) => one.startsWith(result)).map((one) => one.split(" step=")[1]).sort();
    assert.deepEqual(stepsWith("succeeded"), stepsWith("started"));
    assert.ok(
      (await logOf("n3")).some((one) => /^succeeded .*repairWiped.* step=start-existing:n3$/.test(one)),
    );
  });

  await test.step("audit and schedule show recognize the crontab", async () => {
    const isShown = async (): Promise<boolean> =>
      (await lab.on(MANAGER, "runuser -u nosudo -- quorate schedule show")).code === 0;
    await until("the scheduler is recognized", isShown, LIMIT_MS);
    assert.match(await user("quorate status -v"), /your own scheduler runs `apply` every/);
    assert.doesNotMatch(await user("quorate audit || :"), /no\s+scheduler\s+runs/);
    await on(MANAGER, "crontab -u nosudo -r");
  });

  await test.step("a logger that hangs does not keep a member from being started", async () => {
    await on(
      "n2",
      "printf '#!/bin/sh\\nexec sleep 600\\n' | install -D /dev/stdin /usr/local/sbin/logger",
    );
    const before = await logOf("n2");
    await on("n2", "systemctl stop etcd");
    await user("quorate apply --wait");
    await on("n2", "systemctl -q is-active etcd");
    assert.deepEqual(await logOf("n2"), before);
  });

  await test.step("the folder of a killed check is removed", async () => {
    await on(
      "n1",
      "cd /run && mkdir quorate.killed && echo 0 >quorate.killed/a.code && touch -d yesterday quorate.killed",
    );
    await user("quorate status");
    await lab.awaits("n1", "! ls -d /run/quorate.??????");
  });

  await test.step("root does not replace the scheduler of another config", async () => {
    const install = (name: string) =>
      lab.on(MANAGER, `quorate schedule install -q --with cron --every 24h -c /root/${name}`);
    await on(MANAGER, `for name in a b; do install -m 600 ${HOME}/quorate.yaml /root/$name.yaml; done`);
    assert.equal((await install("a.yaml")).code, 0);
    const { code, stderr } = await install("b.yaml");
    assert.deepEqual([code, stderr.includes("/root/a.yaml")], [1, true]);
    await on(MANAGER, "grep -q a.yaml /etc/cron.d/quorate && quorate schedule remove");
    assert.equal((await install("b.yaml")).code, 0);
  });
});
