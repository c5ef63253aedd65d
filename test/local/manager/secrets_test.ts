import assert from "node:assert/strict";
import { type Command, renderCommand, secret, sh, text } from "quorate";
import { here } from "../../../src/manager/local_exec.ts";
import { fleetWithSecrets, hereWithSecrets } from "../../../src/manager/secrets/delivery.ts";
import { readStoredSecret } from "../../../src/config/secret_sources.ts";
import type { Fleet, Reply } from "../../../src/model/io/fleet.ts";
import { askScript } from "../../../src/node/check.ts";
import { readDocument } from "../../../src/node/document.ts";
import { withTaskChecks } from "../../../src/node/task_checks.ts";
import { host } from "../../unit/core_samples.ts";
import { fakeService } from "../../unit/fake_service.ts";
import { tempFolder } from "../../unit/temp_folder.ts";

const VALUE = `pä$s 'w"o\\r#d\`*`;
const LIMIT = { timeoutMs: 120_000 };
const token = secret({ file: "token" });
const rendered = (command: Command): string => renderCommand(command, () => "");

function decoded(reply: Reply): { code: number; out: string; err: string } {
  assert.ok(reply.kind === "exited");
  const decoder = new TextDecoder();
  return { code: reply.code, out: decoder.decode(reply.stdout), err: decoder.decode(reply.stderr) };
}

const runIn = async (folder: string, command: Command): Promise<ReturnType<typeof decoded>> =>
  decoded(await hereWithSecrets(folder)(rendered(command), LIMIT));

/** A fleet that runs the commands of every node on this machine. */
function localFleet(folder: string, sent: string[] = []): Fleet {
  const unused = (): Promise<never> => Promise.reject(new Error("not used"));
  const run: Fleet["run"] = (_node, script, options) => {
    sent.push(script);
    return here(script, options);
  };
  return fleetWithSecrets({ run, lock: unused, fetch: unused, close: unused }, folder);
}

Deno.test("secret() gives a command the exact value that the file has when the command runs", async () => {
  using dir = tempFolder();
  const command = sh`printf '%s|' ${token} ${text`Bearer ${token}.`} >${dir.path}/out`;
  for (const value of [VALUE, "two\nlines"]) {
    Deno.writeTextFileSync(`${dir.path}/token`, `\uFEFF${value} \r\n`);
    await runIn(dir.path, command);
    assert.equal(Deno.readTextFileSync(`${dir.path}/out`), `${value}|Bearer ${value}.|`);
  }
});

Deno.test("secret() is masked in a step's output, and is not exported", async () => {
  using dir = tempFolder({ token: VALUE });
  const command = sh`printf %s ${token}; printf %s ${
    encodeURIComponent(VALUE)
  } >&2; env | grep QUORATE_SECRET`;
  assert.deepEqual(await runIn(dir.path, command), { code: 1, out: "(secret)", err: "(secret)" });
});

Deno.test("secret() takes a variable from the environment, or else from secrets.env", async () => {
  using dir = tempFolder({
    "secrets.env": `HOME=other\n# UNSET_TOKEN=old\nexport UNSET_TOKEN="${VALUE}"\r\n`,
  });
  const command = sh`[ ${secret({ env: "HOME" })} = "$HOME" ] && [ ${
    secret({ env: "UNSET_TOKEN" })
  } = ${VALUE} ]`;
  assert.equal((await runIn(dir.path, command)).code, 0);
  const { error = "" } = await readStoredSecret({ env: "TOKEN" }, dir.path);
  assert.match(error, /TOKEN is not set, and .*secrets.env has no value for it/);
});

Deno.test("a secret may contain U+FFFD, but no invalid UTF-8", async () => {
  using dir = tempFolder({ token: "a\uFFFDb" });
  assert.deepEqual(await readStoredSecret({ file: "token" }, dir.path), { value: "a\uFFFDb" });
  Deno.writeFileSync(`${dir.path}/token`, Uint8Array.of(0x61, 0xfc, 0x62));
  assert.match((await readStoredSecret({ file: "token" }, dir.path)).error ?? "", /it is not UTF-8 text/);
});

