/** `quorate check` and `quorate types`, as an author uses them. */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { furtherTest } from "../../../lab/scope.ts";
import { check } from "../../../../src/cli/commands/check.ts";
import { explain } from "../../../../src/cli/commands/explain.ts";
import { playbook } from "../../../../src/cli/commands/playbook.ts";
import { playbookSources } from "../../../../src/manager/playbook_sources.ts";
import { entries } from "../../../../src/authoring/types/entries.ts";
import { denoJson, tsconfigJson } from "../../../../src/authoring/types/folder.ts";
import ts from "typescript";
import { Author, configOf } from "../../../files/authoring/load/author.ts";
import { runBundle } from "../../../exe/kit.ts";

const head = `import { extend, management, nothing, run, sh, step } from "quorate";
import { etcdPlaybook } from "quorate/plugins/etcd";
`;
const good = `${head}export default extend(etcdPlaybook, {
  add: { after: { promote: (f) => [
    step("tell", run(sh\`logger \${f.node.name}\`), {
      on: management, effect: nothing, idempotent: true,
    }),
  ] } },
});
`;
const zookeeper = `import { extend, management, nothing, run, sh, step } from "quorate";
import { zookeeperPlaybook } from "quorate/plugins/zookeeper";
export default extend(zookeeperPlaybook, {
  add: { after: { promote: (f) => [
    step("tell", run(sh\`logger \${f.options.zookeeper.clientPort}\`), {
      on: management, effect: nothing, idempotent: true,
    }),
  ] } },
});
`;
const typo = good.replace("f.node.name", "f.node.nam");
const typeError =
  `playbook.ts:5:41: error: Property 'nam' does not exist on type 'HostNode'. Did you mean 'name'? (TS2551)
  4 |   add: { after: { promote: (f) => [
  5 |     step("tell", run(sh\`logger \${f.node.nam}\`), {
    |                                         ^^^
`;

/** Several custom files in one folder, for the tests that do not need the compiler. */
const author = new Author({
  "playbook.ts": good,
  "other.ts": good,
  "hook.ts": `${head.replace("extend", "withHooks")}export default withHooks(etcdPlaybook, {
    afterJoin: () => [step("tell", run(sh\`true\`), { on: management, effect: nothing, idempotent: true })],
  });`,
  "removed.ts": `${head.replace("extend", "extend, withHooks")}
export default withHooks(extend(etcdPlaybook, { add: { replace: { try: () => [] } } }), {
  beforeStop: () => [step("drain", run(sh\`true\`), { on: management, effect: nothing, idempotent: true })],
});`,
  "example.ts": Deno.readTextFileSync(new URL("../../../../examples/playbook.ts", import.meta.url)),
  "q.yaml": configOf("./playbook.ts"),
  "r.yaml": configOf("./other.ts"),
});
globalThis.addEventListener("unload", () => author[Symbol.dispose]());

Deno.test("check runs every case, shows the steps and marks the author's own", async () => {
  const { code, out, err } = await author.says((cli, flags) => check(cli, flags, "playbook.ts"));
  assert.equal(code, 0, err);
  assert.match(err, /^playbook.ts: warning: your steps run in add, but nodes also join during replace/);
  assert.match(
    err,
    /\nplaybook.ts passed the checks that need no host\n {2}checked: .* its types\n {2}not checked: /s,
  );
  assert.match(err, / whether these binaries exist: logger\n/);
  assert.match(out, /\nadd n4\n(?: {4}.*\n)+ {2}\+ tell on this host {2}\$ logger n4\n/);
  assert.equal(out.match(/^ {2}\+/gm)?.length, 1, "nothing else is the author's");
});

Deno.test("check marks a removed step, and the steps of a stop hook", async () => {
  const { code, out, err } = await author.says((cli, flags) => check(cli, flags, "removed.ts"));
  assert.equal(code, 0, err);
  assert.deepEqual(out.match(/^.*\n {2}- .*/gm), ["add n4\n  - try:n4 on n4"]);
  assert.match(out, /\nrestartMember n3\n {4}can-return.*\n {2}\+ drain:n3 on this host/);
  assert.doesNotMatch(err, /warning/);
});

