/** The comparison of a config with the last accepted one, and what is stored for it. */
import assert from "node:assert/strict";
import type { Config } from "../../../src/config/config.ts";
import { parseConfig } from "../../../src/config/read.ts";
import {
  acceptConfig,
  acceptedConfigPath,
  comparedWithAccepted,
} from "../../../src/manager/accepted_config.ts";
import { configFormat } from "../../../src/manager/registry.ts";
import { emptyFolder } from "../cli/run.ts";

const PATH = "/etc/quorate/quorate.yaml";
const NODES = `version: 1 # the old password was tr0ub4dor
nodes:
${[1, 2, 3, 4, 5, 6].map((at) => `  n${at}: { host: h${at} }\n`).join("")}services:
`;
const service = (name: string, members: string): string =>
  `  ${name}:\n    plugin: etcd\n    members:\n${
    members.split(" ").map((one) => `      - ${one}\n`).join("")
  }`;
const SHORT = NODES + service("db", "n1 n2 n3");
const WHOLE = `${SHORT}    options:
      configureMembers: false
      env:
        ETCD_AUTH_TOKEN: hunter2-hunter2
    policy:
      restartAfter: false
      backup:
        keep: 30
      allow:
        - restart
        - rejoin
      paused: true
${service("other", "n4 n5 n6")}alerts:
  webhook: https://hooks.example.org/s3cret
`;

const configOf = (text: string): Config | undefined => parseConfig(text, PATH, configFormat).config;
const fileOf = (text: string) => ({ path: PATH, text, config: configOf(text) ?? assert.fail(text) });
const accept = (dir: string, text: string, ...shrinking: string[]) =>
  acceptConfig({ ...fileOf(text), config: read(dir, text) }, { dir, cwd: "/" }, shrinking);
const read = (dir: string, text: string): Config => comparedWithAccepted(fileOf(text), dir, false);
const policyOf = (dir: string, text: string) => read(dir, text).services[0]?.policy ?? assert.fail();

for (const [name, whole] of [["LF", WHOLE], ["CRLF", WHOLE.replaceAll("\n", "\r\n")]] as const) {
  emptyFolder.test(`a cut at any byte is unconfirmed, and keeps the lost limits (${name})`, async ({ dir }) => {
    await accept(dir, whole);
    const cuts = Array.from(whole.trimEnd(), (_, length) => whole.slice(0, length)).filter(configOf);
    assert.ok(cuts.length > 50);
    for (const text of cuts) {
      const { policy, options, members } = read(dir, text).services[0] ?? assert.fail();
      const { cutOff, paused, restartAfterMs, backup, allow } = policy;
      assert.deepEqual(
        [cutOff !== undefined, paused, restartAfterMs, backup && backup.keep, options["configureMembers"]],
        [true, true, undefined, 30, false],
        text,
      );
      assert.deepEqual(members.map(({ name }) => name), ["n1", "n2", "n3"], text);
      assert.ok(allow?.every((kind) => kind === "restart" || kind === "rejoin"), text);
    }
    assert.equal(policyOf(dir, whole.trimEnd()).cutOff, undefined);
  });
}

emptyFolder.test("the lost keys are named, and a cut config is never accepted by a run", async ({ dir }) => {
  await accept(dir, WHOLE);
  const cut = WHOLE.slice(0, WHOLE.indexOf("      paused"));
  await accept(dir, cut);
  assert.deepEqual(policyOf(dir, cut).cutOff?.lost, [
    "services.db.policy.paused",
    "services.other",
    "alerts",
  ]);
});

const FIVE = NODES + service("db", "n1 n2 n3 n4 n5");
const PAUSED = `${SHORT}    policy:\n      stabilize: 1s\n      paused: true\n`;
const ALERTS = "alerts:\n  webhook: https://example.org/hook\n";
const END = "# end\n";
const edited = (text: string): string => `# written again\n${text.replace("h6", "h7")}`;
const inBrackets = (members: string): string =>
  `${NODES}  db:\n    plugin: etcd\n    members: [${members}]\n`;
const withPolicy = (...lines: string[]): string =>
  `${SHORT}    policy:\n${lines.map((line) => `      ${line}\n`).join("")}`;
