/** `policy.backup` and `policy.defrag`. */
import assert from "node:assert/strict";
import { parseConfig } from "../../../src/config/read.ts";
import { configFormat } from "../../../src/manager/registry.ts";

const read = (policy: string, plugin = "etcd") =>
  parseConfig(
    `version: 1
nodes: { n1: { host: a }, n2: { host: b }, n3: { host: c } }
services: { one: { plugin: ${plugin}, members: [n1, n2, n3], policy: { ${policy} } } }`,
    "/etc/quorate/quorate.yaml",
    configFormat,
  );

Deno.test("backups and defragmentation are off unless the config asks for them", () => {
  const policy = read("").config?.services[0]?.policy;
  assert.deepEqual([policy?.backup, policy?.defrag], [{ keep: 10 }, undefined]);
});

Deno.test("the files of a bucket are relative to the config", () => {
  const { config } = read(
    "backup: { every: 6h, copyTo: [/mnt/a/, { url: 's3://bucket', credentialsFile: s3.env }] }",
  );
  assert.deepEqual(config?.services[0]?.policy.backup, {
    keep: 10,
    everyMs: 6 * 3_600_000,
    copyTo: [{ url: "/mnt/a" }, { url: "s3://bucket", credentialsFile: "/etc/quorate/s3.env" }],
  });
});

for (
  const [policy, message, plugin] of [
    ["backup: { copyTo: [backups] }", /copyTo\[0\] cannot be/],
    ["backup: { copyTo: [/mnt/../etc] }", /copyTo\[0\] cannot be/],
    ["backup: { copyTo: [{ url: 's3://bucket', endpont: x }] }", /unknown key "endpont"/],
    ["backup: { copyTo: [{ region: x }] }", /has no "url"/],
    ["backup: { copyTo: [/mnt/a, /mnt/a/] }", /the same URL twice/],
    [`backup: { encryptTo: [age1${"q".repeat(58)}] }`, /only copies are encrypted/],
    ["backup: { retain: { last: 0 } }", /last cannot be 0/],
    ["defrag: { window: '02:00-02:00' }", /window cannot be/],
    ["defrag: true", /zookeeper does not support defragmentation/, "zookeeper"],
  ] as const
) {
  Deno.test(`the config rejects the policy ${policy}`, () => {
    const { config, problems } = read(policy, plugin);
    assert.equal(config, undefined);
    assert.match(problems.map((one) => one.message).join("\n"), message);
  });
}
