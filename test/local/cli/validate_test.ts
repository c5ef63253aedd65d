/**
 * Tests `quorate validate` on typical mistakes: which are errors and which are warnings. A warning must not
 * block a repair.
 */
import assert from "node:assert/strict";
import { parseConfig } from "../../../src/config/read.ts";
import { configFormat, plugins } from "../../../src/manager/registry.ts";
import { emptyFolder, unreachable } from "../../files/cli/run.ts";

const KEY = "age1gqcjnrf9hn97tnf375efu78qxz5q9z0yq362c3ca9aj8e48tk3hsr68amp";
const FILES = "ca: /pki/ca.crt, cert: /pki/own.crt, key: /pki/own.key";
const ONE_FILE = "ca: /pki/a.pem, cert: /pki/a.pem, key: /pki/a.pem";

const configWith = (service: string, top = ""): string =>
  `${unreachable.replace("policy: { stabilize: 100ms }", service)}${top}\n`;
const backup = (keys: string): string => `policy: { backup: { ${keys} } }`;
const tls = (keys: string): string => `options: { tls: { ${keys} } }`;

const ERRORS: readonly (readonly [service: string, message: RegExp])[] = [
  [backup(`every: 6h, copyTo: [/tmp], encryptTo: [${KEY.slice(0, -1)}q]`), /not a valid age public key/],
  [
    tls(`${FILES}, issue: { command: [sign], lifetime: 30d, renewBefore: 60d }`),
    /renewBefore must be shorter/,
  ],
  [tls(`${ONE_FILE}, issue: { command: [sign] }`), /holds both a certificate and the trusted CAs/],
];

emptyFolder.test("a mistake that breaks one feature is an error for validate, and does not stop plan or apply", async ({ run, write }) => {
  for (const [service, message] of ERRORS) {
    await write("quorate.yaml", configWith(service));
    const checked = await run("validate");
    assert.deepEqual([checked.code, checked.out], [78, ""], service);
    assert.match(checked.err, new RegExp(`^quorate\\.yaml:9:\\d+: error: .*${message.source}`));
    const planned = await run("plan");
    assert.match(planned.err, new RegExp(`warning: .*${message.source}`));
    // Both `plan` and `apply` accept the config, and fail only because the hosts do not answer.
    assert.deepEqual([planned.code, (await run("apply")).code], [3, 3], service);
  }
});

emptyFolder.test("options that forbid changes on any host are an error, unless the service is read-only", async ({ run, write }) => {
  const POD = "options: { manifest: /etc/kubernetes/manifests/etcd.yaml";
  const cases = [
    ["etcd", `${POD} }, nodeOptions: { n2: { dataDir: /data } }`, /n2 has its own dataDir/],
    ["etcd", `${POD}, dataDir: "/data/{node}" }`, /n1 has its own dataDir/],
    ["etcd", `${POD}, walDir: /wal }`, /or a walDir/],
    ["zookeeper", "nodeOptions: { n2: { clientPort: 2182 } }", /the ports differ between the servers/],
    ["ceph-mon", "options: { ids: { n1: n2 } }", /n1 and n2 have monitors with the same name/],
  ] as const;
  for (const [plugin, service, message] of cases) {
    const validate = async (keys: string) => {
      await write("quorate.yaml", configWith(keys).replace("plugin: etcd", `plugin: ${plugin}`));
      return await run("validate");
    };
    const { code, err } = await validate(service);
    assert.equal(code, 78, service);
    assert.match(err, message);
    assert.equal((await validate(`${service}, policy: { readOnly: it is not ours }`)).code, 0, service);
  }
  await write(
    "quorate.yaml",
    configWith(`${POD}, dataDir: /data }, nodeOptions: { n2: { peerPort: 12380 } }`),
  );
  assert.equal((await run("validate")).code, 0);
});

