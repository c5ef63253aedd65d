import assert from "node:assert/strict";
import { nodeShell, shellFor } from "../../../src/node/shell.ts";
import type { Host } from "../../unit/node/host.ts";
import { onHost } from "./on_host.ts";

const run = (host: Host, command: string) => host.sh(`${shellFor(command, "")}\n${command}\n`);

Deno.test("shellFor() sends the functions that a command calls, those that they call, and no others", () => {
  const sent = shellFor("quorate_unmark metadata latch", "");
  assert.match(sent, /^quorate_unmark\(\) \($/m);
  assert.match(sent, /^quorate_sync\(\) \{$/m);
  assert.doesNotMatch(sent, /quorate_fence/);
  assert.equal(shellFor("etcdctl member list", ""), "");
});

Deno.test("shellFor() includes the functions that a command calls inside and after its own definitions", () => {
  const own = "mine() {\n\tquorate_fail no\n}\n";
  const sends = (text: string) => [...shellFor(text, "").matchAll(/^(\w+)\(\)/gm)].map(([, name]) => name);
  assert.deepEqual(sends(`${own}mine`), ["quorate_fail"]);
  assert.ok(sends(`${own}quorate_value x`).includes("quorate_value"));
  assert.deepEqual(sends(`${own}mine`), ["quorate_fail"], "what another command says adds nothing");
});

Deno.test("shellFor() finds a plugin's function that is handed over as an argument", () => {
  const plugin = "disk_id() {\n\techo c a\n}\nother() {\n\t:\n}\n";
  const sent = shellFor("quorate_set_aside /data a1 disk_id u p", plugin);
  assert.match(sent, /^disk_id\(\) \{$/m);
  assert.doesNotMatch(sent, /^other/m);
});

Deno.test("every function of the node's shell is found by its name", () => {
  for (const [, name] of nodeShell.matchAll(/^(quorate_[a-z_]+)\(\)/gm)) {
    assert.ok(shellFor(name ?? "", "").includes(`${name}() `), name);
  }
});

onHost.test("quorate_write creates a file, and does not rewrite identical content", async (host) => {
  const write = `printf 'a\\377b\\n' | quorate_write ${host.path("etc/x")} 640`;
  assert.equal((await run(host, write)).code, 0);
  assert.deepEqual(Deno.readFileSync(host.path("etc/x")), new Uint8Array([97, 255, 98, 10]));
  assert.equal((Deno.statSync(host.path("etc/x")).mode ?? 0) & 0o777, 0o640);
  const before = Deno.statSync(host.path("etc/x")).ino;
  assert.equal((await run(host, write)).code, 0);
  assert.equal(Deno.statSync(host.path("etc/x")).ino, before);
  assert.deepEqual(host.list("etc"), ["x"]);
});

onHost.test("quorate_write keeps the mode, follows a link, and keeps the former file beside it", async (host) => {
  host.write("etc/real", "old\n");
  Deno.chmodSync(host.path("etc/real"), 0o604);
  Deno.symlinkSync(host.path("etc/real"), host.path("link"));
  assert.equal((await run(host, `echo new | quorate_write ${host.path("link")} 600`)).code, 0);
  assert.equal(host.read("etc/real"), "new\n");
  assert.equal((Deno.statSync(host.path("etc/real")).mode ?? 0) & 0o777, 0o604);
  assert.equal(Deno.lstatSync(host.path("link")).isSymlink, true);
  const [former] = host.list("etc").filter((f) => /^real\.quorate-\d{8}T\d{6}Z$/.test(f));
  assert.equal(host.read(`etc/${former}`), "old\n");
});

onHost.test("quorate_write reports a failure in one line, and leaves the file unchanged", async (host) => {
  host.write("etc/x", "old\n");
  host.program("mv", "echo mv: no way: No space left on device >&2; exit 1\n");
  const { code, err } = await run(host, `echo new | quorate_write ${host.path("etc/x")} 600`);
  assert.notEqual(code, 0);
  assert.match(err, /^cannot write .*etc\/x: No space left on device\n$/);
  assert.equal(host.read("etc/x"), "old\n");
  assert.ok(!host.list("etc").includes("x.quorate-new"));
});

const setKeys = (host: Host, keys: string) => run(host, `quorate_set_keys ${host.path("etc/env")} ${keys}`);

onHost.test("quorate_set_keys changes its keys in place and keeps every other line byte for byte", async (host) => {
  const others = [
    "# ETCD_NAME=comment",
    "",
    "  FOO = bar ",
    "ETCD_NAME_X='ETCD_NAME=in a value'",
    "BAD\xff\r",
  ];
  const file = (name: string) =>
    Uint8Array.from(
      [others[0], others[1], name, others[2], others[3], others[4], ""].join("\n"),
      (c) => c.charCodeAt(0),
    );
  host.write("etc/env", file(' ETCD_NAME="old" '));
  assert.equal((await setKeys(host, "ETCD_NAME=n1")).code, 0);
  assert.deepEqual(Deno.readFileSync(host.path("etc/env")), file(' ETCD_NAME="n1"'));
});

onHost.test("quorate_set_keys writes nothing where nothing differs, however it is quoted", async (host) => {
  const text = `A="x"\nB='y z'\n  C=w  \nD=http://a:1,http://b:2`;
  host.write("etc/env", text);
  const ino = Deno.statSync(host.path("etc/env")).ino;
  assert.equal((await setKeys(host, `A=x B='y z' C=w D=http://a:1,http://b:2`)).code, 0);
  assert.equal(Deno.statSync(host.path("etc/env")).ino, ino);
  assert.equal(host.read("etc/env"), text);
  assert.deepEqual(host.list("etc"), ["env"]);
});

onHost.test("quorate_set_keys adds what is missing, also after a last line without an end", async (host) => {
  host.write("etc/env", "A=1\nB=2");
  assert.equal((await setKeys(host, "C=3 B=4 D=5")).code, 0);
  assert.equal(host.read("etc/env"), "A=1\nB=4\nC=3\nD=5\n");
});

onHost.test("quorate_set_keys makes a file that is not there", async (host) => {
  assert.equal((await setKeys(host, "A=1")).code, 0);
  assert.equal(host.read("etc/env"), "A=1\n");
});

onHost.test("quorate_set_keys quotes a value so that systemd reads it back", async (host) => {
  assert.equal((await setKeys(host, `'A=a b"c$d\\e\`f' 'B=-x --y'`)).code, 0);
  assert.equal(host.read("etc/env"), 'A="a b\\"c\\$d\\\\e\\`f"\nB="-x --y"\n');
});

onHost.test("quorate_set_keys leaves a continued value of another key alone, and refuses one of its own", async (host) => {
  host.write("etc/env", "X=a \\\nA=not a key\nA=1\n");
  assert.equal((await setKeys(host, "A=2")).code, 0);
  assert.equal(host.read("etc/env"), "X=a \\\nA=not a key\nA=2\n");
  host.write("etc/env", "A=a \\\nb\n");
  const { code, err } = await setKeys(host, "A=2");
  assert.notEqual(code, 0);
  assert.match(err, /the value of A goes on in the next line\n$/);
  assert.equal(host.read("etc/env"), "A=a \\\nb\n");
});

onHost.test("quorate_set_keys refuses what it could not write back unharmed", async (host) => {
  host.write("etc/env", "A=1\0\n");
  assert.notEqual((await setKeys(host, "A=2")).code, 0);
  assert.equal(host.read("etc/env"), "A=1\0\n");
  host.write("etc/env", "A=1\n");
  assert.notEqual((await setKeys(host, "'A=2\n3'")).code, 0);
  assert.equal(host.read("etc/env"), "A=1\n");
});

onHost.test("quorate_mark writes a readable mark, and quorate_unmark removes it idempotently", async (host) => {
  assert.equal((await run(host, "quorate_mark metadata intent token=t 'members=n1,n2'")).code, 0);
  assert.equal(host.read("state/metadata/intent"), "quorate=1\ntoken=t\nmembers=n1,n2\n");
  for (let i = 0; i < 2; i++) {
    assert.equal((await run(host, "quorate_unmark metadata intent started")).code, 0);
    assert.deepEqual(host.list("state/metadata"), []);
  }
});

onHost.test("quorate_latch records the disk on which it saw the data, even if that disk disappears meanwhile", async (host) => {
  host.write("data/x", new Uint8Array());
  const fsId = (await run(host, `stat -f -c %i ${host.root}`)).out;
  host.write("by-uuid/u-0", "");
  await host.mount("/srv/my\\040disk", host.path("by-uuid/u-0"));
  // The data directory is replaced by a link to another file system during the step, as if its disk had been
  // unmounted.
  const goes = `goes() { echo c1 m1; rm -r "$1" && ln -s /dev/shm "$1"; }`;
  const latch = `${goes}; quorate_latch metadata "${host.root}/data" m1 goes memberId=m1`;
  const { code, err } = await run(host, latch);
  assert.equal(code, 0, err);
  assert.notEqual((await run(host, "stat -f -c %i /dev/shm")).out, fsId);
  assert.equal(
    host.read("state/metadata/latch"),
    "quorate=1\nmount=/ /srv/my\\040disk\nfsUuid=u-0\n" +
      `dataPath=${Deno.realPathSync(host.root)}/data\nfsId=${fsId}memberId=m1\n`,
  );
  const other = await run(
    host,
    `goes() { echo c1 m2; }; quorate_latch metadata "${host.root}/data" m1 goes`,
  );
  assert.equal(other.code, 1);
  assert.match(other.err, /holds the data of member m2/);
  const onBlank = `goes() { echo c1 m1 blank; }; quorate_latch metadata "${host.root}/data" m1 goes`;
  const bare = await run(host, onBlank);
  assert.equal(bare.code, 1);
  assert.match(bare.err, /holds nothing: is a disk not mounted/);
});

onHost.test("quorate_latch refuses data on another file system than the last check has found", async (host) => {
  host.write("data/x", new Uint8Array());
  await host.mount("/");
  const fsId = (await run(host, `stat -f -c %i ${host.root}`)).out.trim();
  const latch = `ids() { echo c1 m1; }; quorate_latch metadata "${host.root}/data" m1 ids memberId=m1`;
  const moved = await run(host, `quorate_checked_fs=1${fsId}; ${latch}`);
  assert.equal(moved.code, 1);
  assert.match(moved.err, /another file system than at the last check: is a disk not mounted/);
  assert.notEqual((await run(host, `test -e ${host.path("state/metadata/latch")}`)).code, 0);
  assert.equal((await run(host, `quorate_checked_fs=${fsId}; ${latch}`)).code, 0);
  assert.match(host.read("state/metadata/latch"), /memberId=m1/);
});

onHost.test("quorate_mark_place records the file system of a directory that does not exist yet", async (host) => {
  await host.mount("/");
  const { code, err } = await run(host, `quorate_mark_place metadata started "${host.root}/data/a b/c"`);
  assert.equal(code, 0, err);
  const fsId = (await run(host, `stat -f -c %i ${host.root}`)).out;
  assert.equal(
    host.read("state/metadata/started"),
    `quorate=1\nmount=/ /\ndataPath=${Deno.realPathSync(host.root)}/data/a b/c\nfsId=${fsId}`,
  );
});

onHost.test("quorate_forget takes away the marks of the cluster that it was given, once nothing runs, and no others", async (host) => {
  const forget = (cluster: string) =>
    run(host, `quorate_forget metadata ${cluster} etcd.service ${host.process} ${host.path("data")}`);
  const marks = ["fenced", "latch", "started"];
  for (const mark of marks) host.write(`state/metadata/${mark}`, "quorate=1\nclusterId=c1\nmemberId=a1\n");
  const other = await forget("c");
  assert.deepEqual([other.code, other.err], [1, "the identity record is not of cluster c\n"]);
  host.unit({ ActiveState: "active" });
  assert.match((await forget("c1")).err, /etcd\.service is not stopped/);
  assert.deepEqual(host.list("state/metadata"), marks);
  host.unit({ ActiveState: "inactive" });
  for (let i = 0; i < 2; i++) {
    assert.equal((await forget("c1")).code, 0);
    assert.deepEqual(host.list("state/metadata"), ["fenced"]);
  }
});

onHost.test("without udev, a disk's UUID is read from the device", async (host) => {
  host.program("blkid", `[ "$*" = "-p -s UUID -o value -- /dev/sdb1" ] && echo u-1\n`);
  const uuid = async (source: string) =>
    (await run(host, `quorate_uuid ${source}; echo "$quorate_uuid"`)).out;
  assert.equal(await uuid("/dev/sdb1"), "u-1\n");
  assert.equal(await uuid("/dev/sdc1"), "\n");
  assert.equal(await uuid("tmpfs"), "\n");
});

/**
 * Installs a `sync` that reports the version of uutils 0.8 and logs its calls. That version flushes all disks
 * even if it is given one file.
 */
const uutils = (host: Host) => {
  host.program(
    "coreutils",
    `[ "$1" != --version ] || { echo 'sync (uutils coreutils) 0.8.0'; exit; }\necho "$*" >>${
      host.path("synced")
    }\n`,
  );
  Deno.symlinkSync("coreutils", host.path("bin/sync"));
};

onHost.test("uutils' sync is asked for one file, and for one file system where that is a folder", async (host) => {
  uutils(host);
  assert.equal((await run(host, "quorate_mark metadata intent token=t")).code, 0);
  const state = host.path("state");
  assert.deepEqual(host.read("synced").trimEnd().split("\n"), [
    `-f -- ${host.root}`,
    `-f -- ${state}`,
    "-d -- ./intent.quorate-new",
    "-f -- .",
  ]);
});

onHost.test("GNU's sync and timeout are taken where Ubuntu keeps them beside those of uutils", async (host) => {
  uutils(host);
  host.program("timeout", "exit 9\n");
  for (const name of ["sync", "timeout"]) {
    host.program(`gnu${name}`, `echo "${name} $*" >>${host.path("gnu")}\n`);
  }
  const command = "quorate_sync /a /b; timeout 3 true && (quorate_exec_timeout -k 1 2 true)";
  const { code } = await run(host, command);
  assert.equal(code, 0);
  assert.equal(host.read("gnu"), "sync -- /a /b\ntimeout 3 true\ntimeout -k 1 2 true\n");
  assert.ok(!host.list("").includes("synced"));
});

onHost.test("quorate_sha256 prints the same hash with OpenSSL, and where OpenSSL fails halfway", async (host) => {
  host.write("file", "abc");
  const hash = /^ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad /;
  const command = `quorate_sha256 ${host.path("file")}`;
  assert.match((await run(host, command)).out, hash);
  host.program("openssl", "read -r _; echo 'unknown option' >&2; exit 1\n");
  assert.match((await run(host, command)).out, hash);
  assert.notEqual((await run(host, `quorate_sha256 ${host.path("missing")}`)).code, 0);
});
