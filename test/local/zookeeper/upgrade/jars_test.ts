/** Tests how the jars of two versions are swapped on a node, including interruptions at any point. */
import assert from "node:assert/strict";
import { zookeeperShell } from "../../../../plugins/zookeeper/shell.ts";
import { nodeShell } from "../../../../src/node/shell.ts";
import { Host, type Ran } from "../../../unit/node/host.ts";

/** A node with a server of 3.8.0, whose unit is a shell that waits. */
class Node extends Host {
  readonly #server: Deno.ChildProcess;

  /** `runs` is the folder from which the running server has loaded its jars. */
  constructor(group = "/ours", runs = "lib") {
    super();
    const env = { CLASSPATH: `/etc/zookeeper:${this.path(runs)}/zookeeper-3.8.0.jar` };
    this.#server = new Deno.Command("sleep", { args: ["600"], env, stdin: "null", stdout: "null" }).spawn();
    this.write("lib/zookeeper-3.8.0.jar", "");
    this.unit({ MainPID: `${this.#server.pid}`, ControlGroup: group, ActiveState: "active" });
    this.onSystemctl({
      show: "case $* in *MainPID*) [ ! -e $root/crashed ] || exec echo 1 ;; esac",
      "is-active": "exec echo inactive",
    });
  }

  /** Runs shell text with ZooKeeper's functions. Install commands run directly, without systemd. */
  run(text: string): Promise<Ran> {
    return this.sh(`${nodeShell}\n${zookeeperShell}\nquorate_install() { sh -c "$3"; }\n${text}\n`);
  }
  how(version: string): string {
    return `'cd ${this.path("lib")} && rm -f zookeeper-*.jar && : >zookeeper-${version}.jar'`;
  }
  install(java = ""): Promise<Ran> {
    return this.run(
      `zk_install kv zk.service ${this.path("lib")}/* 3.9.6 none ${this.how("3.9.6")} 3.8.0 ${
        this.how("3.8.0")
      } ${java}`
        .replace("/*", "/'*'"),
    );
  }
  /** `runs`: the version that the server says it runs. */
  settle(version: string, how = this.how(version), runs = version): Promise<Ran> {
    const word =
      `zk_word() { [ "$*" != '10.0.0.1 2181 srvr' ] || echo 'Zookeeper version: ${runs}-1, built'; }`;
    return this.run(
      `${word}\nzk_settle kv zk.service 10.0.0.1:2181 '${this.path("lib")}/*' ${version} none ${how}`,
    );
  }
  putBack(how = this.how("3.8.0")): Promise<Ran> {
    return this.run(`zk_put_back kv zk.service none ${how} '3.9.6 abc'`);
  }
  /**
   * Returns 0 if the server has run its new version, and 1 if it has not restarted since the installation.
   */
  async age(): Promise<number> {
    const pid = this.#server.pid;
    return (await this.run(`zk_age kv ${pid} ${pid}`)).code;
  }
  override async [Symbol.asyncDispose](): Promise<void> {
    this.#server.kill("SIGKILL");
    await this.#server.status;
    await super[Symbol.asyncDispose]();
  }
}
const marks = (node: Node) => node.list("state/kv").join(" ");
const well = ({ code, err }: Ran) => assert.deepEqual([code, err], [0, ""]);

Deno.test("the mark of an upgrade tells whether the server has restarted since", async () => {
  await using node = new Node();
  well(await node.install());
  assert.deepEqual(node.list("lib"), ["zookeeper-3.9.6.jar"]);
  assert.deepEqual(node.calls(), [], "nothing is restarted");
  assert.match(node.read("state/kv/former"), /^version=3\.8\.0$/m);
  assert.equal(await node.age(), 1);
  node.write("state/kv/former", "quorate=1\nversion=3.8.0\nprocess=1 1\n");
  assert.equal(await node.age(), 0);
});

Deno.test("a healthy server ends its upgrade, whichever version it runs", async () => {
  await using node = new Node();
  well(await node.install());
  node.write("state/kv/zookeeper-3.8.0/a.deb", "");
  well(await node.settle("3.8.0"));
  assert.deepEqual([node.list("lib"), marks(node)], [["zookeeper-3.8.0.jar"], ""], "the new one never ran");
  well(await node.install());
  well(await node.settle("3.9.6", "''"));
  assert.deepEqual([node.list("lib"), marks(node)], [["zookeeper-3.9.6.jar"], ""]);
});

