import assert from "node:assert/strict";
import { askScript, checkScript } from "../../../src/node/check.ts";
import { readAsks, readCheck } from "../../../src/node/parse.ts";
import { shellFor } from "../../../src/node/shell.ts";
import { terse } from "../../../src/playbook/dsl/render.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Asks, Service } from "../../../src/playbook/contract/plugin.ts";
import { Host, n1, service, sight } from "../../unit/node/host.ts";
import { onHost } from "./on_host.ts";
import { rootTest } from "../../needs.ts";

interface CheckResult {
  readonly facts: NodeFacts;
  /** The answers that were passed to the plugin for parsing. */
  readonly asks: Asks;
}

/** Runs the check of one service, and reads it. */
async function look(host: Host, more: Partial<Service> = {}): Promise<CheckResult> {
  let asks: Asks = {};
  const s = service(host, { read: (given) => (asks = given, sight({})), ...more });
  const sentMs = Date.now();
  const { bytes, code, err } = await host.sh(checkScript([s], n1));
  assert.equal(code, 0, err);
  return { facts: readCheck(bytes, s, n1, { sentMs, receivedMs: Date.now() }), asks };
}

onHost.test("the check of an empty node leaves no fact unknown", async (host) => {
  host.unit({ LoadState: "not-found", ActiveState: "inactive", UnitFileState: "", MainPID: "0" });
  const beganMs = Date.now();
  const { facts } = await look(host);
  assert.deepEqual(
    [facts.reached, facts.process, facts.data.state, facts.latch, facts.intent, facts.started, facts.fenced],
    [true, "no", "empty", "none", "none", "none", "no"],
  );
  assert.equal(facts.data.place?.dataPath, Deno.realPathSync(host.path("data")));
  const { load, active, mainPid } = facts.unit;
  assert.deepEqual([load, active, mainPid], ["not-found", "inactive", undefined]);
  assert.deepEqual(facts.missing, []);
  assert.ok((facts.disk?.totalBytes ?? 0) > 0 && facts.disk?.readOnly === false);
  assert.ok(Math.abs(facts.clockOffsetMs ?? Infinity) <= Date.now() - beganMs, "both use one clock");
});

onHost.test("ask_beside runs beside later questions, and the check waits for its answer", async (host) => {
  const check = () =>
    `ask_beside slow 5 sh -c 'until [ -e later.code ]; do sleep 0.05; done; sleep 0.5; echo done; exit 3'
    ask later 0 true`;
  const { asks } = await look(host, { check });
  assert.deepEqual([asks["slow"]?.code, asks["slow"]?.out], [3, "done\n"]);
});

rootTest(
  "an ext4 that has stopped writing after an error is read-only, although its mount is not",
  async () => {
    await using host = new Host();
    host.write("ext4/sda1/errors_count", "0\n");
    host.write("ext4/sdb1/errors_count", "1\n");
    for (const [options, readOnly] of [["", false], [",emergency_ro", true]] as const) {
      await host.mount("/", "/dev/sdb1", "/", "ext4", `rw,errors=remount-ro${options}`);
      assert.equal((await look(host)).facts.disk?.readOnly, readOnly);
    }
  },
);

onHost.test("a plugin learns from cat's error that a mark is not there", async (host) => {
  const { asks } = await look(host);
  for (const mark of ["latch", "intent", "started", "fenced"]) {
    assert.equal(asks[mark]?.code, 1, mark);
    assert.match(asks[mark]?.err ?? "", new RegExp(`^cat: /\\S*/${mark}: No such file or directory\n$`));
  }
});