const WARNINGS: readonly (readonly [service: string, top: string, message: RegExp])[] = [
  [backup("copyTo: [/tmp]"), "", /every is not set to an interval, so copyTo/],
  [backup("every: 6h, copyTo: ['ssh://vault/srv']"), "", /nothing is copied to ssh:.*encryptTo is missing/],
  [backup("every: 1s"), "", /a backup every 1s/],
  [backup("every: 6h, copyTo: [/nonexistent]"), "", /\/nonexistent does not exist/],
  [
    backup("every: 6h, copyTo: [{ url: 's3://bucket', credentialsFile: s3.env }], encryptTo: none"),
    "",
    /s3\.env does not exist/,
  ],
  [backup("every: 6h, copyTo: [{ url: 's3://bucket', ca: ~/ }], encryptTo: none"), "", /~\/ is not a file/],
  ["policy: { replaceAfter: 10m }", "", /replaceAfter has no effect/],
  ["policy: { deadline: 9s }", "", /may never complete a change/],
  ["policy: { joinTimeout: 3s }", "", /can never join/],
  [tls(ONE_FILE), "", /both a private key and the trusted CAs/],
  [tls(`${FILES}, issue: { ca: pki }`), "", /pki\/ca\.crt does not exist/],
  [tls(`${FILES}, issue: { command: [sign], caFile: quorate.yaml }`), "", /not the PEM certificate of a CA/],
  [tls(`${FILES}, issue: { command: [sign], lifetime: 12m }`), "", /certificates expire after 12m/],
  [`options: { archives: { 3.6.17: "${"0".repeat(64)}  etcd.tar.gz" } }`, "", /etcd\.tar\.gz does not exist/],
  ["", "metrics: { textfile: /nonexistent/quorate.prom }", /\/nonexistent does not exist/],
  ["", "alerts: { command: [/etc/passwd] }", /\/etc\/passwd is not executable/],
  ["", "alerts: { command: [/bin/sh], on: [] }", /no event sends an alert/],
];

emptyFolder.test("a doubtful setting or a missing file gives one warning, and the config stays valid", async ({ run, write }) => {
  for (const [service, top, message] of WARNINGS) {
    await write("quorate.yaml", configWith(service, top));
    const { code, err } = await run("validate");
    assert.equal(code, 0, err);
    assert.equal(err.match(/: warning: /g)?.length, 1, `${service}${top}\n${err}`);
    assert.match(err, message);
  }
});

emptyFolder.test("validate has no warning for a sound config, and prints what runs without an operator", async ({ run, write, dir }) => {
  await Deno.mkdir(`${dir}/my sauvegardés`);
  assert.equal((await run("ca", "init", "pki")).code, 0);
  const copies = `every: 360m, copyTo: ["${dir}/my sauvegardés/"], encryptTo: [${KEY}]`;
  await write(
    "quorate.yaml",
    configWith(
      `spares: [n4], ${
        tls(`${FILES}, issue: { ca: pki }`)
      }, policy: { replaceAfter: 90s, backup: { ${copies} } }`,
      "alerts: { webhook: 'https://example.org/secret' }",
    ),
  );
  assert.deepEqual(await run("validate"), {
    code: 0,
    err: "",
    out: `quorate.yaml is valid: 4 nodes, 1 service
  metadata: etcd on n1, n2, n3
    spares               n4: a member is replaced after 90s of downtime, at most 2 a day
    backups              every 6h
    copies               encrypted, to ${dir}/my sauvegardés
    certificate renewal  by the CA in pki, valid for 365d
    off                  defrag, reboots
  alerts: to the webhook
`,
  });
});