const unusableFiles = [
  { files: {}, reason: "there is no such file" },
  { files: { token: "\n" }, reason: "is empty" },
  { files: { token: "a\0b" }, reason: "it is not UTF-8 text" },
  { files: { token: "a".repeat(70_000) }, reason: "it is larger than 64 KiB" },
  { files: { "token/inner": "" }, reason: "it is not a regular file" },
];

for (const { files, reason } of unusableFiles) {
  Deno.test(`no part of a command runs with an unusable secret: ${reason}`, async () => {
    using dir = tempFolder(files);
    const { code, out, err } = await runIn(dir.path, sh`echo began; echo ${token} | cat`);
    assert.deepEqual([code, out], [78, ""]);
    assert.ok(err.includes(`${dir.path}/token`) && err.endsWith(reason), err);
  });
}

Deno.test("a value that looks like a reference to a secret stays a value", async () => {
  using dir = tempFolder({ token: "hunter2" });
  const sent: string[] = [];
  const name = rendered(token);
  const script = rendered(sh`printf %s ${name} ${text`${name}`}`);
  assert.equal(decoded(await localFleet(dir.path, sent).run("n1", script, LIMIT)).out, name + name);
  assert.deepEqual(sent, [script]);
});

Deno.test("a node check masks errors, keeps data, and fails only the question whose secret is missing", async () => {
  using dir = tempFolder({ token: VALUE });
  const checks = {
    data: sh`printf %s ${token}`,
    fails: sh`printf %s ${token}; printf 'bad %s' ${token} >&2; exit 3`,
    missing: sh`echo ${secret({ file: "missing" })}`,
    other: sh`env | grep -c ^QUORATE_SECRET`,
  };
  const tasks = Object.entries(checks).map(([name, command]) => (
    { name, everyMs: 1, check: () => rendered(command), due: () => undefined, steps: () => [] }
  ));
  const script = askScript(fakeService, withTaskChecks({ ...fakeService, tasks }, host("n1"), ""));
  const reply = await localFleet(dir.path).run("n1", script, LIMIT);
  assert.ok(reply.kind === "exited");
  const document = readDocument(reply.stdout);
  const asks = document?.services.get(fakeService.name) ?? {};
  assert.ok(document?.timeMs);
  assert.equal(asks["task.data"]?.out, VALUE);
  assert.deepEqual(asks["task.fails"], { code: 3, out: "(secret)", err: "bad (secret)" });
  assert.match(asks["task.missing"]?.err ?? "", /management node.*missing cannot be read/);
  assert.equal(asks["task.other"]?.out, "0\n");
});

Deno.test("secret() rejects a wrong source, and its use as a string", () => {
  assert.throws(() => secret({ env: "A B" }), /one file or one variable/);
  assert.throws(() => secret({ file: "" }), /one file or one variable/);
  assert.throws(() => `Bearer ${token}`, /a secret is not a string/);
});

Deno.test("secrets.env takes a comment only after quotes, and an ambiguous line fails only its own variable", async () => {
  using dir = tempFolder({ "secrets.env": `A="a #b" # "note"\r\nB=a#b\r\nC=abc  # note\r\n` });
  const read = (env: string) => readStoredSecret({ env }, dir.path);
  assert.deepEqual([await read("A"), await read("B")], [{ value: "a #b" }, { value: "a#b" }]);
  const { error = "" } = await read("C");
  assert.match(error, /secrets\.env.*in line 3, .*put the value in quotes/);
  assert.doesNotMatch(error, /abc/);
});

Deno.test("the error of a command does not quote its secret setting", async () => {
  using dir = tempFolder({});
  const { err } = await runIn(dir.path, sh`echo ${"a.password=hunter2"} | cut -d = -f 2 >&2; false`);
  assert.equal(err.trim(), "(secret)");
});
