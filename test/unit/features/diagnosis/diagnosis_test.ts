/** The comparison, the choice of log lines, and the handling of secrets, on the answers of invented hosts. */
import assert from "node:assert/strict";
import { withoutSecret } from "../../../../src/features/diagnosis/fact.ts";
import { hostStateOf } from "../../../../src/features/diagnosis/host_state.ts";
import { quotesOf } from "../../../../src/features/diagnosis/logs.ts";
import { Secrets } from "../../../../src/features/diagnosis/secrets.ts";
import { type Answers, differences, host, journal, NOW_MS, settings } from "./answers.ts";

const usual = (number: number, ...more: readonly string[]): Answers =>
  settings(`id=${number}`, `listen=10.0.0.${number}:7000`, "peers=n1,n2,n3", "tick=100", ...more);

Deno.test("the diagnosis omits expected differences between healthy peers", () => {
  assert.deepEqual(differences(usual(3), usual), []);
  assert.deepEqual(differences(usual(3, "listen=10.0.0.1:7000"), usual), [
    "setting listen is 10.0.0.1:7000 in /etc/kv.conf (n1, n2: <own host>:7000)",
  ]);
});

Deno.test("without peers, a host is compared with its last healthy state", () => {
  assert.deepEqual(differences(usual(3, "id=4"), undefined, usual(3)), [
    "setting id is 4 in /etc/kv.conf (when last healthy: 3)",
  ]);
});

Deno.test("a difference that the healthy process had too comes after a new one", () => {
  const [first, second] = differences(usual(3, "a=1", "tick=5"), usual, usual(3, "a=1"));
  assert.equal(first, "setting tick is 5 in /etc/kv.conf (n1, n2, and when last healthy: 100)");
  assert.match(second ?? "", /^setting a is 1 .*the same when last healthy/);
});

Deno.test("the diagnosis reports nothing as missing in a category for which a host gave no answer", () => {
  assert.deepEqual(differences({}, usual), []);
  assert.match(differences(settings(), usual).join(), /not set/);
});

Deno.test("a packet filter's rule is a difference, and its counters and comments are none", () => {
  const rules = (packets: number) =>
    `input: tcp dport 22 counter packets ${packets} bytes 9 accept comment "a${packets}"\n`;
  assert.deepEqual(
    differences({ filters: `${rules(3)}input: tcp dport 7000 drop` }, (n) => ({ filters: rules(n) })),
    [
      'packet filter rule "input: tcp dport 7000 drop" is present (n1, n2: absent)',
    ],
  );
});

Deno.test("a differing secret is reported only as differing, and is not stored", () => {
  const secret = (word: string): Answers => ({
    ...settings(`store.password=${word}`, `note: ${word}-b`, `url=https://me:${word}@example.org`),
    definition: `# /etc/systemd/system/kv.service\nEnvironment="A=${word}-c" "OPTS=-Dpin=${word} -x ${word}"
ExecStart=/bin/kv --token ${word} -p${word} --name=${word}\nSetCredential=a:${word}`,
    process: `@@ environ\nB=${word}\n@@ cmdline\n/bin/kv\n--key=${word}\n`,
  });
  const found = differences(secret("hunter2"), () => secret("swordfish"));
  assert.ok(
    found.includes("setting url is (hidden) in /etc/kv.conf (differs from n1, n2)"),
    found.join("\n"),
  );
  assert.doesNotMatch(found.join(), /hunter2|swordfish/);
  const stored = hostStateOf(host(3, secret("hunter2")), new Secrets([])).facts.map(withoutSecret);
  assert.doesNotMatch(JSON.stringify(stored), /hunter2/);
});

Deno.test("a secret that begins with a slash is not taken for a path", () => {
  const answers = {
    ...settings("a=/S3cr3t/xy", "b=/var/lib/Kv"),
    files: "@@ named\n/S3cr3t/xy|missing\n/S3cr3t|missing",
  };
  const stored = JSON.stringify(hostStateOf(host(3, answers), new Secrets([])).facts.map(withoutSecret));
  assert.doesNotMatch(stored, /S3cr3t/);
  assert.match(stored, /\/var\/lib\/Kv/);
});

