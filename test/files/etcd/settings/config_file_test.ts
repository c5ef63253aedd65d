import assert from "node:assert/strict";
import { settingsIn } from "../../../../plugins/etcd/settings/config_file/read.ts";
import { readYaml } from "../../../../src/features/adopt/yaml.ts";

const readConfigFile = (text: string) => settingsIn(readYaml(text));

Deno.test("etcd's sample file is read: plain keys, lists, and the two sections of certificates", () => {
  const file = `# comment
name: 'n1'
data-dir: /data/etcd  # here
quota-backend-bytes: 17179869184
auto-compaction-retention: "24h"
log-outputs: [stderr, /var/log/etcd.log]
wal-dir:
enable-pprof: yes
client-transport-security:
  cert-file: /pki/server.crt
  client-cert-auth: true
peer-transport-security: { cert-file: /pki/peer.crt, auto-tls: false }
`;
  assert.deepEqual(readConfigFile(file), {
    ETCD_NAME: "n1",
    ETCD_DATA_DIR: "/data/etcd",
    ETCD_QUOTA_BACKEND_BYTES: "17179869184",
    ETCD_AUTO_COMPACTION_RETENTION: "24h",
    ETCD_LOG_OUTPUTS: "stderr,/var/log/etcd.log",
    ETCD_ENABLE_PPROF: "true",
    ETCD_CERT_FILE: "/pki/server.crt",
    ETCD_CLIENT_CERT_AUTH: "true",
    ETCD_PEER_CERT_FILE: "/pki/peer.crt",
    ETCD_PEER_AUTO_TLS: "false",
  });
});

Deno.test("the allowed names in a config file become the variables that etcd knows", () => {
  const file =
    "peer-transport-security: { allowed-cn: [a, b] }\nclient-transport-security: { allowed-hostname: [c] }";
  assert.deepEqual(readConfigFile(file), {
    ETCD_PEER_CERT_ALLOWED_CN: "a,b",
    ETCD_CLIENT_CERT_ALLOWED_HOSTNAME: "c",
  });
});

Deno.test("etcd's config file may be JSON or empty, and an unparsable file yields unknown settings", () => {
  assert.deepEqual(readConfigFile('{"name": "n1", "log-outputs": ["stderr"]}'), {
    ETCD_NAME: "n1",
    ETCD_LOG_OUTPUTS: "stderr",
  });
  assert.deepEqual(readConfigFile(""), {});
  for (const text of ["just words", "a: [", "- a\n- b\n"]) {
    assert.equal(readConfigFile(text), undefined, text);
  }
});
