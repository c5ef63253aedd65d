/** Another user owns etcd's binaries, settings and folders. Root runs nothing of that user, and follows none of its links. */
import assert from "node:assert/strict";
import { etcdArchive } from "../hosts/mod.ts";
import { TLS } from "../hosts/tls.ts";
import { DATA, Site } from "./kit.ts";
import { THREE } from "./managed.ts";
import { furtherStep, variants } from "./scope.ts";
import { links, mark, marker, Planted, SECRET, VICTIM } from "./service_user_kit.ts";

const HOME = "/opt/etcd";
const TOOLS = ["etcd", "etcdctl", "etcdutl"];
/** Quorate prefers these programs with the prefix `gnu`, if a host has them. */
const OPTIONAL = ["timeout", "sync"];
const WITNESS = "/root/etcdctl";
const CLIENT = { clientCert: "/root/client.crt", clientKey: "/root/client.key" };

/** Installs etcd as after `tar -x` and `chown -R`. Only root can read the client's key. */
const unpack = (owner: string, user: string): string => `
  mkdir -p ${HOME}/real && cp -L /usr/bin/etcdctl ${WITNESS} &&
  for tool in ${TOOLS.join(" ")}; do cp -L /usr/bin/$tool ${HOME}/real/ && rm /usr/bin/$tool; done &&
  install -m 600 ${TLS.clientCert} ${TLS.clientKey} /root/ && chown -R ${owner}:${owner} ${HOME} &&
  chown -R ${user}: /etc/etcd/tls && mkdir -p /etc/systemd/system/etcd.service.d &&
  printf '%s\\n' [Service] User=${user} ExecStart= ExecStart=${HOME}/etcd EnvironmentFile=-${HOME}/etcd.env \\
    >/etc/systemd/system/etcd.service.d/opt.conf && systemctl daemon-reload`;

const PROGRAMS = [
  ...TOOLS.map((name) => marker(`${HOME}/${name}`, `${HOME}/real/${name}`)),
  ...OPTIONAL.map((name) => marker(`${HOME}/gnu${name}`, `/usr/bin/${name}`)),
  `printf '%s\\n' '${mark("ctl.env")}' ETCDCTL_API=3 >${HOME}/ctl.env`,
].join("\n");

const FOLDERS = links(VICTIM, ...["new", "next", "trial"].map((name) => `${DATA}.quorate-${name}`));

for (
  const [{ owner, user }, test] of variants([{ owner: "etcd", user: "etcd" }], [{
    owner: "1500",
    user: "root",
  }])
) {
  test(`etcd runs as ${user}, and root runs nothing that the user ${owner} has planted`, async (test) => {
    await using site = await Site.up("service-user", { hosts: 3, etcd: "3.5", tls: true });
    const { lab } = site;
    const planted = await Planted.on(site, owner);
    site.etcdctl = async (host, command) => {
      const flags = `--endpoints=${
        site.url(host)
      } --cacert=${TLS.ca} --cert=${TLS.clientCert} --key=${TLS.clientKey}`;
      const { code, stdout, stderr } = await lab.on(
        host,
        `${WITNESS} ${flags} --command-timeout=5s ${command}`,
      );
      return { code, out: stdout, err: stderr };
    };
    await lab.each(THREE, unpack(owner, user));
    await planted.plant(PROGRAMS);
    const { ctlEnv: _, ...tls } = TLS;
    const options = {
      tls: { ...tls, ...CLIENT },
      binary: `${HOME}/etcd`,
      toolsDir: HOME,
      ctlEnv: `${HOME}/ctl.env`,
      envFile: `${HOME}/etcd.env`,
    };
    const policy = { deadAfter: "0s" };
    const config = await site.formed(THREE, { options, policy });
    await site.put("n1", "witness", "kept");
    // A unit that runs as root starts its own binary as root, also in a preflight.
    const ofUnit = user === "root" ? ["etcd"] : [];
    const plantLinks = (): Promise<void> => user === owner ? planted.plant(FOLDERS) : Promise.resolve();
    await planted.mustBeHarmless(["ctl.env"], ofUnit);

    await test.step("status and readiness", async () => {
      await planted.plant(marker(`${HOME}/etcd.quorate-former`, `${HOME}/real/etcd`));
      await planted.plant(links(SECRET, `${HOME}/etcd.quorate-failed`));
      assert.doesNotMatch(await site.prints(config, 0, "status -o json"), /only_root/);
      await planted.mustBeHarmless(["ctl.env", "etcd.quorate-former"]);
      await planted.plant(`rm ${HOME}/etcd.quorate-*`);
      await site.exits(config, 0, "status --check");
      await planted.mustBeHarmless(["etcdctl", "etcdutl"], ofUnit);
    });

    await test.step("a backup and its test restore", async () => {
      assert.match(await site.prints(config, 0, "backup metadata"), /verified: /);
      await planted.mustBeHarmless(TOOLS);
    });

    await test.step("a member is rebuilt", async () => {
      const host = await site.follower();
      await plantLinks();
      await lab.must(host, `rm -f ${DATA}.quorate-trial`);
      await site.exits(config, 0, `rebuild metadata ${host}`);
      await site.mustBe(...THREE);
      await planted.mustBeHarmless(["etcdctl"], ofUnit);
    });

    await furtherStep(test, "a lost quorum is recovered", async () => {
      await lab.each(["n2", "n3"], `systemctl stop etcd && rm -rf ${DATA}/member`);
      await plantLinks();
      await lab.each(THREE, `rm -f ${DATA}.quorate-trial`);
      await site.exits(config, 0, "recover metadata --yes-lose-writes");
      await site.mustBe(...THREE);
      assert.equal(await site.get("n3", "witness"), "kept");
      await planted.mustBeHarmless(TOOLS, ofUnit);
    });

    await furtherStep(test, "a snapshot is restored", async () => {
      await lab.each(THREE, `systemctl stop etcd && rm -rf ${DATA}/member`);
      await site.exits(config, 0, "restore metadata --yes-lose-writes");
      await site.converges(config, ...THREE);
      assert.equal(await site.get("n2", "witness"), "kept");
      await planted.mustBeHarmless(["etcdutl"], ofUnit);
    });

    await furtherStep(test, "an upgrade", async () => {
      // Quorate replaces only a binary that the unit itself runs.
      await planted.plant(`mv ${HOME}/real/etcd ${HOME}/etcd`);
      for (const host of THREE) {
        await lab.must(host, "systemctl restart etcd");
        await site.serving(host);
      }
      await planted.plant(
        `${links(SECRET, `${HOME}/etcd.quorate-works`)} && ${links(VICTIM, `${HOME}/.quorate-etcd`)}`,
      );
      const version = "3.6.17";
      const archives = {
        "3.5.33": await etcdArchive("3.5.33", lab.dir),
        [version]: await etcdArchive(version, lab.dir),
      };
      await site.applied(site.config(THREE, { version, policy, options: { ...options, archives } }), 300_000);
      for (const host of THREE) assert.match((await site.etcdctl(host, "endpoint status")).out, /3\.6\.17/);
      await planted.mustBeHarmless(["ctl.env"]);
    });
  });
}