furtherTest("a built-in step that runs later than it is listed is not marked as the author's", async () => {
  const { out, err } = await author.says((cli, flags) => check(cli, flags, "hook.ts"));
  assert.deepEqual(new Set(out.match(/(?<=^ {2}\+ )[^: ]+/gm)), new Set(["tell"]), err);
});

furtherTest(
  "the example that `types` writes is correct, and check names it where there is no file yet",
  async () => {
    const example = await author.says((cli, flags) => check(cli, flags, "example.ts"));
    assert.equal(example.code, 0, example.err);
    assert.match(example.out, /^ {2}\+ log:n4 on this host {2}\$ logger -t quorate 'n4 has joined'$/m);
    const none = await author.says((cli, flags) => check(cli, flags, "playbok.ts"));
    assert.equal(none.code, 78);
    assert.match(
      none.err,
      /there is no such file\n {2}hint: `quorate types` writes an example to start from\n/,
    );
  },
);

Deno.test("check reports type errors with their positions, and marks them as the compiler does", async () => {
  using author = new Author({ "playbook.ts": `${typo}export const same = (f) => f;\n` });
  const { code, out, err } = await author.says((cli, flags) => check(cli, flags, "playbook.ts"));
  assert.deepEqual([code, out], [78, ""]);
  assert.equal(err.slice(0, typeError.length), typeError);
  // The caret under the error position must not be parsed as a hint.
  assert.match(
    err.slice(typeError.length),
    /^playbook\.ts:10:22: error: Parameter 'f' .* \(TS7006\)\n.*\n.*\n {5}\| {22}\^\n/,
  );
  // Quorate's own validation reports this error in playbook terms, which the compiler cannot do.
  assert.match(err, /^playbook\.ts:5:5: error: step tell: its command contains undefined/m);
});

Deno.test("check rejects a folder with a clear error", async () => {
  using author = new Author({});
  Deno.mkdirSync(`${author.dir}/playbook.ts`);
  const { code, err } = await author.says((cli, flags) => check(cli, flags, "playbook.ts"));
  assert.deepEqual([code, err], [78, "playbook.ts: error: it cannot be read: it is a directory\n"]);
});

Deno.test("check by a config uses its nodes and options, and says where the config names no such file", async () => {
  const named = await author.says((cli, flags) => check(cli, flags, "playbook.ts"), "q.yaml");
  assert.equal(named.code, 0, named.err);
  const other = await author.says((cli, flags) => check(cli, flags, "playbook.ts"), "r.yaml");
  assert.deepEqual([other.code, other.err], [64, "quorate: no service in r.yaml uses playbook.ts\n"]);
});

Deno.test("check without a config knows the plugin of a playbook by what it imports", async () => {
  const metad = new URL("../../../../examples/metad/playbook.ts", import.meta.url).pathname;
  using author = new Author({
    "zookeeper.ts": zookeeper,
    "metad.ts": `export { metadPlaybook as default } from "${metad}";\n`,
  });
  const known = await runBundle(author.dir, "check", "zookeeper.ts");
  assert.equal(known.code, 0, known.err);
  assert.match(known.out, /^zookeeper\.ts: a playbook for the plugin zookeeper, with sample data/);
  assert.match(known.out, /^ {2}\+ tell on this host {2}\$ logger 2181$/m);
  const unknown = await runBundle(author.dir, "check", "metad.ts");
  assert.equal(unknown.code, 78);
  assert.match(
    unknown.err,
    /^ {2}hint: pass a config in which a service uses this file: quorate check -c quorate\.yaml FILE$/m,
  );
});

Deno.test("explain shows a plugin's own commands", async () => {
  const metad = new URL("../../../../examples/metad/metad.ts", import.meta.url).pathname;
  using author = new Author({ "q.yaml": configOf(undefined, metad) });
  const { code, out } = await author.says(
    (cli, flags) => explain(cli, { ...flags, output: "text", node: "n4" }, "add"),
    "q.yaml",
  );
  assert.equal(code, 0);
  assert.match(out, /\$ metad ctl http:\/\/10.0.0.11:7400,\S+ add http:\/\/10.0.0.14:7400\n/);
});

