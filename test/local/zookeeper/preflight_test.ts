/** Tests the join preflight (S12): whether ZooKeeper would start on the node that replaces a dead member. */
import assert from "node:assert/strict";
import { zookeeperShell } from "../../../plugins/zookeeper/shell.ts";
import { preflightRefusal } from "../../../src/engine/steps/failed_preflight.ts";
import { nodeShell } from "../../../src/node/shell.ts";
import { node, preflightOn, run, sh, step } from "../../../mod.ts";
import { Host, n1 } from "../../unit/node/host.ts";

/** A fake systemctl, which describes the unit and starts a service that exits at once. */
const SYSTEMCTL = {
  "--version": 'exec echo "systemd $(cat $root/version) (deb)"',
  cat: "printf '[Service]\\nExecStart=/bin/java\\n'",
  show: "case $* in *MainPID*) exec echo 0 ;; esac",
  "is-active": "exec echo inactive",
  start: `
    cp $root/state/.trial/kv.service/zoo.cfg $root/tried
    { cat $root/run/quorate-trial-kv.service; stat -c log=%a $root/state/.trial/kv.service/log; } >$root/began
    cat $root/says >>$root/state/.trial/kv.service/log
    sh $root/state/.trial/kv.service/over`,
};

interface Node {
  readonly systemd?: number;
  /** The output of the service before it exits. */
  readonly says?: string;
  readonly config?: string;
  readonly peer?: string;
  /** The settings that Quorate has added to zoo.cfg. */
  readonly added?: string;
  /** The unit's properties in `systemctl show`. */
  readonly shown?: Readonly<Record<string, string>>;
}

async function tries(of: Node) {
  await using host = new Host();
  using member = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  host.onSystemctl(SYSTEMCTL);
  host.write("version", `${of.systemd ?? 252}`);
  host.write("says", (of.says ?? "").replaceAll("ROOT", host.root));
  if (of.shown !== undefined) host.unit(of.shown);
  host.write("state/kept", "");
  Deno.mkdirSync(host.path("run"));
  if (of.config !== undefined) host.write("etc/kv/zoo.cfg", of.config);
  const before = [host.list("state"), host.list("etc"), host.list("data")];
  const { code, out, err, bytes: stdout } = await host.sh(
    `${nodeShell}\n${zookeeperShell}\nzk_added=${of.added ?? ""}\nzk_try n1 kv kv.service ${
      host.path("data")
    } ${host.path("etc/kv/zoo.cfg")} 2888 'server.1=10.9.0.11:2888:3888:participant;0.0.0.0:2181' ${
      of.peer ?? `127.0.0.1:${member.addr.port}`
    } 'tickTime=2000 initLimit=10' clientPort=2181\n`,
  );
  const after = [host.list("state"), host.list("etc"), host.list("data")];
  assert.deepEqual([...after, host.list("run")], [...before, []], "nothing is left of it");
  assert.ok(!host.list(".").some((name) => name.startsWith("data.")), "nor of its disk");
  if (of.config !== undefined) assert.equal(host.read("etc/kv/zoo.cfg"), of.config);
  const asked = step("try", run(sh`zk_try`), { on: node(n1), effect: preflightOn(n1), idempotent: true });
  const no = preflightRefusal(asked, { kind: "exited", code, stdout, stderr: new TextEncoder().encode(err) });
  assert.equal(code === 0, no === undefined, err);
  const read = (name: string) => host.list(".").includes(name) ? host.read(name) : undefined;
  return {
    no: no?.evidence.replaceAll(host.root, ""),
    fix: no?.unblock,
    out: out.replaceAll(host.root, ""),
    tried: read("tried"),
    began: read("began"),
  };
}

const TRACE = "\tat org.apache.zookeeper.server.quorum.QuorumPeerMain.main(QuorumPeerMain.java:91)\n";

