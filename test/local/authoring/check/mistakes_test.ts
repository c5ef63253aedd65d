/** Mistakes that `quorate check` finds without hosts, each planted in a released plugin or in a copy of a playbook. */
import assert from "node:assert/strict";
import { playbook } from "../../../../src/cli/commands/playbook.ts";
import { Author } from "../../../files/authoring/load/author.ts";
import { releasedExamples } from "../../released/examples.ts";
import { checked } from "./checked.ts";

function edited(text: string, from: string | RegExp, to: string): string {
  const result = text.replace(from, to);
  assert.notEqual(result, text);
  return result;
}

/** Each problem as `SEVERITY: MESSAGE (SUGGESTION) @ LINE OF THE FILE`. */
const textOf = ({ problems }: Awaited<ReturnType<typeof checked>>): string =>
  problems.map(({ severity, message, didYouMean, text = "", line }) =>
    `${severity}: ${message}${didYouMean ? ` (${didYouMean})` : ""} @ ${
      text.split("\n")[line - 1]?.trim() ?? ""
    }`
  ).join("\n");

Deno.test("check accepts the released example plugin", async () => {
  using author = releasedExamples();
  assert.equal(textOf(await checked(`${author.dir}/metad/metad.ts`)), "");
});

type Edit = readonly [from: string | RegExp, to: string, expected: RegExp];

