import assert from "node:assert/strict";
import { shellFor } from "../../../src/node/shell.ts";
import { Host } from "../../unit/node/host.ts";
import { onHost } from "./on_host.ts";

/** A fake `disk_id`, which prints the file `ids` of a data directory. */
const disk = `disk_id() {
	[ -e "$1/ids" ] || return 1
	grep -v broken "$1/ids" && return 0
	echo "$1 is broken" >&2
	return 2
}
`;
const run = (host: Host, command: string) => host.sh(`${shellFor(command, disk)}\n${command}\n`);
const setAside = (host: Host, whose: string) =>
  run(host, `quorate_set_aside ${host.path("data")} ${whose} disk_id etcd.service ${host.process}`);
const fence = (host: Host, more = "") =>
  run(host, `quorate_fence etcd.service metadata ${host.process} ${host.path("data")} ${more}`);
const drop = "units/etcd.service.d/quorate-fence.conf";

onHost.test("quorate_pids names a process that works on the data directory, and no other of that name", async (host) => {
  await host.start({ ETCD_DATA_DIR: `${host.path("data")}2` });
  const pids = `quorate_pids ${host.process} etcd.service ${host.path("data")}`;
  assert.deepEqual([(await run(host, pids)).out, (await run(host, pids)).code], ["", 0]);
  const own = await host.start({ ETCD_DATA_DIR: host.path("data") });
  assert.equal((await run(host, pids)).out, `${own}\n`);
});

onHost.test("quorate_pids does not name a tool of the same name whose shell has left the data directory", async (host) => {
  await host.start({ OLDPWD: host.path("data") });
  const { out, code } = await run(host, `quorate_pids ${host.process} etcd.service ${host.path("data")}`);
  assert.deepEqual([out, code], ["", 0]);
});

onHost.test("quorate_is_exiting holds for a zombie and for a process that is gone, but not for a live one", async (host) => {
  assert.equal((await run(host, `quorate_is_exiting ${await host.start()}`)).code, 1);
  assert.equal((await run(host, "true & wait; quorate_is_exiting $!")).code, 0);
  // `cat` never waits for the child that it inherits.
  const script = "sleep 0.1 & echo $!; exec cat";
  await using parent = new Deno.Command("sh", { args: ["-c", script], stdin: "piped", stdout: "piped" })
    .spawn();
  const reader = parent.stdout.getReader();
  const zombie = Number(new TextDecoder().decode((await reader.read()).value));
  const wait = `until grep -q ') Z' /proc/${zombie}/stat; do sleep 0.05; done`;
  const { code } = await run(host, `${wait}; quorate_is_exiting ${zombie}`);
  await Promise.all([parent.stdin.close(), reader.cancel()]);
  assert.equal(code, 0);
});

onHost.test("quorate_pids names a process that the unit runs", async (host) => {
  const pid = await host.start();
  const cgroup = Deno.readTextFileSync(`/proc/${pid}/cgroup`).split("\n")[0]?.split(":").slice(2).join(":") ??
    "";
  host.unit({ ActiveState: "active", ControlGroup: cgroup });
  assert.equal((await run(host, `quorate_pids ${host.process} etcd.service /nowhere`)).out, `${pid}\n`);
  host.unit({ ActiveState: "active", ControlGroup: "/system.slice/etcd.service" });
  assert.equal((await run(host, `quorate_pids ${host.process} etcd.service /nowhere`)).out, "");
});

onHost.test("a server of another name counts while it writes to the data, even after that was deleted", async (host) => {
  const pids = async () =>
    (await run(host, `quorate_data_files='*.wal'; quorate_pids ${host.process} - ${host.path("data")} none`))
      .out;
  const file = host.write("data/1.wal", "");
  using _log = await Deno.open(file, { write: true });
  assert.equal(await pids(), "", "a writer that accepts no connections");
  using _listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  assert.equal(await pids(), `${Deno.pid}\n`);
  Deno.removeSync(file);
  assert.equal(await pids(), `${Deno.pid}\n`);
});