onHost.test("the check lists the directories that were set aside, the oldest first, and no other names", async (host) => {
  const names = [
    "data.quorate-20260301T120000Z-c1-a1",
    "data/.quorate-20260201T120000Z-c1-b2",
    "data.quorate-new",
    "data.quorate-20260101T120000Z-a1",
    "data.quorate-backup-of-mine",
    "database.quorate-20260101T120000Z-c1-a1",
  ];
  for (const name of names) host.write(`${name}/x`, "");
  host.write(`${names[0]}/older`, "");
  for (
    const [file, seconds] of [[`${names[0]}/older`, 100], [`${names[0]}/x`, 300], [
      `${names[1]}/x`,
      200,
    ]] as const
  ) {
    Deno.utimeSync(host.path(file), seconds, seconds);
  }
  host.write("data.quorate-20260401T120000Z-c1-f1", "a file");
  const { facts } = await look(host);
  const root = Deno.realPathSync(host.root);
  assert.deepEqual(facts.aside, [
    {
      path: `${root}/${names[1]}`,
      at: "20260201T120000Z",
      clusterId: "c1",
      memberId: "b2",
      writtenMs: 200_000,
    },
    {
      path: `${root}/${names[0]}`,
      at: "20260301T120000Z",
      clusterId: "c1",
      memberId: "a1",
      writtenMs: 300_000,
    },
  ]);
  const named = await look(host, { namesMembers: true });
  assert.deepEqual(named.facts.aside.map((a) => a.named), [true, true]);
});

onHost.test("the unit, its process and the marks are read", async (host) => {
  host.unit({
    LoadState: "loaded",
    ActiveState: "active",
    UnitFileState: "enabled",
    NRestarts: "3",
    Result: "success",
    MainPID: "42",
  });
  host.write("state/metadata/intent", "quorate=1\ntoken=t\nmembers=n1\n");
  host.write("state/metadata/started", "quorate=1\ntorn");
  const { facts } = await look(host);
  assert.deepEqual(facts.unit, {
    load: "loaded",
    active: "active",
    enabled: "enabled",
    restarts: 3,
    result: "success",
    mainPid: 42,
  });
  assert.equal(facts.process, "yes");
  assert.deepEqual(facts.intent, { token: "t", members: ["n1"] });
  assert.equal(facts.started, "unknown");
});

onHost.test("a process that was started by hand is found, and handed to the plugin's part as $pid", async (host) => {
  const pid = await host.start({ ETCD_DATA_DIR: host.path("data") });
  const { facts, asks } = await look(host, {
    check: () => `ask said 30 echo "$pid" "$service" "$unit" "$dir"`,
  });
  assert.equal(facts.process, "yes");
  assert.equal(asks.said?.out, `${pid} metadata etcd.service ${host.path("data")}\n`);
});

onHost.test("answers do not count if the unit's process had exited before they were given", async (host) => {
  const pid = Number((await host.sh("echo $$")).out);
  host.unit({ LoadState: "loaded", ActiveState: "active", NRestarts: "1", MainPID: `${pid}` });
  assert.equal((await look(host)).asks.exited?.out, "yes");
});

onHost.test("a restarted process must outlast its answers, also if the plugin has read its errors", async (host) => {
  await using crashing = new Deno.Command("/bin/sleep", { args: ["600"] }).spawn();
  const { pid } = crashing;
  host.unit({ LoadState: "loaded", ActiveState: "active", NRestarts: "1", MainPID: `${pid}` });
  // The process crashes while the check waits.
  host.program("sleep", `kill -9 ${pid}; while [ -e /proc/${pid} ]; do /bin/sleep 0.1; done\n`);
  assert.equal((await look(host, { check: () => "look_errors" })).asks.exited?.out, "yes");
});

onHost.test("the check returns each answer byte for byte", async (host) => {
  const file = host.write("hostile", `"},]\\u0000 '$(id)' \x01\x1b \r\n\n{"quorate":1,\n end`);
  const { asks } = await look(host, {
    check: () => `ask a 30 cat ${file}\nask b 30 sh -c 'cat ${file} >&2; exit 7'`,
  });
  assert.deepEqual(asks.a, { code: 0, out: host.read("hostile"), err: "" });
  assert.deepEqual(asks.b, { code: 7, out: "", err: host.read("hostile") });
});