// deno-fmt-ignore
const inPlugin: Readonly<Record<string, readonly [file: string, ...Edit]>> = {
  "a syntax error in a function": ["metad.ts", "\t\tesac\n", "", /^error: shell syntax error in shell: .* @ return 1$/],
  "a syntax error in the node check": ["metad.ts", "members; }", "members }", /^error: shell syntax error in check: .* @ \[ -z/],
  "a syntax error in a step": ["playbook.ts", "mkdir -p", "if mkdir -p", /^error: shell syntax error in the step snapshot: .* @ command:/],
  "syntax that only bash has": ["metad.ts", "\treturn 1\n}", "\tlist=(a b)\n}", /^error: shell syntax error in metad_disk_id: .* @ list=/],
  "a here-document without an end": ["playbook.ts", "mkdir -p", "cat <<END; mkdir -p", /^error: .* a here-document has no end/],
  "a misspelt disk function in the node check": ["metad.ts", "0 metad_disk_id", "0 metad_disc_id", /^error: check calls metad_disc_id, .* \(metad_disk_id\) @ ask disk/],
  "a wrong disk function in the layout": ["playbook.ts", '"metad_disk_id"', '"identify"', /^error: .* calls identify, the plugin's diskId, .* @ diskId:/],
  "a misspelt function of Quorate": ["playbook.ts", "quorate_enable", "quorate_strat", /^error: .* calls quorate_strat, .* \(quorate_start\) @ sh`/],
  "a missing function in a substitution": ["metad.ts", "\treturn 1\n}", '\techo "$(quorate_nothing)"\n}', /^error: metad_disk_id calls quorate_nothing/],
  "a name that may be a function or a binary": ["metad.ts", "0 metad_disk_id", "0 metad_owner", /^warning: check calls metad_owner, .*$/],
  "a function with a time limit": ["metad.ts", "ask disk 0", "ask disk 3", /^error: check calls metad_disk_id, a shell function, with a time limit/],
  "a question without a time limit": ["metad.ts", "ask env 0", "ask env", /^error: `ask env` in check has no time limit/],
  "a command outside the functions": ["metad.ts", "metad_disk_id() {", "FILE=identity\n$&", /^warning: `FILE=identity` never runs.*$/],
  "a reader that always throws": ["metad.ts", "read: readMetad", 'read: () => JSON.parse("{")', /^error: read throws if its commands fail: SyntaxError.* @ read:/],
  "a reader that needs a running service": ["read.ts", "const status =", "asks.status.code; $&", /^error: read throws if the service is stopped.* @ asks.status.code/],
  "an async reader": ["metad.ts", "read: readMetad", "read: async (asks) => readMetad(asks)", /^error: read returns a promise/],
  "a failure that is read as an empty disk": ["read.ts", "asked?.code === 1", "asked?.code !== 0", /^error: read reports an empty disk if its commands are not found/],
  "a reader of peers that throws": ["read.ts", "if (asked === undefined) return [m.id", "JSON.parse(asked.out); $&", /^error: readPeers throws/],
  "no askPeers": ["metad.ts", /askPeers:.*?readPeers,/s, "", /^warning: the plugin has no askPeers.*$/],
  "a learner without a promotion": ["playbook.ts", /^ {2}promote:.*/m, "", /^error: the case add is incomplete: no step promotes n3/],
  "a removal that names no member": ["playbook.ts", "${ctl(c, m)} remove ${m.id}", "metad leave", /^error: the command that removes a member is the same .* @ remove:/],
  "a function in another layout, which is no mistake": ["metad.ts", "metad_disk_id() {", "  metad_disk_id ()\n{", /^$/],
  "names in variables, texts and comments, which are no calls": ["metad.ts", "\treturn 1\n}", "\tquorate_a=1; echo quorate_b # quorate_c\n}", /^$/],
};

for (const [name, [file, from, to, expected]] of Object.entries(inPlugin)) {
  Deno.test(`check gives the expected result for a plugin with ${name}`, async () => {
    using author = releasedExamples();
    author.write(`metad/${file}`, edited(Deno.readTextFileSync(`${author.dir}/metad/${file}`), from, to));
    const result = await checked(`${author.dir}/metad/metad.ts`);
    assert.match(textOf(result), expected);
    assert.ok(result.isLoaded, "other commands still load the plugin");
  });
}

const without = (row: string, phase: string, missed: string): Edit => [
  new RegExp(`(?<=^ +${row}: \\[.*)${phase}\\b,?`, "m"),
  "",
  new RegExp(`^error: the case .* is incomplete: no step ${missed}.* @ \\w+: [[{].*$`),
];
const withPhase = (phase: string, expected: RegExp): Edit => [/^ {2}add: \[/m, `$&${phase}, `, expected];
const calling = (command: string, on = "q.node(f.node)"): string =>
  `(f) => [q.step("own", q.run(q.sh\`${command}\`), { on: ${on}, effect: q.nothing, idempotent: true })]`;

// deno-fmt-ignore
const inCopy: Readonly<Record<string, readonly [plugin: string, ...Edit]>> = {
  "add without promote": ["etcd", ...without("add", "promote", "promotes n3")],
  "repairWiped without checkEmpty": ["etcd", ...without("repairWiped", "checkEmpty", "checks that the data")],
  "bootstrap without startNew": ["etcd", ...without("bootstrap", "startNew", "starts n1")],
  "replace without leave": ["etcd", ...without("dead", "leave", "removes")],
  "retire without setAside": ["etcd", ...without("retire", "setAside", "sets aside")],
  "recover without activate": ["etcd", ...without("recover", "activate", "puts the new data")],
  "a phase that returns no list": ["etcd", ...withPhase("() => {}", /^error: .*the phase without a name: .* @ add:/)],
  "a phase in the wrong case": ["etcd", ...withPhase("writeIntent", /^error: .*writeIntent may not belong in add.* @ add:/)],
  "a shell function on the management node": ["etcd", ...withPhase(calling("quorate_fail no", "q.management"), /^error: the step own calls quorate_fail, which is not defined there/)],
  "an interpolated undefined": ["etcd", ...withPhase(calling("curl ${`/lb/enable/${f.node.nam}`}"), /^error: the step own contains `\/lb\/enable\/undefined`.* @ add:.*$/)],
  "an undefined word": ["etcd", ...withPhase(calling("lb enable ${String(f.node.nam)} now"), /^error: the step own contains `undefined`/)],
  "an interpolated object": ["etcd", ...withPhase(calling("curl ${`/lb/${f.node}`}"), /^error: the step own contains \[object Object\]/)],
  "an interpolated promise": ["etcd", ...withPhase(calling("curl ${`/lb/${Promise.resolve(1)}`}"), /^error: the step own contains \[object Promise\]/)],
  "the word undefined, which is no mistake": ["etcd", ...withPhase(calling("grep -c 'is undefined' ${f.node.name}"), /^$/)],
  "a function that the plugin does not have": ["kafka-kraft", /^ {2}prune: \[/m, `$&${calling("kafka_check_replicas")}, `, /^\w+: the step own calls kafka_check_replicas, /],
};

for (const [name, [plugin, from, to, expected]] of Object.entries(inCopy)) {
  Deno.test(`check gives the expected result for a copied playbook with ${name}`, async () => {
    using author = new Author({});
    const { out } = await author.says((cli, flags) => playbook(cli, flags, plugin));
    const path = author.write("copy.ts", edited(out, from, to));
    assert.match(textOf(await checked(path, plugin)), expected);
  });
}

// deno-fmt-ignore
const inShortForm: Readonly<Record<string, Edit>> = {
  "no backups, which is no mistake": [/^ {2}(?:backup|backupOffline|restore):.*\n/gm, "", /^$/],
  "a syntax error": ["cluster/kick", "cluster/kick (", /^error: shell syntax error in remove: .* @ remove:.*$/],
  "a function of Quorate": ["ovsdb-tool db-cid", "quorate_read", /^error: data.clusterId calls quorate_read, which is not defined there/],
  "cluster/leave in place of cluster/kick": [/cluster\/kick [^`]*/, "cluster/leave ${DB}", /^error: the command that removes a member is the same/],
};

for (const [name, [from, to, expected]] of Object.entries(inShortForm)) {
  Deno.test(`check gives the expected result for a short plugin with ${name}`, async () => {
    const example = Deno.readTextFileSync(new URL("../../../../examples/ovsdb/ovsdb.ts", import.meta.url));
    using author = new Author({ "ovsdb.ts": edited(example, from, to) });
    assert.match(textOf(await checked(`${author.dir}/ovsdb.ts`)), expected);
  });
}

const DRAIN = '({ name }) => [local("lb-drain", drain(name';

Deno.test("a hook with an interpolated undefined fails check, but still loads for a repair", async () => {
  const example = Deno.readTextFileSync(new URL("../../../../examples/haproxy.ts", import.meta.url));
  using author = new Author({
    "good.ts": example,
    "typo.ts": edited(example, DRAIN, '(f) => [local("lb-drain", drain(`${f.nam}`'),
    "hostless.ts": edited(example, DRAIN, '(f) => [local("lb-drain", drain(f.node.name'),
  });
  assert.equal(textOf(await checked(`${author.dir}/good.ts`)), "");
  const typo = await checked(`${author.dir}/typo.ts`);
  assert.ok(typo.isLoaded);
  assert.match(textOf(typo), /^error: the step lb-drain contains `etcd\/undefined`/);
  const hostless = await checked(`${author.dir}/hostless.ts`);
  assert.match(hostless.problems[0]?.hint ?? "", /beforeStop of a member without a node/);
});

Deno.test("a misspelt option of a step fails check, but still loads for a repair", async () => {
  const example = Deno.readTextFileSync(new URL("../../../../examples/haproxy.ts", import.meta.url));
  using author = new Author({
    "typo.ts": edited(example, "timeoutMs: 10_000", "timeout: 10_000"),
  });
  const typo = await checked(`${author.dir}/typo.ts`);
  assert.ok(typo.isLoaded);
  assert.match(
    textOf(typo),
    /^error: the step \S+ has the unknown option timeout \(timeoutMs\) @ .*timeout: 10_000/,
  );
});