Deno.test("the quoted line is an error of the last start that the peers do not log, without secrets", () => {
  const common = ["kv[7]: ERROR metrics are off", "kv[7]: WARN an old flag"];
  const secrets = new Secrets([]);
  secrets.value("password", "hunter2");
  const own = journal(
    "kv[5]: ERROR of an earlier start",
    "systemd[1]: Starting kv.service...",
    "kv[7]: ERROR login with hunter2 is refused",
    ...common,
    "kv[7]: ERROR closing the session of 127.0.0.1:40000",
    "kv[7]: java.io.IOException: not running",
    "kv[7]: INFO the request has failed",
  );
  const quotes = quotesOf(host(3, own), [host(1, journal(...common))], { process: "kv" }, secrets);
  assert.deepEqual(quotes.map(({ text }) => text), [
    "it logs: ERROR login with (hidden) is refused",
  ]);
});

Deno.test("an error that the member logged while it was healthy comes after a new warning", () => {
  const own = journal(
    "kv[7]: [main] ERROR org.example.Admin - the admin page is off",
    "kv[7]: 7f8ab8fc66c0 -1 ERROR no config file",
    "kv[7]: [peer-1] WARN org.example.quorum.Peer - the leader is lost",
  );
  const healthy = { startedMs: NOW_MS, atMs: NOW_MS + 1_500 };
  assert.deepEqual(
    quotesOf(host(3, own), [], { process: "kv" }, new Secrets([]), healthy).map(({ text }) => text),
    [
      "it logs: WARN the leader is lost",
      "it logs, as healthy members have: ERROR no config file",
      "it logs, as healthy members have: ERROR the admin page is off",
    ],
  );
});

Deno.test("a masked unit is one difference, not one for each directive that it lacks", () => {
  const loaded = {
    ...settings(),
    state: "LoadState=loaded\nLimitNPROC=9",
    definition: "# /lib/kv.service\nUser=kv\nExecStart=/bin/kv --tick 5",
  };
  const masked = { ...settings(), state: "LoadState=masked\nLimitNPROC=5", definition: "" };
  assert.deepEqual(differences(masked, () => loaded), ["unit setting LoadState is masked (n1, n2: loaded)"]);
});

Deno.test("a stopped member may lack its lock file, but no other; a dangling link shows its target", () => {
  const names = ["/srv/kv/.lock", "/srv/kv/id", "/tmp", "/usr/bin/kv"];
  const files = (line: (name: string) => string) => ({ files: ["@@ named", ...names.map(line)].join("\n") });
  const own = files((name) => `${name}|missing|${name === "/usr/bin/kv" ? "/opt/kv-1/kv" : ""}`);
  const found = differences(own, () => files((name) => `${name}|kv:kv|644|regular file|1|1|1`));
  assert.deepEqual(found.map((text) => text.replace(/ \(.*/, "")), [
    "/tmp and 1 more are missing",
    "/usr/bin/kv is a link to /opt/kv-1/kv, which is missing",
  ]);
});

Deno.test("a key in the data does not hide the same key in the config", () => {
  const both = (tick: number) => settings(`tick=${tick}`, "@@ /srv/kv/meta.properties", "tick=100");
  assert.deepEqual(differences(both(5), () => both(100)), [
    "setting tick is 5 in /etc/kv.conf (n1, n2: 100)",
  ]);
});

Deno.test("Java's main class is no secret, but the same word for another program may be", () => {
  assert.equal(new Secrets([]).command(["/usr/bin/java", "kv.Server"]), "/usr/bin/java kv.Server");
  assert.equal(new Secrets([]).command(["/usr/bin/kv", "kv.Server"]), "/usr/bin/kv (hidden)");
});