// https://github.com/kubernetes-sigs/kubespray/issues/894
onHost.test("a script that has the name of the service counts only while the service itself does not run", async (host) => {
  const script = host.path(`bin/wrapper/${host.process}`);
  const env = { ETCD_DATA_DIR: host.path("data") };
  Deno.mkdirSync(host.path("bin/wrapper"), { recursive: true });
  Deno.writeTextFileSync(script, "#!/bin/sh\necho started\nread -r _\n", { mode: 0o755 });
  await using wrapper = new Deno.Command(script, { env, stdin: "piped", stdout: "piped" }).spawn();
  for await (const _ of wrapper.stdout) break;
  const found = async () => [
    (await run(host, `quorate_pids ${host.process} etcd.service ${host.path("data")}`)).out,
    (await run(host, `quorate_processes ${host.process} | cut -d ' ' -f 1`)).out,
  ];
  assert.deepEqual(await found(), [`${wrapper.pid}\n`, `${wrapper.pid}\n`]);
  const own = await host.start(env);
  assert.deepEqual(await found(), [`${own}\n`, `${own}\n`]);
  await wrapper.stdin.close();
});

onHost.test("quorate_set_aside renames the data beside itself and leaves an empty directory", async (host) => {
  host.write("data/ids", "c1 a1\n");
  Deno.chmodSync(host.path("data"), 0o710);
  for (let i = 0; i < 2; i++) assert.equal((await setAside(host, "a1")).code, 0);
  assert.deepEqual(host.list("data"), []);
  assert.equal((Deno.statSync(host.path("data")).mode ?? 0) & 0o777, 0o710);
  const [aside, ...more] = host.list(".").filter((f) => /^data\.quorate-\d{8}T\d{6}Z-c1-a1$/.test(f));
  assert.deepEqual(more, []);
  assert.equal(host.read(`${aside}/ids`), "c1 a1\n");
});

onHost.test("quorate_set_aside names data of a member whose id is a name so that it can be read back", async (host) => {
  host.write("data/ids", "c1 mon-1.a\n");
  assert.equal((await setAside(host, "mon-1.a")).code, 0);
  assert.match(host.list(".").join("\n"), /^data\.quorate-\d{8}T\d{6}Z-c1-mon1a$/m);
});

onHost.test("quorate_set_aside touches no data of another member, and none that it cannot read", async (host) => {
  const cases = [
    ["c1 b2\n", "a1", /holds the data of member b2, not of a1\n$/],
    ["c1 b2\n", "pristine", /holds the data of member b2, not of pristine\n$/],
    ["c1 b2\n", "''", /holds the data of member b2, not of \n$/],
    ["broken\n", "a1", /is broken\n$/],
  ] as const;
  for (const [ids, whose, why] of cases) {
    host.write("data/ids", ids);
    const { code, err } = await setAside(host, whose);
    assert.notEqual(code, 0);
    assert.match(err, why);
    assert.deepEqual(host.list("data"), ["ids"]);
  }
});

onHost.test("quorate_set_aside takes a package's default where the disk says that it is one", async (host) => {
  host.write("data/ids", "c1 a1 pristine\n");
  assert.equal((await setAside(host, "pristine")).code, 0);
  assert.deepEqual(host.list("data"), []);
});

onHost.test("quorate_set_aside fails at once if the unit is active or a process is left", async (host) => {
  host.write("data/ids", "c1 a1\n");
  host.unit({ ActiveState: "activating" });
  const active = await setAside(host, "a1");
  assert.match(active.err, /etcd\.service is not stopped\n$/);
  host.unit({ ActiveState: "failed" });
  const pid = await host.start({ ETCD_DATA_DIR: host.path("data") });
  const alive = await setAside(host, "a1");
  assert.match(alive.err, new RegExp(`^process ${pid} of etcd.service is left\n$`));
  assert.deepEqual([active.code === 0, alive.code === 0, host.list("data")], [false, false, ["ids"]]);
});

onHost.test("quorate_set_aside moves what a mount point holds into a folder inside it", async (host) => {
  host.write("data/ids", "c1 a1\n");
  host.write("data/lost+found/x", "");
  host.program("mountpoint", "exit 0\n");
  assert.equal((await setAside(host, "a1")).code, 0);
  const [aside, rest] = host.list("data");
  assert.match(aside ?? "", /^\.quorate-\d{8}T\d{6}Z-c1-a1$/);
  assert.equal(rest, "lost+found");
  assert.equal(host.read(`data/${aside}/ids`), "c1 a1\n");
});

onHost.test("quorate_set_aside finishes what a crash between its two renames left", async (host) => {
  Deno.renameSync(host.path("data"), host.path("data.quorate-new"));
  assert.equal((await setAside(host, "a1")).code, 0);
  assert.deepEqual(host.list("data"), []);
});

const aside = (host: Host, time: string, name = "c1-a1", sub = "data.quorate-") => {
  const path = `${sub}2026${time}Z-${name}`;
  host.write(`${path}/member/wal/0.wal`, "");
  return host.path(path);
};
const prune = (host: Host, ...paths: string[]) =>
  run(host, `quorate_prune ${host.path("data")} ${host.process} ${paths.join(" ")}`);