const withCommand = (text: string): string =>
  `${SHORT}    provision:\n      command:\n      - /bin/sh\n      - -c\n      - ${text}`;

type Edits = Readonly<Record<string, readonly [accepted: string, present: string]>>;

const CUTS: Edits = {
  "only `# end` is lost": [SHORT + END, SHORT],
  "`# end` is lost within its line": [SHORT + END, `${SHORT}# en`],
  "`# end` is lost, and keys are added": [SHORT + END, PAUSED],
  "`# end` is lost from the middle": [SHORT + END + ALERTS, SHORT + ALERTS],
  "the second `# end` is lost": [SHORT + END + ALERTS + END, SHORT + END + ALERTS],
  "members are lost": [FIVE, SHORT],
  "members are lost after a new one": [FIVE, SHORT.replace("- n3", "- n6")],
  "a key is lost after a new member": [PAUSED, SHORT.replace("- n3", "- n4")],
  "a key is lost after a changed value": [PAUSED, withPolicy("stabilize: 2s")],
  "a key is lost after a new comment": [PAUSED, `${SHORT}    # limits\n`],
  "a key is lost after a repeated comment": [`${SHORT}#\n${ALERTS}#\n`, `${SHORT}#\n`],
  "a key is lost after a list in brackets": [inBrackets("n1, n2, n3") + ALERTS, inBrackets("n1, n2, n4")],
  "a deep key is lost": [
    withPolicy("backup:", "  every: 1h", "  keep: 30"),
    withPolicy("backup:", "  every: 2h"),
  ],
  "a merge key is lost": [
    withPolicy("stabilize: 1s", "<<: *hold").replace("nodes:", "x-hold: &hold { paused: true }\nnodes:"),
    withPolicy("stabilize: 1s").replace("nodes:", "x-hold: &hold { paused: true }\nnodes:"),
  ],
  "a service with a number as its name is lost": [SHORT + service('"2"', "n4 n5 n6"), SHORT],
  "a line of a folded text is lost": [
    withCommand("deploy n1\n        --check\n"),
    withCommand("deploy n1\n"),
  ],
  "the last value is cut": [SHORT + ALERTS, SHORT + ALERTS.slice(0, -3)],
  "some appended lines are lost": [
    PAUSED.replace("    policy", `${END}    policy`),
    `${SHORT}${END}    policy:\n      stabilize: 1s\n`,
  ],
  "all appended limits are lost": [PAUSED.replace("    policy", `${END}    policy`), SHORT + END],
  "all appended members are lost": [`${SHORT}${END}      - n4\n      - n5\n${END}`, SHORT + END],
};

const WHOLE_EDITS: Edits = {
  "five become three before `# end`": [FIVE + END, SHORT + END],
  "five become three in brackets": [inBrackets("n1, n2, n3, n4, n5"), inBrackets("n1, n2, n3")],
  "the first members are deleted": [FIVE, NODES + service("db", "n3 n4 n5")],
  "the last member is replaced": [SHORT, SHORT.replace("- n3", "- n4")],
  "`# end` is added": [PAUSED, SHORT + END],
  "`# end` is indented": [PAUSED + END, `${SHORT}    ${END}`],
  "`# end` has no newline": [PAUSED + END, SHORT + END.trim()],
  "`# end` is moved to the end": [
    `${PAUSED.replace("    policy", `${END}    policy`)}`,
    withPolicy("stabilize: 1s") + END,
  ],
  "a second `# end` is added": [PAUSED.replace("    policy", `${END}    policy`), SHORT + END + END],
  "lines are appended after `# end`": [FIVE + END, SHORT + END + ALERTS],
  "appended receivers are deleted": [SHORT + END + ALERTS, SHORT + END],
  "only a comment is lost": [`${SHORT}# the end\n`, SHORT],
  "the last comment stays": [`${PAUSED}# vim: ft=yaml\n`, `${SHORT}# vim: ft=yaml\n`],
  "the last line is commented out": [PAUSED, withPolicy("stabilize: 1s", "# paused: true")],
  "the last value is shorter": [withPolicy("backup:", "  keep: 30"), withPolicy("backup:", "  keep: 5")],
  "the last key is replaced": [PAUSED, withPolicy("stabilize: 1s", "repairTries: 2")],
  "the last section is replaced": [
    withPolicy("backup:", "  every: 1h", "  keep: 30"),
    withPolicy("backup: false"),
  ],
  "a key in braces is deleted": [
    `${SHORT}    policy: { stabilize: 1s, paused: true }\n`,
    `${SHORT}    policy: { stabilize: 1s }\n`,
  ],
  "a key in the middle is deleted": [PAUSED + ALERTS, SHORT + ALERTS],
  "a line is appended without a newline": [PAUSED, `${PAUSED}      repairTries: 2`],
};

