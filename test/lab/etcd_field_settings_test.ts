/** A member with a config file and passwords gets its vote back, whatever that file lists as the initial cluster. */
import assert from "node:assert/strict";
import { enablePasswords, startWithConfigFile, THREE } from "./etcd_field_kit.ts";
import { DATA, Site } from "./kit.ts";
import { furtherTest } from "./scope.ts";

const transport = (side: string, name: string): string =>
  `${side}-transport-security:
  cert-file: /etc/etcd/tls/${name}.crt
  key-file: /etc/etcd/tls/${name}.key
  trusted-ca-file: /etc/etcd/tls/ca.crt
  client-cert-auth: true`;

for (const etcd of ["3.4", "3.5", "3.6", "3.7"] as const) {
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
        const config = await site.config(THREE, {
          options: await enablePasswords(site),
          policy: { deadline: "1m" },
        });
        await site.apply(config);
        await site.put("n1", "witness", "kept");
        await site.lab.must(
          "n3",
          `sed -i -E 's/^initial-cluster: .*,n3=/initial-cluster: n3=/' /etc/etcd/etcd.yaml && systemctl stop etcd &&
        rm -r ${DATA}/member && touch ${DATA}/.bashrc`,
        );
        await site.apply(config);
        await site.mustBe(...THREE);
        assert.equal(await site.get("n3", "witness"), "kept");
      },
    );
  }
}