onHost.test("invalid UTF-8 and NUL bytes do not break the check", async (host) => {
  const file = host.write("hostile", Uint8Array.from({ length: 512 }, (_, i) => i));
  const { facts, asks } = await look(host, { check: () => `ask a 30 cat ${file}` });
  assert.equal(asks.a?.out, new TextDecoder().decode(Deno.readFileSync(file)));
  assert.equal(facts.reached, true);
});

onHost.test("a hanging question is killed at its deadline, and the rest of the check is returned", async (host) => {
  const { facts, asks } = await look(host, {
    check: () => `ask a 1 sh -c 'trap "" TERM; echo begun; while :; do sleep 9; done'\nask b 30 echo ok`,
  });
  assert.deepEqual([asks.a?.code, asks.a?.out], ["timedOut", "begun\n"]);
  assert.equal(asks.b?.out, "ok\n");
  assert.equal(facts.data.state, "empty");
});

onHost.test("a systemctl that hangs leaves unit and process unknown", async (host) => {
  host.onSystemctl({ show: "exec sleep 60" });
  host.program("timeout", `shift 3\n[ "$1" != systemctl ] || exit 124\nexec "$@"\n`);
  const { facts } = await look(host);
  assert.deepEqual([facts.unit.load, facts.unit.active, facts.process], ["unknown", "unknown", "unknown"]);
});

onHost.test("a hanging disk leaves the data unknown, and does not block the check", async (host) => {
  host.program(
    "stat",
    `[ "$1" != -f ] || { echo $$ >>${host.path("asked")}; exec sleep 60; }\nexec /usr/bin/stat "$@"\n`,
  );
  const { facts } = await look(host);
  assert.deepEqual([facts.reached, facts.process, facts.data.state], [true, "no", "unknown"]);
  assert.match(facts.data.why ?? "", /did not answer within 3 s/);
  const alive = host.read("asked").trim().split("\n").filter((pid) => {
    try {
      return Deno.readTextFileSync(`/proc/${pid}/comm`) === "sleep\n";
    } catch {
      return false;
    }
  });
  assert.deepEqual(alive, []);
});

onHost.test("the check reports the disk even if a busy host has delayed that query", async (host) => {
  host.onSystemctl({ show: "rm -f .free" });
  const { facts } = await look(host);
  assert.equal(facts.data.place?.dataPath, Deno.realPathSync(host.path("data")));
  assert.ok((facts.disk?.totalBytes ?? 0) > 0);
});

onHost.test("an endless answer is cut off and discarded", async (host) => {
  const { facts, asks } = await look(host, { check: () => "ask a 5 cat /dev/zero" });
  assert.notEqual(asks.a?.code, 0);
  assert.ok((asks.a?.out.length ?? 0) <= 256 * 1024);
  assert.equal(facts.reached, true);
});

onHost.test("tools and programs that are missing are named", async (host) => {
  const { facts } = await look(host, { programs: ["etcdctl-of-nobody", "sh"] });
  assert.deepEqual(facts.missing, ["etcdctl-of-nobody"]);
});

onHost.test("each service is reported to lack only its own programs", async (host) => {
  const own = (name: string) => service(host, { name, programs: [`${name}ctl-of-nobody`] });
  const both = [own("etcd"), own("zookeeper")];
  const { bytes } = await host.sh(checkScript(both, n1));
  const missing = both.map((s) => readCheck(bytes, s, n1, { sentMs: 0, receivedMs: 0 }).missing);
  assert.deepEqual(missing, [["etcdctl-of-nobody"], ["zookeeperctl-of-nobody"]]);
});