const SPELLINGS: readonly ((text: string) => string)[] = [
  (text) => text,
  edited,
  (text) => edited(text).replaceAll("\n", "\r\n"),
  (text) => `\uFEFF${edited(text)}`,
  (text) => edited(text).replaceAll(END, "# end \t\n").replace(/\n$/, "\n\n  \n"),
];

for (const [edits, isCut] of [[CUTS, true], [WHOLE_EDITS, false]] as const) {
  emptyFolder.test(`a config is ${isCut ? "unconfirmed after a cut" : "accepted after a whole edit"}, whatever else has changed`, async ({ dir }) => {
    for (const [name, [accepted, present]] of Object.entries(edits)) {
      await acceptConfig(fileOf(accepted), { dir, cwd: "/" }, []);
      for (const text of SPELLINGS.map((spell) => spell(present))) {
        assert.equal(policyOf(dir, text).cutOff !== undefined, isCut, `${name}:\n${text}`);
      }
    }
  });
}

emptyFolder.test("an unconfirmed config gives no permission that an edit has added", async ({ dir }) => {
  const limits = ["window: 02:00-05:00", "upgrade: { pause: after-first }"];
  await accept(
    dir,
    `${withPolicy("allow: [restart]", "reboot: { window: 02:00-05:00 }", ...limits)}    spares: [n4]\n${END}`,
  );
  const permissions = ["allow: [restart, remove]", "reboot: { window: 12:00-15:00 }", "removeUnfenced: true"];
  const text = `${withPolicy(...permissions).replace("- n3", "- n4")}    spares: [n3, n5]\n`;
  const { members, spares, policy } = read(dir, text).services[0] ?? assert.fail();
  assert.deepEqual([members.map(({ name }) => name), spares], [["n1", "n2", "n3"], []]);
  assert.deepEqual(
    [policy.allow, policy.reboot, policy.removeUnfenced, policy.window, policy.upgrade],
    [["restart"], undefined, false, "02:00-05:00", { pause: "after-first" }],
  );
});

emptyFolder.test("a new service of an unconfirmed config is only checked", async ({ dir }) => {
  await accept(dir, SHORT + END);
  for (const text of [SHORT + service("other", "n4 n5 n6"), NODES + service("toString", "n1 n2 n3")]) {
    await accept(dir, text);
    const { cutOff, readOnly } = read(dir, text).services.at(-1)?.policy ?? assert.fail();
    assert.deepEqual([cutOff?.hasLostEndLine, readOnly !== undefined], [true, true]);
  }
});

emptyFolder.test("a value that an edit has added is not used if the file ends in it", async ({ dir }) => {
  await accept(dir, SHORT + END);
  assert.ok(read(dir, SHORT + ALERTS).alerts);
  assert.equal(read(dir, SHORT + ALERTS.slice(0, -3)).alerts, undefined);
  assert.equal(read(dir, `${SHORT}alerts:\n  command:\n  - /bin/page\n`).alerts, undefined);
  assert.ok(policyOf(dir, `${SHORT}    options:\n      dataDir: /srv/et`).cutOff?.hasWrongValue);
});

emptyFolder.test("a record of 0.9.0 shows `# end`, lost members and lost limits", async ({ dir }) => {
  const records = JSON.parse(await Deno.readTextFile(new URL("accepted_by_0.9.0.json", import.meta.url)));
  await accept(dir, SHORT);
  const store = (name: string) =>
    Deno.writeTextFile(acceptedConfigPath(dir, PATH), JSON.stringify(records[name]));
  await store("paused, with # end");
  assert.deepEqual(policyOf(dir, edited(SHORT)).cutOff?.lost, ["services.db.policy"]);
  assert.equal(policyOf(dir, edited(SHORT)).paused, true);
  assert.equal(policyOf(dir, SHORT + END).cutOff, undefined);
  await store("five members");
  assert.deepEqual(policyOf(dir, SHORT).cutOff?.lost, ["services.db.members"]);
  assert.equal(policyOf(dir, FIVE).cutOff, undefined);
});

