/** Adoption records paths that an upgrade keeps valid. The shell functions run on this machine, against a process of the test. */
import assert from "node:assert/strict";
import { readinessShell } from "../../../../plugins/zookeeper/readiness/needs.ts";
import { versionNotes } from "../../../../src/features/adopt/versioned_paths.ts";
import { shellFor } from "../../../../src/node/shell.ts";
import { here } from "../../../../src/manager/local_exec.ts";

/** Runs a script in a new folder, which its output calls DIR. */
async function printed(script: string): Promise<string> {
  const dir = await Deno.makeTempDir();
  try {
    const reply = await here(`${shellFor(script, readinessShell)}cd ${dir} || exit\n${script}`, {
      timeoutMs: 60_000,
    });
    assert.equal(reply.kind, "exited");
    return new TextDecoder().decode(reply.stdout).replaceAll(dir, "DIR").trim();
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
}

/** Calls a function with the pid of a shell that runs with these arguments. */
const about = (call: string, program: string, args = ""): string =>
  `mkfifo up; ${program} -c 'echo >up; read -r _ <up' sh ${args} & read -r _ <up; ${call} $!; echo >up; wait`;

Deno.test("a binary is recorded by the link that started it", async () => {
  const script = `mkdir v3.5.1 bin; cp /bin/sh v3.5.1/etcd; ln -s ../v3.5.1/etcd bin/etcd`;
  assert.equal(await printed(`${script}; ${about("quorate_started_as", '"$PWD/bin/etcd"')}`), "DIR/bin/etcd");
  assert.equal(
    await printed(`${script}; ${about("quorate_started_as", "PATH=$PWD/bin etcd")}`),
    "DIR/bin/etcd",
  );
});

Deno.test("a versioned folder is recorded by the link beside it, and by no other link", async () => {
  assert.equal(
    await printed(`mkdir -p a-1.2/bin b-1.2 c-1.2; ln -s a-1.2 current; ln -s b-1.2 b
      quorate_unversioned "$PWD/a-1.2/bin/x"; quorate_unversioned "$PWD/c-1.2/x"`),
    "DIR/current/bin/x\nDIR/c-1.2/x",
  );
});

Deno.test("a class path with every jar of a folder becomes a wildcard; in a shared folder, links are used", async () => {
  const files = `mkdir -p zk-3.8.4/bin zk-3.8.4/lib zk-3.8.4/conf share; ln -s zk-3.8.4 zk
    touch zk/lib/zookeeper-3.8.4.jar zk/lib/jute-3.8.4.jar share/slf4j-1.7.jar share/other.jar; ln -s slf4j-1.7.jar share/slf4j.jar
    bin=$PWD/zk-3.8.4/bin`;
  const listed =
    '"$bin/../build/lib/*.jar:$bin/../lib/zookeeper-3.8.4.jar:$bin/../lib/jute-3.8.4.jar:share/slf4j-1.7.jar:$bin/../conf:"';
  assert.equal(
    await printed(`${files}; ${about("zk_lasting_class_path", "sh", `-cp ${listed}`)}`),
    "DIR/zk/lib/*:DIR/share/slf4j.jar:DIR/zk/conf",
  );
});

Deno.test("a path that still has a version gets a note; an address does not", () => {
  const notesFor = (options: object) =>
    versionNotes({ services: { kv: { options } } }).map(({ evidence }) => evidence);
  assert.match(
    notesFor({ classPath: "/etc/zk:/opt/zk-3.8/lib/*" }).join(),
    /options\.classPath \(\/opt\/zk-3\.8\/lib\/\*\)$/,
  );
  assert.deepEqual(
    notesFor({ tls: { cert: "/pki/10.0.0.11/10.0.0.11.pem" }, jar: "/usr/share/java/log4j-1.2.jar" }),
    [],
  );
});
