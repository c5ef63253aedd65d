/**
 * Runs the same table of secrets through all code that masks secrets, on the management node and on a node.
 */
import assert from "node:assert/strict";
import { hideSecrets } from "../../../src/config/secrets.ts";
import type { ServiceRun } from "../../../src/engine/outside.ts";
import { differencesOf } from "../../../src/features/diagnosis/differences.ts";
import { gather, type Gathered } from "../../../src/features/diagnosis/gather.ts";
import { hostStateOf } from "../../../src/features/diagnosis/host_state.ts";
import { healthyRecord } from "../../../src/features/diagnosis/record.ts";
import { Secrets } from "../../../src/features/diagnosis/secrets.ts";
import { scrubbed } from "../../../src/model/text/scrub.ts";
import { isSecret, mayBeSecret } from "../../../src/model/text/secret.ts";
import { askScript } from "../../../src/node/check.ts";
import { readAsks, unreached } from "../../../src/node/parse.ts";
import { shellFor } from "../../../src/node/shell.ts";
import type { Asks } from "../../../src/playbook/contract/plugin.ts";
import { askSettings } from "../../../src/playbook/checks/setting_lines.ts";
import { Host, n1, service } from "../../unit/node/host.ts";
import { rootTest } from "../../needs.ts";

const SECRET_NAMES = [
  ...[
    "ssl.key.password",
    "DB_PASSWD",
    "keyPassphrase",
    "client.secret",
    "API_TOKEN",
    "a.superDigest",
    "apiKey",
  ],
  ...[
    "confluent.license",
    "site.credentials",
    "sasl.jaas.config",
    "KAFKA_SASL_JAAS_CONFIG",
    "ssl.keystore.key",
  ],
  ...["DB_PASS", "MYSQL_PWD", "hsm.pin", "hash.salt", "user_super", "basic.auth.user.info"],
];
const OTHER_NAMES = [
  "tickTime",
  "jaasLoginRenew",
  "ssl.keyStore.type",
  "ETCD_KEY_FILE",
  "spin",
  "max_user_count",
];

async function asked(host: Host, text: string): Promise<Asks> {
  const asks = readAsks((await host.sh(askScript(service(host), text))).bytes, service(host));
  assert.ok(asks);
  return asks;
}

Deno.test("all implementations of masking treat the same names as secret", async () => {
  await using host = new Host();
  // The values are plain numbers, so only the name can mark a value as secret.
  const rows = [...SECRET_NAMES, ...OTHER_NAMES].map((name, at) => ({ name, value: String(73100 + at) }));
  const file = host.write("etc/kv.conf", rows.map(({ name, value }) => `${name}=${value}\n`).join(""));
  const asks = await asked(
    host,
    `${askSettings("settings", `cat ${file}`)}ask masked 0 eval 'quorate_mask_secrets <${file}'
    ask log 0 eval 'cut -d = -f 2 ${file} | quorate_hide_secrets ${file}'
    ask answer 0 sed 's/^/ /' ${file}; quorate_mask_answers '' answer.out`,
  );
  const record = healthyRecord(host.path("state"), "db", "n1");
  const facts = rows.map((row) => ({ topic: "setting" as const, ...row }));
  await record.write({ node: "n1", atMs: 0, startedMs: 0, ownNames: [], topics: [], facts });
  const places: Readonly<Record<string, (name: string, value: string) => unknown>> = {
    "changes of settings": (name, value) => isSecret(name, value) || value,
    "init --from": (name, value) => mayBeSecret(name, value) || value,
    "validate --effective": (name, value) => hideSecrets({ settings: { [name]: value } }),
    "a quoted error": (name, value) => scrubbed(`invalid ${name}=${value}`),
    "a diagnosis": (name, value) => new Secrets([]).value(name, value),
    "the healthy state of an earlier release": () => record.read().value,
    "the node's settings": () => asks.settings?.out,
    "the node's files": () => asks.masked?.out,
    "the node's log": () => asks.log?.out,
    "the node's answers": () => asks.answer?.out,
  };
  for (const [place, show] of Object.entries(places)) {
    const shown = rows.filter(({ name, value }) => JSON.stringify(show(name, value)).includes(value));
    assert.deepEqual(shown.map(({ name }) => name), OTHER_NAMES, place);
  }
});