emptyFolder.test("a rejected value gets a message that names its cause", async ({ run, write }) => {
  const cases: readonly (readonly [string, RegExp])[] = [
    [tls(`${FILES}, issue: { ca: pki, lifetime: 1y }`), /1h or 7d\n {2}hint: write 365d\n/],
    [backup("every: 1h30m"), /hint: write 90m\n/],
    [backup("every: 1.5 hours"), /hint: write 90m\n/],
    [backup("every: 6"), /hint: add a unit, such as 6s, 6m or 6h\n/],
    [backup("every: 1M"), /1h or 7d, or false\n$/],
    [backup("copyTo: [/mnt/../etc]"), /expected: a path without \/\/, \. and \.\./],
    [backup("copyTo: ['ssh://host/my%20backups']"), /without percent-encoding/],
    [backup("copyTo: ['/mnt/${HOST}']"), /variables are not expanded/],
  ];
  for (const [service, message] of cases) {
    await write("quorate.yaml", configWith(service));
    const { code, err } = await run("validate");
    assert.equal(code, 78, service);
    assert.match(err, message);
  }
  const { code, err } = await run("maintain", "n2", "--for", "2");
  assert.equal(code, 64);
  assert.match(err, /--for cannot be "2": .*add a unit, such as 2s, 2m or 2h\n/);
});

emptyFolder.test("the effective config has the defaults, and loads as the same config", async ({ run, write }) => {
  const policy =
    "policy: { backup: { every: 6h, verify: true, retain: {} }, reboot: { window: Sat 02:00-05:00 Asia/Tokyo } }";
  const services = [
    ...plugins.map(({ name }) => [name, "policy: {}"]),
    ...plugins.filter(({ backup }) => backup).map(({ name }) => [name, `spares: [n4], ${policy}`]),
    [
      "etcd",
      `${
        tls(`${FILES}, issue: { command: [sign] }`)
      }, nodeOptions: { n2: { peerPort: 1 } }, policy: { defrag: true }`,
    ],
  ];
  for (const [plugin, service = ""] of services) {
    const text = configWith(service, "x-own: 1").replace("plugin: etcd", `plugin: ${plugin}`);
    await write("quorate.yaml", text);
    const { code, out, err } = await run("validate", "--effective");
    assert.deepEqual([code, err], [0, ""], text);
    assert.match(out, /address: 127\.0\.0\.2\n[^]* {6}joinTimeout: 30m\n/);
    assert.equal(/unusedPercent: \d+/.test(out), service.includes("defrag"));
    const [again, original] = [out, text].map((one) => parseConfig(one, "quorate.yaml", configFormat));
    assert.deepEqual([again?.problems, again?.config], [[], original?.config]);
  }
});

emptyFolder.test("the effective config hides secrets, and still loads", async ({ run, write }) => {
  const options =
    "settings: { ssl.keyStore.password: s3cr3t }, jvm: '-Dzookeeper.superDigest=super:s3cr3t -Xmx1g'";
  const alerts =
    "alerts: { webhook: 'https://me:s3cr3t@example.org/s3cr3t?s3cr3t', command: [/bin/sh, s3cr3t] }";
  await write("quorate.yaml", configWith(`options: { ${options} }`, alerts).replace("etcd", "zookeeper"));
  const { code, out, err } = await run("validate", "--effective");
  assert.equal(code, 0, err);
  assert.doesNotMatch(out, /s3cr3t/);
  assert.match(out, /HIDDEN -Xmx1g[^]*webhook: https:\/\/example\.org\/HIDDEN\n/);
  assert.deepEqual(parseConfig(out, "quorate.yaml", configFormat).problems, []);
});

emptyFolder.test("the effective config names the daily backup and its retention, unless there is none", async ({ run, write }) => {
  await write("quorate.yaml", unreachable);
  const daily = /one backup a day.*\n.*retain: .*last: 4, daily: 7, weekly: 4/;
  assert.match((await run("validate", "--effective")).out, daily);
  for (const policy of [backup("every: false"), backup("every: 6h"), "policy: { allow: [] }"]) {
    await write("quorate.yaml", configWith(policy));
    assert.doesNotMatch((await run("validate", "--effective")).out, /one backup a day/);
  }
});

emptyFolder.test("the config that init writes does not defragment, or discard history", async ({ run }) => {
  await run("init");
  assert.match((await run("validate")).out, /\n +off .*defrag/);
});
