/** Shell functions of the ZooKeeper playbook's own steps, on folders of this machine. */
import assert from "node:assert/strict";
import { readSnapshot } from "../../../plugins/zookeeper/recovery/snapshot.ts";
import { openSnapshot } from "../../../src/state/snapshot_file.ts";
import { rootTest } from "../../needs.ts";
import { log, snappy, snapshot } from "../../unit/zookeeper/data_files.ts";
import { Host, type Ran } from "../../unit/node/host.ts";
import { run } from "./host.ts";

// ---- the owner of a disk's data ----

const diskId = async (files: Readonly<Record<string, string>>): Promise<string> => {
  await using host = new Host();
  for (const [name, text] of Object.entries(files)) host.write(`data/${name}`, text);
  const { code, out, err } = await run(host, `zk_disk_id ${host.path("data")}`);
  return `${code} ${out.trim()}${err.trim().replaceAll(host.root, "")}`;
};
const named = { "quorate-ensemble": "abc123\n", myid: "3\n" };

Deno.test("zk_disk_id reads the server id and the ensemble's name", async () => {
  assert.equal(await diskId({ ...named, "version-2/snapshot.0": "" }), "0 abc123 3");
  assert.equal(await diskId({ "version-2/snapshot.0": "" }), "0 standalone 0 pristine");
  assert.match(await diskId({ "version-2/snapshot.0": "", "version-2/log.1": "" }), /^4 .*no server id/);
  assert.equal(await diskId({ ...named, "version-2/log.100000001": "" }), "0 abc123 3");
});

Deno.test("a server with only prepared files or epoch files has no data", async () => {
  assert.equal(await diskId({}), "1 ");
  assert.equal(await diskId({ ...named, initialize: "", "lost+found/x": "", ".quorate-1/x": "" }), "1 ");
  assert.equal(
    await diskId({ ...named, "version-2/acceptedEpoch": "1", "version-2/currentEpoch": "1" }),
    "1 ",
  );
});