/** Each secret is between « and ». */
const FORMS = [
  "a.password:«colon»",
  "a.password «after a blank»",
  "a.password = «conti\\\n    nued»\ntickTime=2000",
  "a.password=\\\n  «nextline»",
  'Server {\n a.DigestLoginModule required user_super="«123456»"\n user_zk = "«zoo keeper»" user_b="«bbbb»";\n};',
  'sasl.jaas.config=a.PlainLoginModule required \\\n username="admin" \\\n password="«pa\\"ss»";',
  'Environment="DB_PASSWORD=«correct horse»" A=1 API_TOKEN=«/S3cr3t» B=2',
  'OPTS="-Da.superDigest=«super:xyz=» -Db=1 -Dc.password=«last»"',
  "export DB_PASS='«single quotes»'",
  "ExecStart=/bin/kv --token «hunter2» --auth --port 1 \\\n --proxy=http://me:«letmein»@proxy --user «root:toor»",
  "ExecStartPost=/usr/bin/curl -u «admin:letmein» -fsSu '«me:two words»' -uroot:«attached» http://lb:80/up",
  'ExecStartPost=/usr/bin/etcdctl user add root:«toor» ; etcdctl user add "app:«pass word»"',
  "ExecStart=/bin/login user:«k3J9x2mQ8vL1p0Zr7TbW»",
  "- -u\n- «admin:ownline»",
  "ExecStart=/bin/run -u etcd:etcd -u 0:0 -u http://n1:2379 n1:2379 sha256:0123456789abcdef etcd:v3.5.30",
  "url=https://«onlytoken»@example.org/a",
  "ETCDCTL_USER=«root:rootpw»",
  "- --password\n- «ownline»\n- --port=1",
  '- name: DB_PASSWORD\n  value: "«inpod»"\n- name: PORT\n  value: "1"',
  "password:\n  «below»\nport: 1",
  '{"token":"«injson»","port":1,"args":["--secret", "«inlist»"]}',
  "rgw keystone admin password = «two words»\nauth cluster required = cephx",
  "NOTE=«c2VjcmV0MTIzNDU2==»\ncluster.id=MkU3OEVBNTcwNTJENDM2Qk",
  "ssl.client.auth=required\nssl.keyStore.passwordPath=/keys/a\ndigest.enabled=false\nsuper.users=User:a",
  "ETCD_INITIAL_CLUSTER=n1=https://token-1:2380\nvoters=1@salt:9093\nExecStart=/bin/run --user 1000:1000",
];

Deno.test("a node masks a secret in each form, keeps the rest, and removes the secret from the log", async () => {
  await using host = new Host();
  for (const form of FORMS) {
    const file = host.write("etc/kv.conf", form.replaceAll(/[«»]/g, ""));
    const secrets = form.match(/(?<=«)[^»]*/g)?.map((one) => one.replaceAll(/\\(\n *)?/g, "")) ?? [];
    const log = host.write("log", secrets.map((one) => `bad ${one}\n`).join(""));
    const text = `quorate_mask_secrets opaque=1 <${file}; quorate_hide_secrets ${file} <${log}`;
    const { out, err } = await host.sh(shellFor(text, "") + text);
    assert.equal(
      err + out,
      `${form.replaceAll(/«[^»]*»/g, "(secret)")}\n${"bad (hidden)\n".repeat(secrets.length)}`,
    );
  }
});