onHost.test("quorate_prune deletes a cluster's older data but never the newest, and is idempotent", async (host) => {
  const [first, second, inside, other] = [
    aside(host, "0101T000000"),
    aside(host, "0201T235959", "c1-b2"),
    aside(host, "0301T000000", "c1-a1", "data/.quorate-"),
    aside(host, "0301T000000", "c2-a1"),
  ];
  for (let i = 0; i < 2; i++) assert.deepEqual((await prune(host, first)).err, "");
  assert.equal((await prune(host, first, second)).code, 0);
  for (const newest of [inside, other]) {
    const { code, err } = await prune(host, newest);
    assert.notEqual(code, 0);
    assert.match(err, /is the newest data of cluster c[12] here\n$/);
  }
  assert.deepEqual(
    [first, second, inside, other].map((p) => Deno.lstatSync(p.slice(0, p.lastIndexOf("/"))).isDirectory),
    [true, true, true, true],
  );
  const left = [...host.list("."), ...host.list("data")].filter((f) => f.includes("quorate-2"));
  assert.deepEqual(left, ["data.quorate-20260301T000000Z-c2-a1", ".quorate-20260301T000000Z-c1-a1"]);
});

onHost.test("quorate_prune deletes nothing that was not set aside of the directory, and nothing in use", async (host) => {
  const old = aside(host, "0101T000000");
  const newer = aside(host, "0201T000000");
  host.write("data/member/x", "");
  const others = [host.path("data"), host.path("etc"), `${old}/member`, `${old}/../etc`, `${newer}/..`];
  for (const wrong of others) {
    assert.match((await prune(host, wrong)).err, /was not set aside of/, wrong);
  }
  const pid = await host.start({ ETCD_DATA_DIR: old });
  assert.equal((await prune(host, old)).err, `process ${pid} uses ${old}\n`);
  assert.deepEqual([host.list("data"), host.list("etc")], [["member"], []]);
  assert.ok(Deno.statSync(old).isDirectory);
});

onHost.test("quorate_fence blocks and stops the unit, marks the node, and is idempotent", async (host) => {
  host.unit({ ActiveState: "active" });
  for (let i = 0; i < 2; i++) {
    const { code, err } = await fence(host, "pristine=a1");
    assert.equal(code, 0, err);
    assert.match(host.read(drop), /^\[Unit\]\nAssertPathExists=!\/\n/m);
    assert.equal(host.read("state/metadata/fenced"), "quorate=1\nunit=etcd.service\npristine=a1\n");
  }
  assert.deepEqual(host.calls().slice(0, 4), [
    "disable -q --no-reload -- etcd.service",
    "daemon-reload",
    "stop -- etcd.service",
    "reset-failed -- etcd.service",
  ]);
});

onHost.test("quorate_fence remembers data as pristine only once nobody can write to it", async (host) => {
  host.unit({ ActiveState: "active" });
  host.write("stopping", `cp ${host.path("state/metadata/fenced")} ${host.path("then")}\n`);
  const fenced = "quorate=1\nunit=etcd.service\ndecider=n1\n";
  // Once the fence is complete, a repeated fence keeps `pristine` in the mark, even if it is interrupted.
  for (const before of [fenced, `${fenced}pristine=a1\n`]) {
    assert.equal((await fence(host, "decider=n1 pristine=a1")).code, 0);
    assert.equal(host.read("then"), before);
    assert.equal(
      host.read("state/metadata/fenced"),
      `${fenced}pristine=a1
`,
    );
  }
  // A process that runs despite the fence may have accepted writes, so `pristine` is dropped.
  host.unit({ ActiveState: "active" });
  assert.equal((await fence(host, "decider=n1 pristine=a1")).code, 0);
  assert.equal(host.read("then"), fenced);
});

