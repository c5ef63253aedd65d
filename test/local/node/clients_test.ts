import assert from "node:assert/strict";
import { clientConfig } from "../../../plugins/ceph-mon/settings/mon_host.ts";
import { askScript } from "../../../src/node/check.ts";
import { askClientUnits, readClientUnits } from "../../../src/node/client_units.ts";
import { askConnections, readConnections } from "../../../src/node/connections.ts";
import { askNewClient, newClientOn, readNewClient } from "../../../src/node/new_client.ts";
import { readAsks } from "../../../src/node/parse.ts";
import { Host, n1, service } from "../../unit/node/host.ts";

/** The connections of a host whose /proc has a member (10), an OSD (20), Quorate's query (31), and a container (40). */
async function connectionsOf(ports: readonly number[], sockets: readonly string[], memberPid = "10") {
  await using host = new Host();
  const processes = [
    [10, 1, "mon", "mon.service", [1, 2]],
    [20, 1, "osd", "system-ceph\\x2dosd.slice/osd@0.service", [3_000_000_003]],
    [30, 1, "sshd-session", "ssh.service", []],
    [31, 30, "query", "ssh.service", [4]],
    [40, 1, "my app", "docker-1.scope", [5]],
  ] as const;
  for (const [pid, parent, name, group, inodes] of processes) {
    host.write(`proc/${pid}/comm`, `${name}\n`);
    host.write(`proc/${pid}/status`, `PPid:\t${parent}\n`);
    host.write(
      `proc/${pid}/cgroup`,
      pid === 20 ? `2:cpu:/\n1:name=systemd:/${group}\n0::/\n` : `1:name=systemd:/\n0::/${group}\n`,
    );
    host.write(`proc/${pid}/fd/0`, "");
    for (const inode of inodes) Deno.symlinkSync(`socket:[${inode}]`, host.path(`proc/${pid}/fd/${inode}`));
  }
  const rows = sockets.map((socket) => `0: ${socket.replace(/ (\d+)$/, " 0:0 0:0 0 0 0 $1")}\n`);
  if (rows.length > 0) host.write("proc/net/tcp", rows.join(""));
  const subject = service(host, { ports: () => ports.map((port) => ({ port, use: "peer" })) });
  const script = askScript(subject, `pid=${memberPid} SSH_CLIENT=\n${askConnections(subject, n1)}`)
    .replaceAll(/\/proc\/(?="|net)/g, host.path("proc/"));
  return readConnections(readAsks((await host.sh(script)).bytes, subject) ?? {}, "mon.service");
}

Deno.test("the check names the programs that are connected, but neither the member nor Quorate's queries", async () => {
  for (const ports of [[3300], []]) {
    const found = await connectionsOf(ports, [
      "0100000A:0CE4 00000000:0000 0A 1",
      "0100000A:0CE4 0000000000000000FFFF00000900000A:9000 01 9",
      "0100000A:0CE4 0800000A:9000 06 0",
      "0100000A:0016 0700000A:9000 01 8",
      ...[2, 3_000_000_003, 4, 5].map((inode) => `0100000A:9001 0200000A:0CE4 01 ${inode}`),
    ]);
    assert.deepEqual({ ...found, outgoing: new Set(found?.outgoing) }, {
      own: ["10.0.0.1"],
      incoming: ["10.0.0.9"],
      isTruncated: false,
      logins: ["10.0.0.7"],
      outgoing: new Set([
        { to: "10.0.0.2", program: "osd@0.service", pid: 20, isUnit: true },
        { to: "10.0.0.2", program: "my app", pid: 40, isUnit: false },
      ]),
    });
  }
});

Deno.test("without a member, the check names the other programs that listen on its ports", async () => {
  const sockets = ["00000000:0CE4 00000000:0000 0A 3000000003", "0100000A:0CE5 00000000:0000 0A 5"];
  assert.deepEqual((await connectionsOf([3300], sockets, ""))?.listeners, [
    { address: "0.0.0.0", port: 3300, program: "osd@0.service", pid: 20, isUnit: true },
  ]);
  assert.equal((await connectionsOf([3300], sockets))?.listeners, undefined);
  const justStarted = ["00000000:0CE4 00000000:0000 0A 1"];
  assert.equal((await connectionsOf([3300], justStarted, ""))?.listeners, undefined);
});

Deno.test("the list of connections is bounded, and unknown without the kernel's table", async () => {
  const many = Array.from({ length: 900 }, (_, index) => `0100000A:0CE4 ${1000 + index}010A:9000 01 9`);
  const found = await connectionsOf([3300], many);
  assert.deepEqual([found?.incoming.length, found?.isTruncated], [500, true]);
  assert.equal(await connectionsOf([3300], []), undefined);
});

Deno.test("the check names a local client beside 50,000 connections of the member", async () => {
  const found = await connectionsOf([3300], [
    ...Array(50_000).fill("0100000A:0CE4 0900000A:9000 01 9"),
    ...[2, 5].map((inode) => `0100000A:9001 0200000A:0CE4 01 ${inode}`),
  ]);
  assert.deepEqual(found?.outgoing.map(({ program }) => program), ["my app"]);
});

Deno.test("a plugin's clientConfig has a list and a checksum, which an edit changes", async () => {
  await using host = new Host();
  const subject = service(host, {
    clientConfig: { ...clientConfig, file: host.path("client's conf") },
    ports: () => [{ port: 1, use: "client" }],
  });
  const client = newClientOn(subject, n1) ?? assert.fail();
  const check = async () => {
    const lines = [
      askClientUnits(subject, { units: [], ports: [], names: [] }),
      askConnections(subject, n1),
      askNewClient(client, true),
    ];
    const { rights: _, ...asks } =
      readAsks((await host.sh(askScript(subject, lines.join("\n")))).bytes, subject) ?? {};
    const { list } = readNewClient(asks, client, n1);
    return [typeof list === "string" ? list : list.hosts.join(), readConnections(asks, "")?.configChecksum];
  };
  assert.deepEqual(await check(), ["absent", undefined]);
  const texts = [
    "mon_host = 10.0.0.12",
    "\uFEFF[global]\r\nmon host = '10.0.0.12' # é\r\n",
    "mon_host = 10.0.0.21",
  ];
  const checksums = new Set<unknown>();
  for (const text of [...texts, ...texts]) {
    host.write("client's conf", text);
    const [hosts, checksum] = await check();
    assert.equal(hosts, /[\d.]+/.exec(text)?.[0]);
    checksums.add(checksum);
  }
  assert.equal(checksums.size, texts.length);
});

/** Surveys one failed unit. DIR stands for a directory with the file `app.yml`. */
async function survey(unit: string, properties: string, text: string) {
  await using host = new Host();
  const file = host.write("conf/app.yml", text);
  const shown = host.write(
    "shown",
    `${properties.replace("DIR", host.path("conf"))}\nActiveState=failed\nMainPID=0\n`,
  );
  host.program("systemctl", `if [ $1 = show ]; then cat ${shown}; else echo '${unit} loaded failed'; fi`);
  host.program("getent", '[ "$2" != db ] || echo 10.0.0.5 STREAM');
  const subject = service(host, { clientConfig: { ...clientConfig, file } });
  const lines = askClientUnits(subject, { units: [], ports: [2379], names: [] });
  const asks = readAsks((await host.sh(askScript(subject, lines))).bytes, subject) ?? {};
  assert.doesNotMatch(JSON.stringify(asks), /hunter2/);
  return readClientUnits(asks, n1, "etcd.service")?.[0];
}

const WITH_FILE = "ExecStart={ path=/bin/sh ; argv[]=/bin/sh --config=DIR/app.yml ; ignore_errors=no }";

Deno.test("a client's list is read in the usual formats, without comments and secrets", async () => {
  const cases = [
    [WITH_FILE, "\uFEFFhosts: 10.0.0.1:2379,db:2379\r\npassword: hunter2\r\n", "10.0.0.1 10.0.0.5 db"],
    [WITH_FILE, '{"listen":"10.0.0.9:2379","urls":["https://me:hunter2@[fd00::1]:2379"]}', "fd00::1"],
    [
      WITH_FILE,
      "listeners=A://h:1,B://h:2379\nvoters=1@10.0.0.1:2379 # 10.0.0.2:2379\nx=h:23790",
      "10.0.0.1",
    ],
    ["ExecStart={ argv[]=/bin/sh DIR ; }", "hosts:\n  - '10.0.0.1:2379'\n#  - 10.0.0.2:2379\n", "10.0.0.1"],
    ["EnvironmentFiles=DIR/app.yml (ignore_errors=no)", "URL=http://localhost:2379/root", n1.address],
    ["Environment=KEY=hunter2 HOSTS=10.0.0.3:2379", "", "10.0.0.3"],
    [WITH_FILE, "hosts: db", undefined],
    [WITH_FILE, "connect=10.0.0.1,db,10.0.0.3:2379/kafka\r\n", "10.0.0.1 10.0.0.3 10.0.0.5 db"],
    [WITH_FILE, "hosts: [10.0.0.1:2379, 10.0.0.9:80, [fd00::1], 10.0.0.2]", "10.0.0.1 10.0.0.2 fd00::1"],
    [WITH_FILE, "options=password=hunter2,10.0.0.1:2379,db=3", "10.0.0.1"],
  ] as const;
  for (const [properties, text, hosts] of cases) {
    assert.equal((await survey("app.service", properties, text))?.list?.hosts.join(" "), hosts, text);
  }
});

Deno.test("an OSD's list is mon_host, with or without ports", async () => {
  const text =
    "; mon_host = old\n mon host = [v2:10.0.0.1:3300/0,v1:10.0.0.1:6789/0] db,[v2:[fd00::1]:3300] fd00::2\n";
  const unit = await survey("ceph-osd@0.service", "", text);
  assert.equal(unit?.list?.hosts.join(" "), "10.0.0.1 10.0.0.5 db fd00::1 fd00::2");
  assert.deepEqual([unit?.state, unit?.isDependent], ["failed", true]);
});

Deno.test("a stopped JVM, a job and the member itself are no failed clients", async () => {
  assert.equal(
    (await survey("app.service", "ExecMainStatus=143\nUnitFileState=enabled", ""))?.state,
    "stopped",
  );
  assert.equal((await survey("app.service", "Type=oneshot", ""))?.state, "retired");
  assert.equal(await survey("etcd.service", "", ""), undefined);
});

Deno.test("a new client that crashes cannot connect, and one that is killed proves nothing", async () => {
  await using host = new Host();
  const result = async (signal: string) => {
    const connect = `echo 'FAILED ceph_assert(a)' >&2; echo ' 1: frame' >&2; sh -c 'kill -${signal} $$'`;
    const client = { file: host.write("conf", ""), setting: "hosts", addresses: "echo 10.0.0.12", connect };
    const subject = service(host);
    const lines = [
      "ulimit -c 0",
      askClientUnits(subject, { units: [], ports: [], names: [] }),
      askNewClient(client, true),
    ];
    const { bytes } = await host.sh(askScript(subject, lines.join("\n")));
    return readNewClient(readAsks(bytes, subject) ?? {}, client, n1).result;
  };
  assert.deepEqual(await result("ABRT"), {
    connects: "no",
    why: "the client crashes: FAILED ceph_assert(a)",
  });
  assert.equal((await result("KILL"))?.connects, "unknown");
});
