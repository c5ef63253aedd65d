/** Unfinished joins, and the settings that decide etcd's first start. plugins/etcd/settings/first_start.ts lists them. */
import assert from "node:assert/strict";
import { DATA, Site } from "./kit.ts";
import { furtherTest } from "./scope.ts";

const ENV_FILE = "/etc/default/etcd";
const UNIT = "/etc/systemd/system/etcd.service";

/** The settings with which a host creates a cluster of its own on an empty disk, by the names of etcd's flags. */
function founding(site: Site, host: string): readonly (readonly [string, string])[] {
  const address = site.address(host);
  return Object.entries({
    name: host,
    "data-dir": DATA,
    "listen-peer-urls": `http://${address}:2380`,
    "listen-client-urls": `http://${address}:2379,http://127.0.0.1:2379`,
    "advertise-client-urls": `http://${address}:2379`,
    "initial-advertise-peer-urls": `http://${address}:2380`,
    "initial-cluster": `${host}=http://${address}:2380`,
    "initial-cluster-state": "new",
    "initial-cluster-token": `token-of-${host}`,
  });
}

/** Gives a host these settings as flags, and enables its unit. */
async function withFlags(site: Site, host: string, more = ""): Promise<void> {
  const flags = founding(site, host).map(([flag, value]) => `--${flag}=${value}`).join(" ");
  const unit = `[Service]\nType=notify\nUser=etcd\nExecStart=/usr/bin/etcd ${flags} ${more}\n` +
    "[Install]\nWantedBy=multi-user.target\n";
  await site.lab.must(host, `cat >${UNIT} && systemctl daemon-reload && systemctl enable -q etcd`, {
    stdin: unit,
  });
}

/** Gives a host these settings as variables, and enables its unit. */
async function withVariables(site: Site, host: string): Promise<void> {
  const lines = founding(site, host).map(([flag, value]) =>
    `ETCD_${flag.toUpperCase().replaceAll("-", "_")}=${value}\n`
  );
  await site.lab.must(host, `cat >${ENV_FILE} && systemctl enable -q etcd`, { stdin: lines.join("") });
}

async function found(site: Site): Promise<void> {
  await site.lab.must("n1", "systemctl start etcd");
  await site.put("n1", "witness", "kept");
}

const wipe = (site: Site, host: string): Promise<string> =>
  site.lab.must(host, `systemctl stop etcd && find ${DATA} -mindepth 1 -delete`);

/** Runs `apply` until it calls `program` on one of `hosts` with matching arguments. Then kills it, and cuts the joiner's power. */
async function bootsAt(
  site: Site,
  config: string,
  joiner: string,
  { hosts, program, pattern }: { hosts: readonly string[]; program: string; pattern: string },
): Promise<void> {
  const { lab } = site;
  const hanging = `#!/bin/sh
case "$*" in ${pattern}) touch /run/${program}.hangs; while [ -e /usr/local/bin/${program} ]; do sleep 0.2; done; exit 1 ;; esac
exec /usr/bin/${program} "$@"
`;
  for (const host of hosts) await lab.shadow(host, program, hanging);
  await using run = site.start(config, "apply", "-o", "json");
  await lab.awaits(hosts[0] ?? joiner, `[ -e /run/${program}.hangs ]`, 120_000);
  run.kill("SIGKILL");
  await run.exited;
  await lab.kill(joiner);
  await lab.boot(joiner);
  await lab.each(hosts, `rm /usr/local/bin/${program}`);
  await lab.awaits(joiner, "! systemctl list-jobs | grep -q etcd");
  assert.equal(await lab.must(joiner, `ls -A ${DATA}; pgrep -x etcd; true`), "", "etcd has not started");
}

furtherTest("unfinished joins of a single member are named and undone", async (test) => {
  await using site = await Site.up("etcd-joins", { hosts: 2, etcd: "3.5" });
  await withVariables(site, "n1");
  await found(site);
  await site.lab.kill("n2");
  const add = `member add second --peer-urls http://${site.address("n2")}:2380`;
  const alone = site.config(["n1"]);

  await test.step("an unreachable learner blocks neither the adoption nor its own removal", async () => {
    await site.driver.must("n1", `${add} --learner`);
    const output = await site.prints(site.config(["n1", "n2"]), 5, "apply -v");
    assert.match(output, /the learner \w+ has never started/i);
    await site.lab.must("n1", "[ -s /var/lib/quorate/metadata/latch ]");
    await site.reaches(alone, "n1");
  });

  await test.step("a voter that never started is not awaited, and recover keeps the data", async () => {
    await site.driver.must("n1", add);
    assert.match(await site.prints(alone, 4, "apply"), /never started, as far as n1 knows/);
    const { out, err } = await site.quorate(alone, "audit");
    const output = (out + err).replaceAll(/\s+/g, " ");
    assert.match(output, /Next If n2 is gone for good: quorate recover metadata --gone n2/);
    assert.doesNotMatch(output, /bring n2 back|only n2/i);
    await site.exits(alone, 0, "recover metadata --gone n2 --yes-lose-writes");
    await site.mustBe("n1");
    assert.equal(await site.get("n1", "witness"), "kept");
  });
});

furtherTest("a joiner whose own settings name a new cluster never creates one", async (test) => {
  await using site = await Site.up("etcd-first", { hosts: 3, etcd: "3.5" });
  const { lab } = site;
  await Promise.all([withFlags(site, "n1"), withVariables(site, "n2"), withFlags(site, "n3")]);
  await found(site);
  const config = site.config(["n1", "n2", "n3"]);
  await site.apply(site.config(["n1"]));

  await test.step("a new host with an enabled unit boots before it is configured", async () => {
    const two = site.config(["n1", "n2"]);
    await bootsAt(site, two, "n2", { hosts: ["n1"], program: "etcdctl", pattern: '*"member add"*' });
    await site.converges(two, "n1", "n2");
    await site.converges(config, "n1", "n2", "n3");
  });

  await test.step("a wiped member with flags boots right before its first start", async () => {
    await wipe(site, "n1");
    const start = { hosts: ["n1"], program: "systemctl", pattern: '"start -- etcd.service"' };
    await bootsAt(site, config, "n1", start);
    await site.converges(config, "n1", "n2", "n3");
    assert.equal(await site.get("n1", "witness"), "kept");
    assert.equal(await lab.must("n1", `ls ${UNIT}.d`), "zz-quorate-guard.conf");
  });

  await test.step("force-new-cluster in the environment file is turned off by the repair", async () => {
    await wipe(site, "n2");
    await lab.must("n2", `echo ETCD_FORCE_NEW_CLUSTER=true >>${ENV_FILE}`);
    await site.converges(config, "n1", "n2", "n3");
    await lab.must("n2", "systemctl restart etcd");
    await site.serving("n2");
    assert.equal((await site.members("n2")).length, 3);
  });

  await test.step("a setting that a join cannot override is named before any change", async () => {
    const member = await site.memberId("n3");
    await wipe(site, "n3");
    await site.serving("n1");
    const flags = [
      "--force-new-cluster",
      "--proxy=on",
      "--discovery-srv=example.test",
      "--discovery=http://n1",
    ];
    for (const flag of flags) {
      await withFlags(site, "n3", flag);
      assert.match(await site.prints(config, 3, "apply"), new RegExp(`\\(${flag.split("=")[0]}\\)`));
      assert.ok((await site.members("n1")).some(({ id }) => id === member), flag);
    }
    await withFlags(site, "n3");
    await site.converges(config, "n1", "n2", "n3");
  });
});