onHost.test("the services of a node are checked in parallel, without mixing their functions or answers", async (host) => {
  const own = (name: string): Service =>
    service(host, {
      name,
      shell: `speak() {\n\tsleep 1\n\techo "$service" ${name.length}\n}\n`,
      check: () => "ask said 0 speak",
      read: (asks) => sight({ installed: asks.said?.out.trim() }),
    });
  const both = [own("a"), own("b'\"\\")];
  const { bytes } = await host.sh(checkScript(both, n1));
  const clock = { sentMs: 0, receivedMs: 0 };
  assert.deepEqual(both.map((s) => readCheck(bytes, s, n1, clock).installed), ["a 1", "b'\"\\ 4"]);
});

onHost.test("a check leaves nothing behind", async (host) => {
  const here = () => [...Deno.readDirSync(host.path("run"))].map((e) => e.name);
  Deno.mkdirSync(host.path("run"));
  const script = checkScript([service(host)], n1).replaceAll("/run/quorate.", `${host.path("run")}/quorate.`);
  assert.equal((await host.sh(script)).code, 0);
  assert.deepEqual(here(), []);
  assert.equal((await host.sh(script.replace("look\n", () => "look\nkill -TERM $$\n"))).code, 143);
  assert.deepEqual(here(), []);
});

onHost.test("questions about peers come back as answers", async (host) => {
  const s = service(host);
  const { bytes } = await host.sh(askScript(s, "ask peer.1 1 echo one &\nask peer.2 1 false &\nwait\n"));
  const asks = readAsks(bytes, s);
  assert.deepEqual([asks?.["peer.1"]?.out, asks?.["peer.2"]?.code], ["one\n", 1]);
});

onHost.test("a node counts as fenced only with its mark, its drop-in and no process", async (host) => {
  host.write("state/metadata/fenced", "quorate=1\nunit=etcd.service\n");
  assert.equal((await look(host)).facts.fenced, "no");
  host.write("units/etcd.service.d/quorate-fence.conf", "");
  assert.equal((await look(host)).facts.fenced, "yes");
  for (const [paths, fenced] of [["/x.conf", "no"], ["/x.conf /y/quorate-fence.conf", "yes"]]) {
    host.unit({ LoadState: "loaded", ActiveState: "inactive", MainPID: "0", DropInPaths: paths ?? "" });
    assert.equal((await look(host)).facts.fenced, fenced, "what systemd has not read is no fence");
  }
  host.write("state/metadata/fenced", "quorate=1\nunit=other.service\n");
  assert.equal((await look(host)).facts.fenced, "no");
  host.write("units/other.service.d/quorate-fence.conf", "");
  host.unit({ Id: "other.service", LoadState: "loaded", ActiveState: "inactive", MainPID: "0" });
  assert.equal((await look(host)).facts.fenced, "yes", "the config has an alias of it");
  host.write("state/metadata/fenced", "quorate=1\nunit=etcd.service\n");
  assert.equal((await look(host)).facts.fenced, "yes", "version 0.1.0 wrote the alias");
  host.write("state/metadata/fenced", "");
  assert.equal((await look(host)).facts.fenced, "unknown");
});

/**
 * Returns a host with a latch and an empty data directory on XFS. The id of an XFS file system is its device
 * number.
 */
async function latched(): Promise<Host> {
  const host = new Host();
  host.program(
    "stat",
    `[ "$1 $3" = "-f %i" ] && exec cat ${host.path("number")}\n` +
      `[ "$1" != -f ] || { echo "$(cat ${host.path("number")}) 4096 1000000 900000 900000"; exit; }\n` +
      `exec /usr/bin/stat "$@"\n`,
  );
  host.write("number", "81100000000\n");
  for (const uuid of ["u-0", "u-1"]) host.write(`by-uuid/${uuid}`, "");
  await host.mount(host.root, host.path("by-uuid/u-1"));
  const mark = `quorate_mark_place metadata latch ${host.path("data")} clusterId=c1 memberId=a1 voters=n1`;
  assert.equal((await host.sh(`${shellFor(mark, "")}${mark}\n`)).code, 0);
  return host;
}