Deno.test("S12: a failed test start is refused with the error of ZooKeeper or Java", async () => {
  for (
    const [says, told] of [
      [
        "[main] INFO a.B - Reading\n[main] ERROR a.B - Invalid config, exiting abnormally\n" +
        "org.apache.zookeeper.server.quorum.QuorumPeerConfig$ConfigException: Error processing /etc/zoo.cfg\n" +
        `${TRACE}Caused by: java.lang.NumberFormatException: For input string: "x"\n${TRACE}\t... 2 more\n` +
        "Invalid config, exiting abnormally\n[main] ERROR org.apache.zookeeper.util.ServiceUtils - Exiting JVM with code 2\n",
        'Error processing /etc/zoo.cfg: For input string: "x"',
      ],
      [
        "NOTE: Picked up JDK_JAVA_OPTIONS: -XX:Nope -Dhash=secret\nUnrecognized VM option 'Nope'\n" +
        "Error: Could not create the Java Virtual Machine.\nError: A fatal exception has occurred. Program will exit.\n",
        "Unrecognized VM option 'Nope'",
      ],
      [
        "[main] ERROR a.B - Unable to access datadir, exiting abnormally\n" +
        "a.FileTxnSnapLog$DatadirException: Unable to create data directory ROOT/data/version-2\n" +
        "Unable to access datadir, exiting abnormally\n",
        "Unable to create data directory /data/version-2",
      ],
      ["Invalid config, exiting abnormally\n", "Invalid config, exiting abnormally"],
    ] as const
  ) {
    const { no } = await tries({ says });
    assert.equal(no, `ZooKeeper does not start on n1 when kv.service starts it: ${told}`);
  }
});

Deno.test("S12: a test start of ZooKeeper that could not run is no reason to refuse", async () => {
  for (
    const [of, told] of [
      [{ systemd: 230 }, /is not known: that takes systemd 240/],
      [{ says: "curl: (7) Network is unreachable\n" }, /is not known: curl/],
      [
        { says: "java.net.UnknownHostException: kdc\nUnexpected exception, exiting abnormally\n" },
        /is not known/,
      ],
      [
        { says: "Unable to create data directory /log\nexiting abnormally\n" },
        /is not known: exiting abnormally/,
      ],
      [{ says: "Unable to access datadir, exiting abnormally\n" }, /is not known/],
      [{ says: "quorate-ended timeout 9\nexiting abnormally\n" }, /is not known/],
      [{}, /is not known/],
    ] as const
  ) {
    const { no, out } = await tries(of);
    assert.equal(no, undefined);
    assert.match(out, told);
  }
});

Deno.test("S12: a server that reaches no member does not join", async () => {
  const { no, tried } = await tries({ peer: "127.0.0.1:1" });
  assert.deepEqual([no, tried], ["n1 reaches no member at its election port: 127.0.0.1:1", undefined]);
});

Deno.test("S12: a working directory that systemd makes for the unit need not be there", async () => {
  const { no } = await tries({ shown: { RuntimeDirectory: "a none", WorkingDirectory: "/run/none" } });
  assert.equal(no, undefined);
  const other = await tries({ shown: { RuntimeDirectory: "none", WorkingDirectory: "/opt/none" } });
  assert.equal(other.no, "n1 has no directory /opt/none, in which kv.service runs ZooKeeper");
});

Deno.test("a test start uses the node's zoo.cfg, with only this server in its list and no optional features", async () => {
  const { tried } = await tries({
    config: "tickTime=500\nadmin.enableServer=true\nserver.1=a:1:2\nserver.2=b:1:2\nclientPort=1\n",
  });
  assert.equal(
    tried,
    "tickTime=500\nadmin.enableServer=false\nserver.1=10.9.0.11:2888:3888\nclientPort=2181\ninitLimit=10\nstandaloneEnabled=false\n",
  );
});

Deno.test("a test start exits on its own timeout, and only root can read its output", async () => {
  const { began } = await tries({});
  assert.match(began ?? "", /^RuntimeMaxSec=60$/m);
  assert.match(began ?? "", /^log=600$/m);
});

Deno.test("zk_try names the settings that Quorate has added, if ZooKeeper exits", async () => {
  const says = "Invalid config, exiting abnormally\n";
  assert.match((await tries({ says })).fix ?? "", /^correct that on n1/);
  assert.match((await tries({ says, added: "tickTime" })).fix ?? "", /^Quorate has added tickTime /);
});
