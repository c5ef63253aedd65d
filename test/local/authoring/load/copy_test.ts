/** A copy of a built-in playbook, from `quorate playbook` to `quorate check`. */
import assert from "node:assert/strict";
import { playbook } from "../../../../src/cli/commands/playbook.ts";
import { validate } from "../../../../src/cli/commands/validate.ts";
import { playbookSources } from "../../../../src/manager/playbook_sources.ts";
import { Author, configOf, type Said } from "../../../files/authoring/load/author.ts";
import { runBundle } from "../../../exe/kit.ts";

async function print(name?: string): Promise<Said> {
  using author = new Author({});
  return await author.says((cli, flags) => playbook(cli, flags, name));
}

const OPTIONS: Readonly<Record<string, string>> = {
  "etcd-kubeadm": "    options: { manifest: /etc/kubernetes/manifests/etcd.yaml }\n",
  "zookeeper-static": "    options: { membership: static }\n",
};

/** `validate` runs the same checks as `check`, without the compiler. */
async function validated(text: string, name: string, members = "n1, n2, n3"): Promise<Said> {
  const plugin = playbookSources.find((one) => one.name === name)?.plugin;
  const config = configOf("./my.ts", plugin, OPTIONS[name]).replace("n1, n2, n3]", `${members}]`);
  using author = new Author({ "my.ts": text, "q.yaml": config });
  return await author.says(validate, "q.yaml");
}

async function changed(name: string, from: string, to: string): Promise<string> {
  const { out } = await print(name);
  assert.ok(out.includes(from), from);
  return out.replace(from, to);
}

Deno.test("the copy of each built-in playbook is valid", async () => {
  for (const { name } of playbookSources) {
    for (const members of ["n1", "n1, n2, n3"]) {
      const { code, err } = await validated((await print(name)).out, name, members);
      assert.equal(code, 0, `${name}: ${err}`);
    }
  }
});

Deno.test("a missing or unknown name is an error that lists the names, or the nearest", async () => {
  assert.deepEqual(await print("zookeper"), {
    code: 64,
    out: "",
    err: "quorate: there is no built-in playbook zookeper, did you mean zookeeper?\n",
  });
  assert.match((await print()).err, /name a built-in playbook; choose one of etcd, etcd-kubeadm, zookeeper,/);
  assert.match((await print("metadata")).err, /no built-in playbook metadata; choose one of etcd,/);
});

Deno.test("check takes the set-up from the copy, and shows the phase of its comment in a dead member's replacement", async () => {
  const copy = await changed("zookeeper-static", "takeOverId, promote,", "takeOverId, announce, promote,");
  using author = new Author({ "my.ts": copy.replaceAll(/^\/\/ {3}/gm, "") });
  const { code, out, err } = await runBundle(author.dir, "check", "my.ts");
  assert.equal(code, 0, err);
  assert.match(out, /\nreplace n3→n4, dead\n(?: {4}.*\n)+ {2}\+ announce on this host .*\n {4}promote:n4 /);
  assert.equal(out.match(/^ {2}\+/gm)?.length, 1);
});

Deno.test("an unsafe order is rejected with its rule, at its list", async () => {
  const mistakes = [
    [
      "etcd",
      "add: [preflight, [snapshot, stage], join, promote",
      "add: [preflight, [snapshot, stage], promote, join",
      "S8",
    ],
    [
      "etcd",
      "add: [preflight, [snapshot, stage], join, promote",
      "add: [preflight, snapshot, stage, [join, promote]",
      "S8",
    ],
    ["etcd", "add: [preflight, [snapshot, stage], join", "add: [preflight, snapshot, join, stage", "S12"],
    [
      "etcd",
      "dead: [preflight, [snapshot, stage], leave",
      "dead: [[snapshot, stage], leave, preflight",
      "S12",
    ],
    ["ceph-mon", "remove: [snapshot, leave, decommission", "remove: [snapshot, decommission, leave", "S15"],
    ["etcd-kubeadm", "retire: [fence, setAside", "retire: [setAside, fence", "S16"],
    ["etcd", "remove: [snapshot, leave, ", "remove: [snapshot, ", "S7"],
    ["etcd", "add: [preflight, [snapshot, stage], join, ", "add: [preflight, [snapshot, stage], ", "S8"],
    [
      "etcd",
      "recover: [readdress, rehearse, fenceAll, prepareData, activate, startAlone",
      "recover: [readdress, rehearse, fenceAll, prepareData, startAlone, activate",
      "S19",
    ],
    // The sample facts never select the variant `broker`, but it must still be validated.
    ["kafka-kraft", "broker: [preflight, snapshot, ", "broker: [preflight, ", "S18"],
  ] as const;
  for (const [name, from, to, rule] of mistakes) {
    const text = await changed(name, from, to);
    const line = text.split(to)[0]?.split("\n").length;
    const { code, err } = await validated(text, name);
    assert.equal(code, 78, to);
    assert.match(err, new RegExp(`^my.ts:${line}:\\d+: error: .*\\(rule ${rule}\\)\n`), to);
  }
});

Deno.test("the copy for another set-up of the plugin is rejected", async () => {
  const { code, err } = await validated((await print("etcd")).out, "etcd-kubeadm");
  assert.equal(code, 78);
  assert.match(err, /^my.ts: error: .*has `options.manifest`: start from `quorate playbook etcd-kubeadm`\n/);
});

Deno.test("check rejects a healthy member's early removal, and names a phase in the wrong case", async () => {
  const edits = [
    [
      "join, promote, waitJoined, leave,",
      "leave, join, promote, waitJoined,",
      /would leave before .*rule S7/,
    ],
    [
      "join, promote, settle],\n  remove",
      "join, promote, settle, latch],\n  remove",
      /phase latch may not belong in add/,
    ],
  ] as const;
  for (const [from, to, message] of edits) {
    using author = new Author({ "my.ts": await changed("etcd", from, to) });
    const { code, err } = await author.says(validate, author.write("q.yaml", configOf("./my.ts")));
    assert.equal(code, 78);
    assert.match(err, message);
  }
});
