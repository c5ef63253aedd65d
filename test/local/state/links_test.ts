/** Root does not write through the links of another user: on the management node, and on nodes. Only root can set this up. */
import assert from "node:assert/strict";
import { zookeeperShell } from "../../../plugins/zookeeper/shell.ts";
import { shellFor } from "../../../src/node/shell.ts";
import certificates from "../../../src/playbook/certificates.sh" with { type: "text" };
import { publisher } from "../../../src/manager/publisher.ts";
import { defaultInventory } from "../../../src/model/network/inventory.ts";
import { writeAside } from "../../../src/state/atomic_write.ts";
import { cluster, target } from "../../unit/core_samples.ts";
import { Host } from "../../unit/node/host.ts";
import { rootTest } from "../../needs.ts";

const USER = 4711;
function test(name: string, fn: (host: Host) => Promise<void>): void {
  rootTest(name, async () => {
    await using host = new Host();
    await fn(host);
  });
}

/** `theirs` belongs to the user, and `etc/secret` to root. Returns a function that creates a link of the user. */
function prepare(host: Host): (name: string, to: string) => string {
  Deno.chownSync(host.write("theirs/own", "old\n"), USER, USER);
  Deno.chownSync(host.path("theirs"), USER, USER);
  Deno.chmodSync(host.write("etc/secret", "secret\n"), 0o600);
  return (name, to) => {
    Deno.symlinkSync(host.path(to), host.path(name));
    assert.ok(new Deno.Command("chown", { args: ["-h", `${USER}`, host.path(name)] }).outputSync().success);
    return host.path(name);
  };
}

function assertUntouched(host: Host): void {
  const { uid, mode } = Deno.statSync(host.path("etc/secret"));
  assert.deepEqual([host.list("etc"), host.read("etc/secret")], [["secret"], "secret\n"]);
  assert.deepEqual([uid, (mode ?? 0) & 0o777], [0, 0o600]);
}

const REFUSED = /does not write to \S+ through the link \S+theirs\/\w+, .*chown -h root/;

/** The ways to write a file. Each function returns its error message, or "" on success. */
const ways: Readonly<Record<string, (host: Host, path: string) => Promise<string>>> = {
  async publish(host, file) {
    const subject = { service: {}, target: target("n1"), format: defaultInventory("kv") };
    const seen = cluster(subject.target, "n1");
    const members = seen.members.map((m) => ({ ...m, clientUrls: ["http://new:1"] }));
    return await publisher([{ format: "text", file }], subject, host.path("state"))(members) ??
      "";
  },
  async quorate_write(host, path) {
    return (await host.sh(`${shellFor("quorate_write", "")}echo http://new:1 | quorate_write ${path} 644`))
      .err;
  },
};

for (const [name, write] of Object.entries(ways)) {
  test(`${name} refuses a link of another user to a file or folder of root`, async (host) => {
    const link = prepare(host);
    const file = link("theirs/file", "etc/secret");
    const folder = link("theirs/folder", "etc");
    Deno.symlinkSync(file, host.path("ours"));
    const dangling = link("theirs/dangling", "etc/new");
    for (const path of [file, `${folder}/secret`, `${folder}/new`, dangling, host.path("ours")]) {
      assert.match(await write(host, path), REFUSED, path);
    }
    assertUntouched(host);
  });

  test(`${name} follows a link to that user's own file, and a link that only root can have created`, async (host) => {
    const link = prepare(host);
    assert.equal(await write(host, link("theirs/file", "theirs/own")), "");
    assert.equal(host.read("theirs/own"), "http://new:1\n");
    assert.equal(Deno.statSync(host.path("theirs/own")).uid, USER);
    assert.equal(await write(host, link("given", "etc/secret")), "");
    assert.equal(host.read("etc/secret"), "http://new:1\n");
  });
}

test("a link at the name of the temporary file is not followed", async (host) => {
  const link = prepare(host);
  const own = host.path("theirs/own");
  link(`theirs/own.${Deno.pid}.new`, "etc/secret");
  await writeAside(own, "new\n", 0o666);
  assert.equal((Deno.lstatSync(own).mode ?? 0) & 0o777, 0o666);
  assertUntouched(host);
  for (const command of [`echo 1 | quorate_write ${own} 644`, `quorate_replace ${own} 644 2`]) {
    link("theirs/own.quorate-new", "etc/secret");
    assert.equal((await host.sh(`${shellFor(command, "")}${command}`)).err, "");
    assertUntouched(host);
  }
  assert.equal(host.read("theirs/own"), "2\n");
});

test("a file that is replaced does not land in a folder that a link of another user names", async (host) => {
  const link = prepare(host);
  const folder = link("theirs/folder", "etc");
  const replace = (path: string) =>
    host.sh(`${shellFor("quorate_replace", "")}quorate_replace ${path} 644 1`);
  await assert.rejects(writeAside(`${folder}/quorate.prom`, ""), REFUSED);
  assert.match((await replace(`${folder}/myid`)).err, REFUSED);
  assert.equal((await replace(folder)).code, 0);
  assertUntouched(host);
});

test("data directories, ZooKeeper's marker and certificates are not written through a link of the service's user", async (host) => {
  const link = prepare(host);
  const theirs = host.path("theirs");
  const run = (command: string) =>
    host.sh(`${shellFor(command, `${zookeeperShell}\n${certificates}`)}${command}`);
  const data = await run(`quorate_data_dir kv.service ${link("theirs/data", "etc/new")}/data`);
  assert.match(data.err, REFUSED);
  link("theirs/initialize", "etc/secret");
  assert.equal((await run(`quorate_start_new() { :; }; zk_start_new zk zk.service ${theirs}`)).err, "");
  link("theirs/server.crt.quorate-next", "etc/secret");
  assert.equal((await run(`certs_owner=root; certs_stage ${theirs}/server.crt 644 text`)).err, "");
  assert.equal(host.read("theirs/server.crt.quorate-next"), "text\n");
  const ca = await run(`certs_owner=root; certs_stage ${link("theirs/ca", "etc/new")} 644 text`);
  assert.match(ca.err, REFUSED);
  assertUntouched(host);
});