onHost.test("quorate_fence bars a unit by its own name, and never deletes an alias, as systemd would", async (host) => {
  host.unit({ Id: "own.service", ActiveState: "active" });
  Deno.symlinkSync("/lib/systemd/system/own.service", host.path("units/etcd.service"));
  host.write("units/multi-user.target.wants/own.service", "");
  host.write("units/app.service.requires/etcd.service", "");
  assert.equal((await fence(host)).code, 0);
  assert.ok(!host.calls().some((call) => call.startsWith("disable")));
  for (const links of ["units/multi-user.target.wants", "units/app.service.requires"]) {
    assert.deepEqual(host.list(links), []);
    Deno.removeSync(host.path(links));
  }
  assert.equal(Deno.readLinkSync(host.path("units/etcd.service")), "/lib/systemd/system/own.service");
  assert.deepEqual(host.list("units"), ["etcd.service", "own.service.d"]);
  assert.equal(host.read("state/metadata/fenced"), "quorate=1\nunit=own.service\n");
  host.write("units/etcd.service.d/quorate-fence.conf", "as version 0.1.0 wrote it");
  assert.equal((await run(host, "quorate_unfence etcd.service metadata")).code, 0);
  assert.deepEqual(host.list("units"), ["etcd.service"]);
});

onHost.test("quorate_disable disables a unit by its alias, too", async (host) => {
  host.unit({ Id: "own.service" });
  Deno.symlinkSync("/lib/systemd/system/own.service", host.path("units/etcd.service"));
  host.onSystemctl({ "is-enabled": "exec echo alias" });
  host.write("units/multi-user.target.wants/own.service", "");
  assert.equal((await run(host, "quorate_disable etcd.service")).code, 0);
  assert.deepEqual(host.list("units/multi-user.target.wants"), []);
});

onHost.test("quorate_latch removes a fence that has not stopped the unit, but not an effective one", async (host) => {
  host.write("data/ids", "c1 a1\n");
  await fence(host);
  const latch = () => run(host, `quorate_latch metadata ${host.path("data")} a1 disk_id memberId=a1`);
  assert.equal((await latch()).code, 0);
  assert.deepEqual(host.list("units"), ["etcd.service.d"]);
  assert.deepEqual(host.list("state/metadata"), ["fenced", "latch"]);
  host.unit({ ActiveState: "active" });
  assert.equal((await latch()).code, 0);
  assert.deepEqual([host.list("units"), host.list("state/metadata")], [[], ["latch"]]);
  assert.ok(
    host.calls().includes("enable -q --no-reload -- etcd.service"),
    "or it would not start at boot",
  );
});

onHost.test("quorate_fence reloads systemd only if systemd has not loaded the fence", async (host) => {
  host.unit({ ActiveState: "active", DropInPaths: host.path(drop) });
  assert.equal((await fence(host)).code, 0);
  assert.ok(!host.calls().includes("daemon-reload"));
});

onHost.test("quorate_unfence removes the fence, starts nothing, and is idempotent", async (host) => {
  await fence(host);
  for (let i = 0; i < 2; i++) {
    assert.equal((await run(host, "quorate_unfence etcd.service metadata")).code, 0);
    assert.deepEqual([host.list("units"), host.list("state/metadata")], [[], []]);
  }
  assert.ok(!host.calls().some((c) => /start|enable/.test(c.replace("disable", ""))));
});

onHost.test("quorate_fence fails while a process is left that it may not kill", async (host) => {
  host.program("sleep", "exit 0\n");
  const pid = await host.start({ ETCD_DATA_DIR: host.path("data") });
  const { code, err } = await fence(host);
  assert.notEqual(code, 0);
  assert.equal(err, `process ${pid} of etcd.service is left\n`);
  // The mark is written first, so that an unfinished fence is not mistaken for a stop by an operator.
  assert.ok(host.list("state/metadata").includes("fenced"));
});

onHost.test("quorate_fence sends SIGKILL when a stop fails", async (host) => {
  host.unit({ ActiveState: "active" });
  host.write("stopping", "exit 1\n");
  host.program("sleep", `sed -i s/=active/=failed/ ${host.path("unit")}\n`);
  assert.equal((await fence(host)).code, 0);
  assert.ok(host.calls().includes("kill -s KILL -- etcd.service"));
});

Deno.test("quorate_stage removes the remains of a fence, wherever the fence was interrupted", async () => {
  for (const left of ["the file", "the mark", "what systemd remembers", "nothing"]) {
    await using host = new Host();
    if (left === "the file") host.write(drop, "");
    if (left === "the mark") host.write("state/metadata/fenced", "");
    const remembers = left === "what systemd remembers" ? { DropInPaths: host.path(drop) } : {};
    host.unit({ LoadState: "loaded", User: "", ...remembers });
    assert.equal((await run(host, `quorate_stage metadata etcd.service ${host.path("data")}`)).code, 0, left);
    assert.ok(!host.list("units").includes("etcd.service.d"), left);
    assert.ok(left !== "the mark" || !host.list("state/metadata").includes("fenced"));
    assert.equal(host.calls().includes("daemon-reload"), left === "what systemd remembers", left);
  }
});
