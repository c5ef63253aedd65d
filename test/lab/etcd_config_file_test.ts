/** A cluster that was built by hand with `--config-file`: changes of settings, their rollback, and joins. */
import assert from "node:assert/strict";
import { parse } from "yaml";
import { TLS } from "../hosts/tls.ts";
import { adopt, startMembers, wipe } from "./etcd_by_hand.ts";
import { THREE } from "./etcd_field_kit.ts";
import { DATA, Site } from "./kit.ts";
import { runTool, writeSshConfig } from "./managed.ts";
import { furtherTest, releaseTest } from "./scope.ts";

const FILE = "/etc/etcd/etcd.yml";
const UNIT = `[Service]\nType=notify\nUser=etcd\nExecStart=/usr/bin/etcd --config-file ${FILE}\n` +
  "Restart=on-failure\nRestartSec=5\n[Install]\nWantedBy=multi-user.target\n";
const SECRET = "hunter2";
const GIB = 2 ** 30;

/** The file of a member. Its name differs from that of its node. */
function configOf(site: Site, host: string): string {
  const scheme = site.options.tls ? "https" : "http";
  const peer = (name: string): string => `${scheme}://${site.address(name)}:2380`;
  const section = (name: string, cert: string, key: string): string =>
    `${name}-transport-security:\n  cert-file: ${cert}\n  key-file: ${key}\n  trusted-ca-file: ${TLS.ca}\n  client-cert-auth: true\n`;
  const tls = section("client", TLS.cert, TLS.key) + section("peer", TLS.peerCert, TLS.peerKey);
  return `# Written by hand. The old password was ${SECRET}.
name: infra-${host}
data-dir: ${DATA}
listen-peer-urls: ${peer(host)}
initial-advertise-peer-urls: ${peer(host)}
listen-client-urls: ${site.url(host)},${scheme}://127.0.0.1:2379
advertise-client-urls: ${site.url(host)}
listen-metrics-urls: http://${site.address(host)}:2381
initial-cluster: ${THREE.map((name) => `infra-${name}=${peer(name)}`).join(",")}
quota-backend-bytes: ${GIB}  # ask the platform team
grpc-keepalive-min-time: 4000000000
backup-password: ${SECRET}
log-outputs:
  - stderr
${site.options.tls ? tls : ""}`;
}

/** n1 has YAML, n2 the same as Windows saves it, and n3 JSON. Only root and etcd's group can read the files. */
async function build(site: Site): Promise<void> {
  const forms: Readonly<Record<string, (text: string) => string>> = {
    n1: (text) => text,
    n2: (text) => `\ufeff${text.replaceAll("\n", "\r\n")}`,
    n3: (text) => `${JSON.stringify(parse(text), null, 2)}\n`,
  };
  for (const { name } of site.lab.hosts) {
    const writeUnit = "cat >/etc/systemd/system/etcd.service && systemctl daemon-reload";
    await site.lab.must(name, writeUnit, { stdin: UNIT });
    const stdin = forms[name]?.(configOf(site, name));
    if (stdin) await site.lab.must(name, `install -D -m 640 -g etcd /dev/stdin ${FILE}`, { stdin });
  }
  Object.assign(site.driver.access, { hasOwnNames: true });
  await startMembers(site);
  await adopt(site);
}

const onEach = (site: Site, command: string): Promise<readonly string[]> =>
  Promise.all(THREE.map((host) => site.lab.must(host, command)));
const fileOn = async (site: Site, host: string) => parse(await site.lab.must(host, `cat ${FILE}`));

/** The quota that the running member reports, in GiB. */
async function quotaOn(site: Site, host: string): Promise<number> {
  const metrics = await site.lab.must(
    host,
    `bash -c 'exec 3<>/dev/tcp/${
      site.address(host)
    }/2381; printf "GET /metrics HTTP/1.0\\r\\n\\r\\n" >&3; cat <&3'`,
  );
  return Number(/^etcd_server_quota_backend_bytes (\S+)/m.exec(metrics)?.[1]) / GIB;
}
const quotas = (site: Site): Promise<readonly number[]> =>
  Promise.all(THREE.map((host) => quotaOn(site, host)));
const memberIds = async (site: Site) => (await site.members("n1")).map(({ id }) => id);
const withEnv = (site: Site, env: object): string => site.config(THREE, { options: { env } });
const quota = (gib: number) => ({ ETCD_QUOTA_BACKEND_BYTES: String(gib * GIB) });

async function mustHaveNoSecret(site: Site): Promise<void> {
  const { stdout } = await site.lab.exec(["grep", "-rl", SECRET, site.state]);
  assert.equal(stdout, "");
}