Deno.test("an author's folder: tsc and deno check take a good playbook and find a planted error; its tests run", async () => {
  const value = `import { Facts } from "quorate";\nexport type Add = Facts<"add", string>;\n`;
  using author = new Author({
    "good.ts": good,
    "typo.ts": typo,
    "type.ts": value,
    "extended.ts": zookeeper,
    "deno.json": denoJson,
  });
  assert.equal((await runBundle(author.dir, "types")).code, 0);
  const library = `${author.dir}/.quorate`;
  const files = readdirSync(library, { recursive: true, encoding: "utf8" }).filter((name) =>
    name.includes(".")
  );
  assert.ok(files.length <= 20 && files.every((name) => /\.[jt]s$/.test(name)), files.join());
  const declared = files.filter((name) => name.endsWith(".d.ts"))
    .map((name) => [name, Deno.readTextFileSync(`${library}/${name}`)] as const);
  assert.deepEqual(
    declared.filter(([, text]) => /^(?:import|export).* from "(?!\.|quorate)|valibot/m.test(text)).map((
      [name],
    ) => name),
    [],
  );

  // Copy each built-in playbook, and enable the example phase in its header comment. wrong.ts uses that phase
  // in a case that has no node.
  const copies = await Promise.all(playbookSources.map(async ({ name }) => {
    const { out } = await author.says((cli, flags) => playbook(cli, flags, name));
    const text = out.replaceAll(/^\/\/ {3}/gm, "").replace("\n  add: [", "\n  add: [announce, ");
    author.write(`${name}.ts`, text);
    if (name === "ceph-mon") author.write("wrong.ts", text.replace("restart: [", "restart: [announce, "));
    return `${name}.ts`;
  }));

  const { options } = ts.parseJsonConfigFileContent(JSON.parse(tsconfigJson), ts.sys, author.dir);
  const program = ts.createProgram(
    ["good.ts", "extended.ts", "typo.ts", "type.ts", ".quorate/example.ts", "wrong.ts", ...copies].map((
      name,
    ) => `${author.dir}/${name}`),
    options,
  );
  assert.deepEqual(
    ts.getPreEmitDiagnostics(program).map((diagnostic) => [
      diagnostic.file?.fileName,
      diagnostic.file?.fileName.endsWith("/wrong.ts")
        ? diagnostic.file.text.slice(diagnostic.start).split(",")[0]
        : ts.flattenDiagnosticMessageText(diagnostic.messageText, "\n"),
    ]),
    [
      [
        `${author.dir}/type.ts`,
        "'Facts' is a type and must be imported using a type-only import when 'verbatimModuleSyntax' is enabled.",
      ],
      [`${author.dir}/typo.ts`, "Property 'nam' does not exist on type 'HostNode'. Did you mean 'name'?"],
      [`${author.dir}/wrong.ts`, "announce"],
    ],
  );

  author.write(
    "good_test.ts",
    `import assert from "node:assert/strict";
import { etcd } from "quorate/plugins/etcd";
import { FakeFleet } from "quorate/testing";
import playbook from "./good.ts";
Deno.test("a new member is told", async () => {
  const { ran } = await new FakeFleet({ plugin: etcd, playbook }).apply("n1", "n2", "n3", "n4");
  assert.ok(ran.includes("management: logger n4"));
});
`,
  );
  const deno = async (...args: string[]) => {
    const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args,
      cwd: author.dir,
      env: { NO_COLOR: "1" },
    }).output();
    const decoder = new TextDecoder();
    return { code, said: `${decoder.decode(stdout)}${decoder.decode(stderr)}` };
  };
  // A plugin loads only if its shell and Python files are there.
  author.write("all_test.ts", Object.keys(entries).map((name) => `import "${name}";\n`).join(""));
  const tested = await deno("test", "--no-check", "good_test.ts", "all_test.ts");
  assert.equal(tested.code, 0, tested.said);
  const checked = await deno("check", "good_test.ts", "typo.ts");
  assert.equal(checked.code, 1);
  assert.match(checked.said, /TS2551 .*Property 'nam' does not exist on type 'HostNode'/);
  assert.equal(checked.said.match(/ \[ERROR\]: /g)?.length, 1, checked.said);
});