Deno.test("an empty directory is distinguished from an unmounted disk, even after devices were renumbered", async () => {
  await using host = await latched();
  assert.equal((await look(host)).facts.data.state, "empty");
  host.write("number", "82100000000\n");
  const { state, isOnNewDisk } = (await look(host)).facts.data;
  assert.deepEqual([state, isOnNewDisk], ["empty", undefined]);
  host.write("number", "81100000000\n");
  await host.mount("/", host.path("by-uuid/u-0"));
  const { data } = (await look(host)).facts;
  assert.equal(data.state, "unknown");
  assert.match(data.why ?? "", /is empty, and what was mounted at \S+ is no longer mounted$/);
});

Deno.test("a newly formatted disk replaces the latched disk only if that disk is gone", async () => {
  await using host = await latched();
  const latch = host.path("state/metadata/latch");
  host.write("by-uuid/u-2", "");
  await host.mount(host.root, host.path("by-uuid/u-2"));
  await Deno.utime(latch, 1_000, 1_000);
  const there = (await look(host)).facts.data;
  assert.match(there.why ?? "", /the disk that held the data is attached, but not mounted: its UUID is u-1$/);
  Deno.removeSync(host.path("by-uuid/u-1"));
  const { state, isOnNewDisk } = (await look(host)).facts.data;
  assert.deepEqual([state, isOnNewDisk], ["empty", true]);
  await Deno.utime(latch, 1e10, 1e10);
  assert.equal((await look(host)).facts.data.state, "unknown");
});

Deno.test("without udev, the check reads the ids from the disks themselves", async () => {
  await using host = await latched();
  Deno.removeSync(host.path("by-uuid"), { recursive: true });
  host.program("blkid", 'case $1 in -p) echo u-2 ;; *) printf "u-0\\nu-2\\n" ;; esac\n');
  await Deno.utime(host.path("state/metadata/latch"), 1_000, 1_000);
  assert.equal((await look(host)).facts.data.state, "empty");
  host.program("blkid", 'case $1 in -p) echo u-2 ;; *) printf "u-1\\nu-2\\n" ;; esac\n');
  assert.equal((await look(host)).facts.data.state, "unknown");
});

onHost.test("a plugin's function that assigns `dir` does not change the directory of later questions", async (host) => {
  const { asks } = await look(host, {
    shell: "my_ids() {\n\tdir=$1/raft\n\treturn 1\n}\n",
    check: () => 'ask disk 0 my_ids "$dir"\ntell later "$dir"',
  });
  assert.deepEqual([asks.disk?.code, asks.later?.out], [1, host.path("data")]);
});

onHost.test("the check reads the mounts only if a mark records data that is missing", async (host) => {
  const ids = (said: string) => ({ check: () => `ask disk 0 echo ${said}` });
  const asked = async (said: string) => (await look(host, ids(said))).asks["disk-place"] !== undefined;
  assert.equal(await asked(""), false);
  host.write("state/metadata/latch", "quorate=1\n");
  assert.deepEqual([await asked("c1 a1"), await asked("c1 a1 blank"), await asked("")], [
    false,
    true,
    true,
  ]);
});

Deno.test("a check is sent without comments and indents, and is the same program", async () => {
  const program = async (shell: string): Promise<string> => {
    const { stdout } = await new Deno.Command("bash", { args: ["-c", `${shell}\ndeclare -f`] }).output();
    return new TextDecoder().decode(stdout);
  };
  const file = (path: string) => Deno.readTextFileSync(new URL(`../../../${path}`, import.meta.url));
  const check = file("src/node/check.sh");
  for (const shell of [`${shellFor(check, "")}${check}`, file("plugins/etcd/check/check.sh")]) {
    const sent = terse(shell);
    assert.doesNotMatch(sent, /^(\s*#|\t)/m);
    const told = await program(shell);
    assert.match(told, /^\w+_look \(\)|^look \(\)/m);
    assert.equal(await program(sent), told);
  }
});
