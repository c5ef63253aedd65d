import assert from "node:assert/strict";
import { stringify } from "yaml";
import { parseConfig } from "../../../src/config/read.ts";
import { configFormat } from "../../../src/manager/registry.ts";

const SHA256 = "0".repeat(64);
const nodes = { n1: { host: "h1" }, n2: { host: "h2" }, n3: { host: "h3" } };

function digestOf(service: object, top: object = {}, folder = "/etc/quorate"): string {
  const kv = { plugin: "etcd", members: ["n1", "n2", "n3"], ...service };
  const text = stringify({ version: 1, nodes, ...top, services: { kv } });
  const { config, problems } = parseConfig(text, `${folder}/quorate.yaml`, configFormat);
  return config?.services[0]?.digest ?? assert.fail(JSON.stringify(problems));
}

Deno.test("the digest of a service is the same with other secrets, other local paths, and defaults spelled out", () => {
  const on = (folder: string, secret: string) =>
    digestOf(
      {
        options: {
          archives: { "3.6.17": `${SHA256}  ${folder}/etcd.tar.gz` },
          env: { ETCD_ROOT_PASSWORD: secret },
        },
        policy: { backup: { dir: `${folder}/backups`, copyTo: [`${folder}/copies`] } },
        publish: [{ format: "patroni", file: `${folder}/patroni.yml` }],
        provision: { command: `PASSWORD=${secret} ./prepare` },
      },
      { ssh: { identityFiles: [`${folder}/key`] } },
      folder,
    );
  assert.equal(on("/etc/quorate", "one"), on("/builds/7", "two"));
  assert.equal(digestOf({ policy: { paused: false } }), digestOf({}));
});

Deno.test("the digest of a service differs after each edit of what Quorate does", () => {
  const digests = [
    digestOf({}),
    digestOf({}, { nodes: { ...nodes, n3: { host: "h4" } } }),
    digestOf({ members: ["n1", "n2"] }),
    digestOf({ options: { env: { ETCD_QUOTA_BACKEND_BYTES: "1" } } }),
    digestOf({ options: { archives: { "3.6.17": `${SHA256}  /a.tar.gz` } } }),
    digestOf({ options: { archives: { "3.6.17": `${"1".repeat(64)}  /a.tar.gz` } } }),
    digestOf({ policy: { stabilize: "1s" } }),
    digestOf({ policy: { window: "02:00-05:00" } }),
    digestOf({ provision: { command: "./prepare" } }),
    digestOf({ provision: { command: "./prepare --all" } }),
    digestOf({ provision: { command: ["./prepare", "--some"] } }),
    digestOf({ options: { installCommands: { "3.6.17": "curl -u me:one https://example.org/a" } } }),
    digestOf({ options: { installCommands: { "3.6.17": "curl -u me:two https://example.org/a" } } }),
    digestOf({ options: { installCommands: { "3.6.17": "curl -u me:two https://example.org/b" } } }),
  ];
  assert.equal(new Set(digests).size, digests.length);
});