emptyFolder.test("a confirmed shrink holds only for that list of members", async ({ dir }) => {
  const two = NODES + service("db", "n1 n2");
  await accept(dir, two, "db");
  await accept(dir, two);
  assert.equal(policyOf(dir, two).minMembers, 2);
  assert.equal(policyOf(dir, NODES + service("db", "n1")).minMembers, undefined);
  await accept(dir, SHORT, "db");
  assert.equal(policyOf(dir, two).minMembers, undefined);
});

emptyFolder.test("the record has no secret, and a damaged record counts as none", async ({ dir }) => {
  await accept(dir, WHOLE);
  const record = acceptedConfigPath(dir, PATH);
  assert.doesNotMatch(await Deno.readTextFile(record), /tr0ub4dor|hunter2|s3cret|example\.org/);
  assert.equal(((await Deno.stat(record)).mode ?? 0) & 0o777, 0o600);
  await Deno.writeTextFile(record, '{"outline":');
  assert.equal(policyOf(dir, SHORT).cutOff, undefined);
});

/** Accepts `SHORT` with this end, and returns each valid config that a cut within that end leaves. */
async function cutsOf(dir: string, end: string): Promise<readonly (readonly [string, Config])[]> {
  await accept(dir, SHORT + end);
  const texts = Array.from(end.trimEnd(), (_, length) => SHORT + end.slice(0, length)).filter(configOf);
  assert.ok(texts.length > 5);
  return texts.map((text) => [text, read(dir, text)]);
}

emptyFolder.test("no run uses half a command, or work that has lost its window", async ({ dir }) => {
  const command = (indent: string): string =>
    ["command:", "- /bin/run", "- --limit", "- n1"].map((line) => `${indent}${line}\n`).join("");
  const ends = {
    provision: `    provision:\n${command("      ")}`,
    publish: `    publish:\n    - format: ansible\n${command("      ")}`,
    defrag: "    policy:\n      defrag:\n        compact: true\n        window: 02:00-05:00\n",
    reboot: "    policy:\n      reboot:\n        window: 02:00-05:00 Europe/Berlin\n",
    alerts: `alerts:\n${command("  ")}`,
  };
  for (const [key, end] of Object.entries(ends)) {
    for (const [text, config] of await cutsOf(dir, end)) {
      const [service] = config.services;
      assert.ok(!(key in { ...config, ...service, ...service?.policy }), text);
    }
  }
});

emptyFolder.test("a whole receiver stays in use if the cut is in its events", async ({ dir }) => {
  const end = "alerts:\n  webhook: https://example.org/hook\n  on:\n  - quorumLost\n";
  await accept(dir, `${SHORT}${end}  - refusal\n`);
  assert.equal(read(dir, SHORT + end).alerts?.webhook, "https://example.org/hook");
});

emptyFolder.test("only an option that ends within a line is a wrong value", async ({ dir }) => {
  const first = `${SHORT}    options:\n      env:\n        ETCD_LOG_LEVEL: warn\n`;
  const whole = `${first}        ETCD_SNAPSHOT_COUNT: "1"\n      dataDir: /srv/etcd\n`;
  await accept(dir, whole);
  const flags = (text: string) => {
    const { hasPartialOption, hasWrongValue } = policyOf(dir, text).cutOff ?? assert.fail();
    return [hasPartialOption, hasWrongValue];
  };
  assert.deepEqual(flags(SHORT), [undefined, undefined]);
  assert.deepEqual(flags(first), [true, undefined]);
  assert.deepEqual(flags(whole.slice(0, -3)), [true, true]);
});

emptyFolder.test("a new pause holds, even if its shorter line looks like a cut", async ({ dir }) => {
  await accept(dir, `${SHORT}    policy:\n      paused: false\n`);
  assert.equal(policyOf(dir, `${SHORT}    policy:\n      paused: true`).paused, true);
});