Deno.test("a ZooKeeper data directory that cannot be inspected is not reported as empty", async () => {
  assert.match(await diskId({ myid: "3\n", "version-2/snapshot.0": "" }), /^4 the file quorate-ensemble/);
  assert.match(
    await diskId({ "quorate-ensemble": "a b\n", myid: "3\n", "version-2/log.1": "" }),
    /^4 the file quorate-ensemble/,
  );
  assert.match(await diskId({ "quorate-ensemble": "abc\n", "version-2/snapshot.0": "" }), /^2 .*no myid/);
  assert.equal(
    await diskId({ ...named, "java_pid812.hprof": "", "hs_err_pid7.log": "" }),
    "1 ",
    "what Java leaves",
  );
  assert.match(await diskId({ ...named, "notes.txt": "" }), /^2 .*holds what is not ZooKeeper's: notes.txt/);
});

// ---- changes of the ensemble -------------------------------------------------------------------------------------

/**
 * A fake node whose server reports the member list `record`. Its ZooKeeper CLI prints `says`, and changes the
 * list to `after`.
 */
class Node extends Host {
  constructor(record: string, says: string, after = record) {
    super();
    this.write("state/kv/super", "digest super:secret\n");
    this.write("record", record);
    this.write("after", after);
    this.program(
      "java",
      `cat >>${this.root}/typed\necho "$*" >>${this.root}/argv\ncp ${this.root}/after ${this.root}/record\nprintf '%s\\n' '${says}'\nexit 1\n`,
    );
  }
  change(command: string): Promise<Ran> {
    const own = `zk_session() { cat ${this.root}/record; }\nzk_version() { echo 7; }\nsleep() { :; }`;
    return run(this, `${own}\nzk_with kv 2181 java /zk.jar && ${command}`);
  }
}
/** Returns a member list as it arrives in a session: text between binary bytes. */
const record = (name: string, ...servers: readonly string[]): string =>
  `\x02\x01${name}\x01\x03_${servers.map((s) => `server.${s};0.0.0.0:2181\n`).join("")}version=100000005\x02`;
const [one, two] = ["1=10.0.0.1:2888:3888:participant", "2=10.0.0.2:2888:3888:participant"];
const observer = "3=10.0.0.3:2888:3888:observer";
const before = record("abc 2", one, two);

Deno.test("after a lost reply, the result of a reconfig is read from the member list", async () => {
  const lost = "KeeperErrorCode = ConnectionLoss";
  await using left = new Node(before, lost, record("abc 2", one));
  assert.equal((await left.change("zk_remove abc 2 100000005")).code, 0, "it took effect");
  await using stayed = new Node(before, lost);
  const { code, err } = await stayed.change("zk_remove abc 2 100000005");
  assert.equal(code, 1);
  assert.match(err, /ConnectionLoss/);
});

Deno.test("ZooKeeper's client gets an address at which a server with java.net.preferIPv4Stack listens", async () => {
  await using node = new Node(before, "", record("abc 2", one));
  assert.equal((await node.change("zk_remove abc 2 100000005")).code, 0);
  assert.match(node.read("argv"), / -server 127\.0\.0\.1:2181$/m);
});

Deno.test("a step suggests likely causes if ZooKeeper's client gives no reason", async () => {
  await using node = new Node(before, "Connecting to localhost:2181");
  const { code, err } = await node.change("zk_remove abc 2 100000005");
  assert.equal(code, 1);
  assert.match(err, /did not reach the server within 10 seconds/);
});

Deno.test("a reconfig is conditional on the version that was seen, and a concurrent change is reported", async () => {
  await using node = new Node(before, "version No is not valid : ");
  const { code, err } = await node.change(
    "zk_register abc 3 '10.0.0.3:2888:3888:observer;0.0.0.0:2181' 100000004",
  );
  assert.equal(code, 1);
  assert.match(err, /is not valid/);
  assert.equal(
    node.read("typed"),
    'addauth digest super:secret\nset -v 7 /quorate "abc 3"\n' +
      "reconfig -v 100000004 -add server.3=10.0.0.3:2888:3888:observer;0.0.0.0:2181\nquit\n",
  );
  assert.doesNotMatch(node.read("argv"), /secret/, "no credentials where everybody sees them");
});

Deno.test("a backslash in a password reaches ZooKeeper, whichever shell it has", async () => {
  for (const [jar, typed] of [["jline-2.14.6.jar", "a\\\\b"], ["jline-3.25.1.jar", "a\\\\\\\\b"]] as const) {
    await using node = new Node(before, "");
    node.write("state/kv/super", "digest super:a\\\\b\n");
    node.write(`lib/${jar}`, "");
    await node.change(`zk_classes='${node.path("lib")}/*' && zk_cli </dev/null`);
    assert.equal(node.read("typed"), `addauth digest super:${typed}\nquit\n`);
  }
});

Deno.test("a server is registered only after its id is recorded", async () => {
  const add = "zk_register abc 3 10.0.0.3:2888:3888:observer 100000005";
  await using well = new Node(before, "", record("abc 3", one, two, observer));
  assert.equal((await well.change(add)).code, 0);
  await using unwritten = new Node(
    before,
    "Insufficient permission : /quorate",
    record("abc 2", one, two, observer),
  );
  assert.equal((await unwritten.change(add)).code, 1);
});

Deno.test("a late write of an id does not undo ids that were assigned since", async () => {
  await using node = new Node(`x 1\x01${record("abc 5", one, two)}\x01y 3\x01`, "");
  const { code, err } = await node.change("zk_register abc 4 10.0.0.4:2888:3888:observer 100000005");
  assert.equal(code, 1);
  assert.match(err, /id 4 is no longer free: 5 has been used since then/);
  assert.throws(() => node.read("typed"), "nothing was asked of the ensemble");
});

Deno.test("the id of a server that a person added is written down before the server leaves the record", async () => {
  const before = record("abc 2", one, two, observer);
  await using node = new Node(before, "");
  // The fake CLI installs the member list that each command would produce.
  node.program(
    "java",
    `cat >typed.now; cat typed.now >>typed
case $(cat typed.now) in *-remove*) cp removed record ;; *) cp written record ;; esac`,
  );
  node.write("written", record("abc 3", one, two, observer));
  node.write("removed", record("abc 3", one, two));
  assert.equal((await node.change("zk_remove abc 3 100000005")).code, 0);
  assert.deepEqual(node.read("typed").match(/^(set|reconfig) .*/gm), [
    'set -v 7 /quorate "abc 3"',
    "reconfig -v 100000005 -remove 3",
  ]);
  await using late = new Node(before, "version No is not valid : /quorate");
  const { code, err } = await late.change("zk_remove abc 3 100000005");
  assert.equal(code, 1);
  assert.match(err, /is not valid/);
  assert.doesNotMatch(late.read("typed"), /reconfig/, "it stays in the record");
});

Deno.test("an observer whose promotion is refused is removed, and added again as a voter", async () => {
  await using node = new Node(record("abc 2", one, observer), "");
  // The fake CLI rejects the promotion of the observer, accepts its removal, and then adds it as a voter.
  node.program(
    "java",
    `cat >typed.now; cat typed.now >>typed
case $(tail -n 2 typed.now) in
*-remove*) cp removed record; printf 'Committed new configuration:\\nserver.1=a:1:2:participant\\nversion=100000006\\n' ;;
*) if grep -q observer record; then echo "No quorum of new config is connected"; else cp added record; fi ;;
esac`,
  );
  node.write("removed", record("abc 2", one));
  node.write("added", record("abc 2", one, "3=10.0.0.3:2888:3888:participant"));
  assert.equal((await node.change("zk_promote 3 10.0.0.3:2888:3888:participant 100000005")).code, 0);
  assert.deepEqual(node.read("typed").match(/-v \d+ -(add|remove)/g), [
    "-v 100000005 -add",
    "-v 100000005 -remove",
    "-v 100000006 -add",
  ]);
});

Deno.test("a removal whose answer is lost is read from the record, and the observer is added as a voter", async () => {
  await using node = new Node(record("abc 2", one, observer), "");
  node.program(
    "java",
    `cat >typed.now; cat typed.now >>typed
if grep -q -e -remove typed.now; then cp removed record; echo "KeeperErrorCode = ConnectionLoss"
elif grep -q observer record; then echo "No quorum of new config is connected"; else cp added record; fi`,
  );
  node.write("removed", record("abc 2", one));
  node.write("added", record("abc 2", one, "3=10.0.0.3:2888:3888:participant"));
  assert.equal((await node.change("zk_promote 3 10.0.0.3:2888:3888:participant 100000005")).code, 0);
});

Deno.test("an observer that somebody else removes just before its promotion is not added again", async () => {
  await using node = new Node(record("abc 2", one, observer), "");
  node.program(
    "java",
    `cat >typed.now; cat typed.now >>typed
if grep -q -e -remove typed.now; then cp removed record; echo "version No is not valid : /zookeeper/config"
else echo "No quorum of new config is connected"; fi`,
  );
  node.write("removed", record("abc 2", one));
  const { code, err } = await node.change("zk_promote 3 10.0.0.3:2888:3888:participant 100000005");
  assert.equal(code, 1);
  assert.match(err, /is not valid/);
  assert.deepEqual(node.read("typed").match(/-(add|remove)/g), ["-add", "-remove"]);
});

Deno.test("the ensemble's name is written once, and a different name is not accepted", async () => {
  await using node = new Node(before, "Node already exists: /quorate");
  assert.equal((await node.change("zk_name abc 2")).code, 0);
  assert.equal((await node.change("zk_name other 2")).code, 1);
});

Deno.test("an adopted ensemble gets a name only if it has none, and a different name is reported", async () => {
  const adopt = (node: Node) =>
    run(
      node,
      `zk_session() { cat ${node.root}/record; }\nsleep() { :; }\nzk_near kv 2181 java /zk.jar ${
        node.path("none")
      } && zk_adopt abc 2 world:anyone:rw`,
    );
  const unnamed = record("", one, two);
  await using fresh = new Node(unnamed, "Created /quorate", before);
  assert.equal((await adopt(fresh)).code, 0);
  assert.equal(
    fresh.read("typed"),
    'create /quorate "abc 2" world:anyone:rw\nquit\n',
    "nobody has to be let in",
  );
  await using named = new Node(before, "");
  assert.equal((await adopt(named)).code, 0);
  assert.ok(!named.list(".").includes("typed"), "nothing was asked for");
  await using late = new Node(unnamed, "Node already exists: /quorate", record("other 2", one, two));
  const { code, err } = await adopt(late);
  assert.equal(code, 1);
  assert.match(err, /somebody else has just created it/);
});

Deno.test("a step without credentials does nothing, and says where they belong", async () => {
  await using node = new Node(before, "");
  const { code, err } = await run(
    node,
    `zk_with kv 2181 java /zk.jar ${node.path("none")} && zk_remove abc 2 1`,
  );
  assert.equal(code, 1);
  assert.match(err, /cannot read .*none.*SCHEME CREDENTIALS.*set options\.auth to its path/);
});

Deno.test("a rejected login names the user that the server accepts, and other errors are quoted", async () => {
  await using node = new Node(before, "Insufficient permission : ");
  const refused = await node.change("zk_remove abc 2 100000005");
  assert.equal(refused.code, 1);
  assert.match(
    refused.err,
    /^Insufficient permission : \nthe server here refuses the credentials in .*kv\/super: .*superDigest/,
  );
  await using away = new Node(before, "KeeperErrorCode = ConnectionLoss");
  const lost = await away.change("zk_remove abc 2 100000005");
  assert.deepEqual([lost.code, lost.err], [1, "KeeperErrorCode = ConnectionLoss\n"]);
});

// ---- files on a node ---------------------------------------------------------------------------------------------

Deno.test("a node's generated super user keeps its password, and has ZooKeeper's digest of it", async () => {
  await using host = new Host();
  assert.equal((await run(host, "zk_super kv")).code, 0);
  const password = /^digest (super:[0-9a-f]{48})\n$/.exec(host.read("state/kv/super"))?.[1] ?? "";
  const hash = new Uint8Array(await crypto.subtle.digest("SHA-1", new TextEncoder().encode(password)))
    .toBase64();
  assert.equal(
    host.read("state/kv/java.env"),
    `JDK_JAVA_OPTIONS=-Dzookeeper.DigestAuthenticationProvider.superDigest=super:${hash}\n`,
  );
  for (const file of ["super", "java.env"]) {
    assert.equal((Deno.statSync(host.path(`state/kv/${file}`)).mode ?? 0) & 0o777, 0o600);
  }
  await run(host, "zk_super kv");
  assert.match(host.read("state/kv/super"), new RegExp(password), "made once");
});

Deno.test("the digest of a super user is made by the algorithm that the servers use", async () => {
  for (const [algorithm, bits] of [["SHA-256", "SHA-256"], ["SHA3-256", undefined]] as const) {
    await using host = new Host();
    const auth = host.write("etc/super", "digest admin:secret");
    assert.equal((await run(host, `zk_algorithm=${algorithm} && zk_super kv ${auth}`)).code, 0);
    const [, hash = ""] = /superDigest=admin:(\S+)\n$/.exec(host.read("state/kv/java.env")) ?? [];
    const bytes = Uint8Array.fromBase64(hash);
    assert.equal(bytes.length, 32);
    if (bits === undefined) continue;
    assert.deepEqual(
      bytes,
      new Uint8Array(await crypto.subtle.digest(bits, new TextEncoder().encode("admin:secret"))),
    );
  }
});

Deno.test("the unit that Quorate writes accepts the super user of the auth file", async () => {
  await using host = new Host();
  const auth = host.write("etc/super", "digest admin:a b%s");
  assert.equal((await run(host, `zk_super kv ${auth}`)).code, 0);
  const hash = new Uint8Array(await crypto.subtle.digest("SHA-1", new TextEncoder().encode("admin:a b%s")))
    .toBase64();
  assert.match(host.read("state/kv/java.env"), new RegExp(`superDigest=admin:${RegExp.escape(hash)}\n$`));
  assert.deepEqual(host.list("state/kv"), ["java.env"], "there is no other");
  const { code, err } = await run(host, `zk_super kv ${host.path("none")}`);
  assert.equal(code, 1);
  assert.match(err, /cannot read .*none, the credentials for changing members: copy that file/);
  const other = host.write("etc/other", "x509 CN=admin\n");
  assert.equal((await run(host, `rm -r /var/lib/quorate/kv; zk_super kv ${other}`)).code, 0);
  assert.deepEqual(host.list("state"), [], "another scheme is the unit's own to know");
});

Deno.test("a unit that is generated from an init script is not started, because it would fail silently", async () => {
  await using host = new Host();
  host.unit({ SourcePath: "/etc/init.d/zookeeper" });
  const start = (unit: string) =>
    run(host, `quorate_start_own() { echo started; }\nzk_start ${unit} ${host.path("data")} x`);
  const { code, out, err } = await start("zk.service");
  assert.deepEqual([code, out], [1, ""]);
  assert.match(err, /init script \/etc\/init\.d\/zookeeper/);
  host.unit({ LoadState: "loaded" });
  assert.equal((await start("zk.service")).out, "started\n");
});

Deno.test("nothing is staged on a unit that systemd makes of an init script, nor without Java", async () => {
  await using host = new Host();
  host.write("lib/zookeeper.jar", "");
  const stage = (java = "sh") =>
    run(
      host,
      `quorate_stage() { :; }\nzk_owned() { :; }\nzk_stage kv zk.service ${host.path("data")} ${
        host.path("etc/zoo.cfg")
      } ${java} ${host.path("lib/zookeeper.jar")} dynamic`,
    );
  host.unit({ SourcePath: "/etc/init.d/zookeeper" });
  const { code, err } = await stage();
  assert.equal(code, 1);
  assert.match(
    err,
    /^systemd generated zk\.service from the init script \/etc\/init\.d\/zookeeper.* disable --now zk\.service/,
  );
  assert.deepEqual(host.list("state"), [], "nothing was written");
  host.unit({ LoadState: "loaded" });
  const native = await stage();
  assert.equal(native.code, 0, native.err);
  assert.match((await stage("no-such-java")).err, /install a Java runtime, 9 or later/);
  host.onSystemctl({ show: "exit 1" });
  assert.match((await stage()).err, /systemd does not say where zk\.service comes from/);
});

Deno.test("a ZooKeeper backup has the two newest complete snapshots, and all logs that they need", async () => {
  await using host = new Host();
  const sealed = Uint8Array.of(1, 2, 0, 0, 0, 1, 47);
  for (const file of ["log.1", "log.1a0", "log.205", "log.300", "log.x"]) {
    host.write(`data/version-2/${file}`, file);
  }
  for (const file of ["snapshot.0", "snapshot.200"]) host.write(`data/version-2/${file}`, sealed);
  host.write("data/version-2/snapshot.290", sealed.subarray(0, 5));
  host.write("data/myid", "1\n");
  host.write("record", before);
  const own = `zk_session() { cat ${host.path("record")}; }\nzk_port=2181`;
  const { code, err } = await run(host, `${own}\nzk_backup ${host.path("data")} ${host.path("out.tgz")}`);
  assert.equal(code, 0, err);
  const { out } = await host.sh("tar -tzf out.tgz | sort");
  assert.equal(
    out,
    "myid\nquorate-snapshot\nversion-2/log.1\nversion-2/log.1a0\nversion-2/log.205\nversion-2/log.300\nversion-2/snapshot.0\nversion-2/snapshot.200\n",
  );
});

Deno.test("a compressed snapshot counts if it is complete, and the backup made of it is readable", async () => {
  await using host = new Host();
  host.write("data/version-2/log.1a0", log());
  host.write("tree", snapshot());
  host.write("data/myid", "1\n");
  host.write("record", before);
  const backup = async (files: string): Promise<string> => {
    const { code, out, err } = await run(
      host,
      `(cd ${host.path("data/version-2")} && ${files})
      zk_session() { cat ${host.path("record")}; }\nzk_port=2181
      zk_backup ${host.path("data")} ${host.path("out.tgz")} && tar -tzf ${
        host.path("out.tgz")
      } | grep /snapshot`,
    );
    assert.equal(code, 0, err);
    using file = await openSnapshot(host.path("out.tgz"));
    assert.equal((await readSnapshot(file)).damage, undefined);
    return out;
  };
  host.write("packed", snappy(snapshot()));
  assert.equal(await backup("gzip <../../tree >snapshot.200.gz"), "version-2/snapshot.200.gz\n");
  const torn = String
    .raw`head -c 14 snapshot.200.gz >snapshot.201.gz; head -c 30 ../../packed >snapshot.202.snappy`;
  assert.equal(await backup(torn), "version-2/snapshot.200.gz\n");
  assert.equal(
    await backup("cp ../../packed snapshot.202.snappy"),
    "version-2/snapshot.200.gz\nversion-2/snapshot.202.snappy\n",
  );
});

Deno.test("a local session counts only if the write before its questions was answered", async () => {
  await using host = new Host();
  const [hello, rest] = [`00000025${"01".repeat(37)}`, "00000001aa"];
  const session = async (answer: string, code: number) => {
    const { out } = await run(
      host,
      `zk_by_write() { :; }\nzk_talk() { zk_bytes ${answer}; return ${code}; }
      zk_session h 1 >${host.path("bytes")}; echo $?; od -An -v -tx1 ${host.path("bytes")} | tr -d ' \\n'`,
    );
    return out;
  };
  const written = (error: string) => `0000001000000008${"0".repeat(15)}7${error}`;
  assert.equal(await session(hello + written("ffffff9b") + rest, 0), `0\n${hello}${rest}`);
  assert.equal(await session(hello, 124), "124\n");
  assert.equal(await session(hello + written("ffffff90") + rest, 0), "0\n", "the session has expired");
});

Deno.test("a bound port is found at its address, and any other at localhost", async () => {
  await using host = new Host();
  for (const [hostname, found] of [["127.0.0.9", "127.0.0.9"], ["0.0.0.0", "localhost"]] as const) {
    using listener = Deno.listen({ hostname, port: 0 });
    assert.equal((await run(host, `zk_listener ${listener.addr.port}`)).out, `${found}\n`);
  }
});

Deno.test("a class path is accepted only if it has ZooKeeper's jar", async () => {
  await using host = new Host();
  host.write("lib/zookeeper-3.9.2.jar", "");
  host.write("other/slf4j.jar", "");
  const has = async (path: string) => (await run(host, `zk_has_server '${path}'`)).code;
  assert.equal(await has(`${host.path("etc")}:${host.path("lib")}/*`), 0);
  assert.equal(await has(`${host.path("lib/zookeeper-3.9.2.jar")}:/x`), 0);
  assert.equal(await has(`${host.path("other")}/*:/none/zookeeper.jar`), 1);
});

Deno.test("the installed version is read from the jar's name, through any of its links", async () => {
  await using host = new Host();
  const installed = async (path: string) => (await run(host, `zk_installed '${path}'`)).out;
  host.write("upstream/slf4j.jar", "");
  host.write("upstream/zookeeper-jute-3.7.0.jar", "");
  host.write("upstream/zookeeper-3.9.2.jar", "");
  assert.equal(await installed(`${host.path("etc")}:${host.path("upstream")}/*`), "3.9.2\n");
  // Debian's layout, with the jar of another version in the same folder.
  host.write("debian/zookeeper.jar", "");
  host.write("debian/zookeeper-3.4.1.jar", "");
  Deno.symlinkSync("zookeeper.jar", host.path("debian/zookeeper-3.8.0.jar"));
  assert.equal(await installed(`/none:${host.path("debian/zookeeper.jar")}`), "3.8.0\n");
  Deno.mkdirSync(host.path("linked"));
  Deno.symlinkSync(host.path("upstream/zookeeper-3.9.2.jar"), host.path("linked/zookeeper.jar"));
  assert.equal(await installed(host.path("linked/zookeeper.jar")), "3.9.2\n");
  assert.equal(await installed(`${host.path("upstream/slf4j.jar")}:/none/zookeeper.jar`), "");
});

Deno.test("a folder that is not the package's is never given to the server's user", async () => {
  await using host = new Host();
  const user = async (name: string, folder: string) => {
    host.unit({ User: name });
    const { code, err } = await run(host, `zk_owned kv.service ${host.path(folder)}`);
    return { code, err };
  };
  const me = (await host.sh("id -un")).out.trim();
  assert.deepEqual(await user(me, "etc"), { code: 0, err: "" });
  assert.deepEqual(await user(me, "etc/new/deep"), { code: 0, err: "" });
  assert.ok(Deno.statSync(host.path("etc/new/deep")).isDirectory);
  const other = me === "nobody" ? "daemon" : "nobody";
  const { code, err } = await user(other, "etc");
  assert.equal(code, 1);
  assert.match(err, new RegExp(`does not belong to ${other}, and ZooKeeper has to write there`));
});

rootTest(
  "the package's folder of zoo.cfg is given to the server's user, unless it has other files",
  async () => {
    await using host = new Host();
    host.unit({ User: "nobody" });
    for (const name of ["zoo.cfg", "environment", "myid", "log4j.properties"]) {
      host.write(
        `example/${name}`,
        "",
      );
    }
    Deno.symlinkSync(host.path("example"), host.path("conf"));
    const owned = async () => (await run(host, `zk_owned kv.service ${host.path("conf")}`)).code;
    const owners = async () =>
      (await host.sh(`cd ${host.path("example")} && stat -c %U . environment`)).out.trim().split("\n");

    host.write("example/.secret", "");
    assert.equal(await owned(), 1);
    assert.deepEqual(await owners(), ["root", "root"]);

    Deno.removeSync(host.path("example/.secret"));
    assert.equal(await owned(), 0);
    assert.deepEqual(await owners(), ["nobody", "root"]);
  },
);

Deno.test("a new unit is enabled before its file is written, so a crash cannot leave it disabled", async () => {
  await using host = new Host();
  assert.equal((await run(host, "zk_wanted zk.service && zk_wanted zk.service")).code, 0);
  const link = host.path("units/multi-user.target.wants/zk.service");
  assert.equal(Deno.readLinkSync(link), host.path("units/zk.service"));
  host.write("units/zk.service", "");
  assert.equal((await run(host, "quorate_linked zk.service")).code, 0);
});

Deno.test("the data directory of a server is that of its open log, among the files of all its clients", async () => {
  await using host = new Host();
  host.write("other/version-2/snapshot.1", "");
  host.write("other/version-2/log.1", "");
  host.write("data/version-2/log.5", "");
  const [other, data] = [host.path("other"), host.path("data")];
  const script = `exec 3<${other}/version-2/log.1 4<${other}/version-2/snapshot.1
zk_used $$ || echo "none: $?"
exec 5>>${data}/version-2/log.5 6</dev/null
zk_used $$`;
  const { code, out, err } = await run(host, script);
  assert.deepEqual({ code, out, err }, { code: 0, out: `none: 1\n${data}\n`, err: "" });
});