Deno.test("a check keeps the secrets that the config has to be compared with", async () => {
  await using host = new Host();
  const file = host.write(
    "etc/kv",
    "a.password=kept\nb.password x\\\n y\n#c.password=z\nproxy=http://a:b@c\nX_USER=a:b\n",
  );
  const { env } = await asked(
    host,
    `ask env 0 cat ${file}; quorate_mask_answers a.password env.out none.out`,
  );
  assert.equal(
    env?.out,
    "a.password=kept\nb.password=(secret)\nproxy=http://a:(secret)@c\nX_USER=a:(secret)\n",
  );
});

/** What a host sends for a diagnosis, if `secret` is in its unit, its settings and its log. */
async function gathered(host: Host, secret: string): Promise<Gathered> {
  const file = host.write("etc/jaas.conf", `user_super="${secret}"\nuser_zk="shared-hunter"\n`);
  host.program(
    "systemctl",
    `printf '%s\\n' 'ExecStart=/bin/kv --token ${secret}-b ${file}' LoadState=loaded\n`,
  );
  host.program("journalctl", `echo '1.0 n1 kv[1]: ERROR bad ${secret}'\n`);
  const run = async (_: string, script: string) => ({
    kind: "exited",
    stdout: (await host.sh(script)).bytes,
  });
  const serviceRun = {
    service: service(host, { unit: "kv.service" }),
    target: { nodes: [n1], desired: [n1] },
    outside: { fleet: { run } },
  } as unknown as ServiceRun;
  const facts = unreached(n1, { kind: "lost", detail: "" });
  const found = await gather(serviceRun, n1, facts, ["environment", "checksums", "logs"], [], 60_000);
  assert.ok(found);
  assert.doesNotMatch(JSON.stringify(found.asks), /hunter/);
  return found;
}

Deno.test("a host sends no secret for a diagnosis, which still finds the one that differs", async () => {
  await using host = new Host();
  const own = await gathered(host, "hunter2");
  const peer = await gathered(host, "hunter3");
  assert.match(own.asks.logs?.out ?? "", /ERROR bad \(hidden\)/);
  const stateOf = (one: Gathered) => hostStateOf(one, new Secrets([]));
  const found = differencesOf({ own: stateOf(own), peers: [stateOf(peer)], errors: "", nowMs: own.nowMs });
  assert.deepEqual(
    found.filter(({ topic }) => topic === "setting").map(({ text }) => text.replace(/ in \S+/, "")),
    ["--token", "user_super"].map((name) => `setting ${name} is (hidden) (differs from n1)`),
  );
});

Deno.test("a host that cannot mask its settings sends neither them nor its logs", async () => {
  await using host = new Host();
  host.program("awk", "exit 2\n");
  const { asks } = await gathered(host, "hunter2");
  assert.deepEqual(Object.keys(asks).sort(), ["checksums", "hostname", "now", "state"]);
});

Deno.test("a host whose unit is not read in time sends no logs", async () => {
  await using host = new Host();
  host.program("timeout", 'case "$*" in *"systemctl cat"*) exit 124 ;; esac; exec /usr/bin/timeout "$@"\n');
  assert.equal((await gathered(host, "hunter2")).asks.logs, undefined);
});

for (const program of ["awk", "sed", "systemctl"]) {
  Deno.test(`no log leaves a node on which ${program} fails`, async () => {
    await using host = new Host();
    host.unit({ ExecStart: "/bin/kv --token hunter2" });
    host.program(program, "exit 2\n");
    const asks = await asked(
      host,
      "tell last-log hunter2; look_hide_secrets; ask step 0 eval 'echo hunter2 | quorate_hide_secrets'",
    );
    assert.doesNotMatch(JSON.stringify(asks), /hunter2/);
    assert.equal(asks["last-log"]?.code, 1);
    assert.match(asks.step?.out ?? "", /log is not shown/);
  });
}

rootTest("root is not chosen for a service whose user is unknown", async () => {
  await using host = new Host();
  host.program("systemctl", "exit 1\n");
  const { user } = await asked(host, 'quorate_service_user /bin/sh; tell user "$quorate_uid"');
  assert.equal(user?.out, "65533");
});