releaseTest("a change of settings edits etcd's config file, and is rolled back", async (test) => {
  await using site = await Site.up("etcd-file", { hosts: 3, etcd: "3.6" });
  await build(site);

  await test.step("an older difference is reported, and applied only with --allow settings", async () => {
    const config = withEnv(site, quota(3));
    const before = await onEach(site, `cat ${FILE}; pgrep -x etcd`);
    await site.apply(config);
    await site.apply(config);
    assert.deepEqual(await onEach(site, `cat ${FILE}; pgrep -x etcd`), before);
    assert.match(await site.prints(config, 0, "plan"), /ETCD_QUOTA_BACKEND_BYTES[^]*--allow\s+settings/);
    await site.exits(config, 0, "apply --allow settings");
    assert.deepEqual(await quotas(site), [3, 3, 3]);
  });

  const env = { ...quota(2), ETCD_GRPC_KEEPALIVE_MIN_TIME: "7s", ETCD_SOCKET_REUSE_ADDRESS: "true" };
  await test.step("an edited key is applied, also after a run was killed before the restart", async () => {
    const config = withEnv(site, env);
    assert.match(await site.prints(config, 0, "plan"), /ETCD_GRPC_KEEPALIVE_MIN_TIME: 4s → 7s/);
    await site.killApplyAt(config, /"stepDone".*"configure:n\d"/);
    await site.applied(config);
    assert.deepEqual(await quotas(site), [2, 2, 2]);
    assert.deepEqual(await onEach(site, `stat -c %U:%G:%a ${FILE}`), Array(3).fill("root:etcd:640"));
    assert.equal(
      await site.lab.must("n1", `cat ${FILE}`),
      configOf(site, "n1").replace(`${GIB}`, `${2 * GIB}`).replace("4000000000", "7000000000") +
        "socket-options:\n  reuse-address: true",
    );
    await site.mustBeSteady(config, ...THREE);
  });

  await test.step("the test start rejects a value before the file is changed", async () => {
    const before = await onEach(site, `cat ${FILE}; pgrep -x etcd`);
    const said = await site.prints(withEnv(site, { ...env, ETCD_ELECTION_TIMEOUT: "200" }), 3, "apply");
    assert.match(said, /election-timeout/);
    assert.deepEqual(await onEach(site, `cat ${FILE}; pgrep -x etcd`), before);
  });

  await test.step("a value with which the member exits is rolled back", async () => {
    const before = await onEach(site, `cat ${FILE}`);
    // The test start logs to standard error, so only the real start opens this file.
    const bad = withEnv(site, { ...env, ETCD_LOG_OUTPUTS: "stderr,/missing/etcd.log", ETCD_MAX_WALS: "9" });
    assert.match(await site.prints(bad, 1, "apply"), /undid "set ETCD_LOG_OUTPUTS/);
    assert.deepEqual(
      (await onEach(site, `cat ${FILE}`)).map((text) => parse(text)),
      before.map((text) => parse(text)),
    );
    await site.converges(withEnv(site, env), ...THREE);
    assert.equal(await site.get("n3", "witness"), "kept");
    await mustHaveNoSecret(site);
  });
});

for (const [etcd, register] of [["3.7", releaseTest], ["3.4", furtherTest]] as const) {
  register(`a node without its config file gets one from its peers, on etcd ${etcd}`, async (test) => {
    await using site = await Site.up("etcd-no-file", { hosts: 4, tls: true, etcd });
    await build(site);
    const three = await site.formed(THREE);
    // A key that is newer than the config.
    await site.lab.must("n1", `echo 'max-wals: 9' >>${FILE}`);
    await site.lab.must("n2", `echo 'max-wals: 9' >>${FILE}`);

    await test.step("init says that a reinstalled host will lack its certificates", async () => {
      const { dir } = site.lab;
      writeSshConfig(site.lab);
      const { out, err } = await runTool(site.lab, [
        "init",
        `${dir}/again.yaml`,
        "--from",
        site.address("n1"),
      ], dir);
      assert.match(out + err, /event +a host is reinstalled\n +why +the host then lacks its certificates/);
    });

    await test.step("a reinstalled host that has only the unit rejoins", async () => {
      await site.lab.must(
        "n3",
        `systemctl disable -q --now etcd; rm -rf ${DATA} ${FILE} /var/lib/quorate /etc/systemd/system/etcd.service.d
        systemctl daemon-reload`,
      );
      await site.reaches(three, ...THREE);
      const { "backup-password": _, ...expected } = parse(configOf(site, "n3"));
      assert.deepEqual(await fileOn(site, "n3"), {
        ...expected,
        "max-wals": 9,
        "initial-cluster": `infra-n3=https://${site.address("n3")}:2380`,
        "initial-cluster-state": "existing",
      });
      assert.equal(await site.get("n3", "witness"), "kept");
      await site.mustBeSteady(three);
    });

    await test.step("a member that has lost only its file gets it back, and keeps its id", async () => {
      const before = [await memberIds(site), await fileOn(site, "n3")];
      await site.lab.must("n3", `systemctl stop etcd && rm ${FILE}`);
      await site.reaches(three, ...THREE);
      assert.deepEqual([await memberIds(site), await fileOn(site, "n3")], before);
    });

    await test.step("a wiped member keeps its own file, and a failed test start names its node", async () => {
      const before = await site.lab.must("n2", `cat ${FILE}`);
      await wipe(site, "n2");
      await site.lab.must("n2", `chgrp root ${FILE}`);
      assert.match(await site.prints(three, 3, "apply"), /does not start on n2 when[^]*Permission\s+denied/);
      await site.lab.must("n2", `chgrp etcd ${FILE}`);
      await site.reaches(three, ...THREE);
      assert.equal(await site.lab.must("n2", `cat ${FILE}`), before);
    });

    await test.step("a new node with a copy of another member's file is corrected in it", async () => {
      const stdin = configOf(site, "n1").replace(`${GIB}`, "5");
      await site.lab.must("n4", `install -m 640 -g etcd /dev/stdin ${FILE}`, { stdin });
      await site.reaches(site.config([...THREE, "n4"]), ...THREE, "n4");
      assert.equal(await site.get("n4", "witness"), "kept");
      assert.equal(await quotaOn(site, "n4"), 1);
      assert.match(await site.lab.must("n4", `cat ${FILE}`), /^# Written by hand[^]*# ask the platform team/);
      await mustHaveNoSecret(site);
    });
  });
}