Deno.test("a server that has restarted with the new version since the check keeps that version", async () => {
  await using node = new Node();
  well(await node.install());
  const { code, err } = await node.settle("3.8.0", undefined, "3.9.6");
  assert.equal(code, 1);
  assert.match(err, /the server runs ZooKeeper 3\.9\.6, not 3\.8\.0 any more: the next run looks again/);
  assert.deepEqual([node.list("lib"), marks(node)], [["zookeeper-3.9.6.jar"], "former"]);
  // The server crashes while its previous version is being reinstalled.
  const crashes = node.how("3.8.0").replace(/'$/, ` && : >${node.path("crashed")}'`);
  assert.match(
    (await node.settle("3.8.0", crashes)).err,
    /zk\.service exited or was restarted during the installation/,
  );
  assert.equal(marks(node), "former", "the next run sees which version runs");
});

Deno.test("if the running version cannot be reinstalled, that is reported, and the upgrade's mark stays", async () => {
  await using node = new Node();
  well(await node.install());
  for (const how of ["''", "/var/lib/quorate/kv/zookeeper-3.8.0"]) {
    const { code, err } = await node.settle("3.8.0", how);
    assert.equal(code, 1);
    assert.match(err, /does not say how to install ZooKeeper 3\.8\.0 again: name it in options\.archives/);
  }
  assert.equal(marks(node), "former");
});

Deno.test("an interrupted revert is repeated, and the new version is recorded as failed", async () => {
  await using node = new Node();
  well(await node.install());
  assert.equal((await node.putBack("'exit 1'")).code, 1);
  assert.match(node.read("state/kv/former"), /^program=3\.9\.6 abc$/m);
  assert.equal(await node.age(), 0, "the server that hangs is to be restarted");
  assert.equal(marks(node), "former", "3.8.0 did not run yet");
  well(await node.putBack());
  assert.deepEqual([node.list("lib"), marks(node)], [["zookeeper-3.8.0.jar"], "failed"]);
  assert.match(node.read("state/kv/failed"), /^program=3\.9\.6 abc$/m);
  assert.ok(node.calls().some((call) => call.startsWith("restart")));
});

Deno.test("no jars are installed that the server would not run", async () => {
  await using node = new Node("/ours", "opt/zookeeper");
  const { code, err } = await node.install();
  assert.equal(code, 1);
  assert.match(
    err,
    /zk\.service runs \S+\/opt\/zookeeper\/zookeeper-3\.8\.0\.jar, and options\.classPath has \S+\/lib\/zoo/,
  );
  assert.deepEqual(node.list("lib"), ["zookeeper-3.8.0.jar"]);
  // A symlink to the same folder.
  Deno.mkdirSync(node.path("opt"), { recursive: true });
  Deno.symlinkSync(node.path("lib"), node.path("opt/zookeeper"));
  well(await node.install());
});

Deno.test("an upgrade that was interrupted before the restart resumes, also with one folder for each version", async () => {
  await using node = new Node("/ours", "v38");
  node.write("v38/zookeeper-3.8.0.jar", "");
  node.write("v39/zookeeper-3.9.6.jar", "");
  Deno.symlinkSync(node.path("v38"), node.path("opt"));
  const link = (to: string) => `'ln -sfn ${node.path(to)} ${node.path("opt")}'`;
  const install = `zk_install kv zk.service '${node.path("opt")}/*' 3.9.6 none ${link("v39")} 3.8.0 ${
    link("v38")
  }`;
  well(await node.run(install));
  assert.equal(Deno.readLinkSync(node.path("opt")), node.path("v39"));
  well(await node.run(install));
  node.write("state/kv/former", "quorate=1\nversion=3.8.0\nprocess=1 1\n");
  assert.match(
    (await node.run(install)).err,
    /zk\.service runs \S+\/v38\/zoo/,
    "another process is looked at",
  );
});

Deno.test("a class path that names the former version is reported with the needed correction", async () => {
  await using node = new Node();
  const jar = `${node.path("lib")}/zookeeper-3.8.0.jar`;
  const { err } = await node.run(
    `zk_install kv zk.service ${jar} 3.9.6 none ${node.how("3.9.6")} 3.8.0 ${node.how("3.8.0")}`,
  );
  assert.match(
    err,
    /no jar of it in \S+\/zookeeper-3\.8\.0\.jar: let options\.classPath name it without a version/,
  );
  assert.deepEqual([node.list("lib"), marks(node)], [["zookeeper-3.8.0.jar"], ""]);
});

Deno.test("jars that another server uses as well are not replaced", async () => {
  await using node = new Node("/ours");
  Deno.copyFileSync("/bin/sh", node.path("java"));
  const other = new Deno.Command(node.path("java"), {
    args: [
      "-c",
      'exec 5<"$1"; read _',
      "org.apache.zookeeper.server.quorum.QuorumPeerMain",
      node.path("lib/zookeeper-3.8.0.jar"),
    ],
    stdin: "piped",
  }).spawn();
  try {
    const { code, err } = await node.install();
    assert.equal(code, 1);
    assert.match(
      err,
      new RegExp(`another server uses \\S+zookeeper-3\\.8\\.0\\.jar as well \\(pid ${other.pid}\\)`),
    );
    assert.deepEqual(node.list("lib"), ["zookeeper-3.8.0.jar"]);
  } finally {
    await other.stdin.close();
    await other.status;
  }
});

Deno.test("zk_install reverts a release for which Java is too old, and does not record it as failed", async () => {
  await using node = new Node();
  node.program("old-java", "echo java.lang.UnsupportedClassVersionError >&2; exit 1\n");
  const { code, err } = await node.install("old-java");
  assert.equal(code, 1);
  assert.match(err, /old-java is too old/);
  assert.deepEqual([node.list("lib"), marks(node), node.calls()], [["zookeeper-3.8.0.jar"], "", []]);
});
