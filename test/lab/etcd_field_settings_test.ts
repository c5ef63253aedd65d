/**
 * Tests settings from less common sources: a config file with passwords, a disabled gateway, and a revocation
 * list.
 */
import assert from "node:assert/strict";
import { enablePasswords, startWithConfigFile, THREE } from "./etcd_field_kit.ts";
import { DATA, Site } from "./kit.ts";
import { furtherTest, rotating } from "./scope.ts";

const transport = (side: string, name: string): string =>
  `${side}-transport-security:
  cert-file: /etc/etcd/tls/${name}.crt
  key-file: /etc/etcd/tls/${name}.key
  trusted-ca-file: /etc/etcd/tls/ca.crt
  client-cert-auth: true`;

for (const etcd of rotating(["3.6", "3.7", "3.4", "3.5"])) {
  for (const tls of [false, true]) {
    furtherTest(
      `etcd ${etcd} with a config file and passwords${tls ? " and TLS" : ""}: a wiped member is repaired`,
      async () => {
        await using site = await Site.up("etcd-settings", { hosts: 3, etcd, tls });
        await (tls
          ? startWithConfigFile(
            site,
            `${transport("client", "server")}\n${transport("peer", "peer")}`,
            "https",
          )
          : startWithConfigFile(site));
        const config = await site.formed(THREE, {
          options: await enablePasswords(site),
          policy: { deadline: "1m" },
        });
        await site.put("n1", "witness", "kept");
        await site.lab.must(
          "n3",
          `sed -i -E 's/^initial-cluster: .*,n3=/initial-cluster: n3=/' /etc/etcd/etcd.yaml && systemctl stop etcd &&
        rm -r ${DATA}/member && touch ${DATA}/.bashrc`,
        );
        await site.reaches(config, ...THREE);
        assert.equal(await site.get("n3", "witness"), "kept");
      },
    );
  }
}

furtherTest(
  "3.6 with passwords and without its gateway: the repair is refused before the member is removed",
  async () => {
    await using site = await Site.up("etcd-settings", { hosts: 3, etcd: "3.6" });
    await startWithConfigFile(site, "enable-grpc-gateway: false");
    const ctlEnv = "/root/ctl.env";
    for (const host of THREE) await site.lab.must(host, `echo ETCDCTL_USER=root:example >${ctlEnv}`);
    const config = await site.formed(THREE, { options: { ctlEnv } });
    await site.lab.must("n3", `systemctl stop etcd && rm -r ${DATA}/member`);
    assert.doesNotMatch(
      await site.prints(config, 0, "plan"),
      /could not be promoted/,
      "authentication is still off",
    );
    await enablePasswords(site);
    await site.refuses(config, "S22", /remove enable-grpc-gateway from \/etc\/etcd\/etcd.yaml on n3/);
    for (const host of ["n2", "n3"]) {
      await site.lab.must(host, "sed -i /enable-grpc-gateway/d /etc/etcd/etcd.yaml");
    }
    await site.refuses(
      config,
      "S22",
      /enable-grpc-gateway on n[12].*when clients can wait/,
    );
    await site.lab.must("n2", "systemctl restart etcd");
    await site.converges(config, ...THREE);
  },
);

furtherTest(
  "an upgrade to 3.6 is refused with an old revocation list, and works after the advised conversion",
  async () => {
    await using site = await Site.up("etcd-settings", { hosts: 3, etcd: "3.5", tls: true });
    const { lab } = site;
    const issued = async (more: string, format: string): Promise<string> => {
      const made = await lab.exec([
        "sh",
        "-ec",
        `cd ${lab.dir}/tls; : >index; echo 01 >number
        printf '[ca]\\ndefault_ca=c\\n[c]\\ndatabase=index\\ndefault_md=sha256\\n${more}\\n' >ca.cnf
        openssl ca -config ca.cnf -cert ca.crt -keyfile ca.key -gencrl -crldays 30 | openssl crl -outform ${format} | base64`,
      ]);
      assert.equal(made.code, 0, made.stderr);
      return made.stdout;
    };
    const crl = "/etc/etcd/tls/peer.crl";
    const install = async (stdin: string): Promise<void> => {
      for (const host of THREE) {
        await lab.must(host, `base64 -d >${crl}.new && mv ${crl}.new ${crl}`, { stdin });
      }
    };
    for (const host of THREE) await lab.installEtcd(host, "3.5.33");
    await install(await issued("", "DER"));
    const options = { env: { ETCD_PEER_CRL_FILE: crl } };
    await site.formed(THREE, { options });
    for (const host of THREE) await lab.installEtcd(host, "3.6");
    const config = site.config(THREE, { options, version: "3.6" });
    await site.refuses(config, "S22", /on n1 is of version 1/);
    await install(await issued("crlnumber=number", "PEM"));
    await site.refuses(config, "S22", /on n1 is in PEM format/);
    for (const _ of THREE) {
      const [remedy] =
        JSON.parse((await site.quorate(config, "plan", "-o", "json")).out).services[0].refusals[0].remedies;
      await lab.must(remedy.node, remedy.command);
    }
    await site.converges(config, ...THREE);
    await site.put("n1", "after", "v");
  },
);
