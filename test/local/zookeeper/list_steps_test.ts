/** Tests the shell functions for static server lists, in local folders. */
import assert from "node:assert/strict";
import { Host, type Ran } from "../../unit/node/host.ts";
import { run } from "./host.ts";

const line = (id: number, role = "participant"): string =>
  `server.${id}=10.0.0.${id}:2888:3888:${role};0.0.0.0:2181`;
const list = (...ids: readonly number[]): string => ids.map((id) => line(id)).join(" ");

// ---- zoo.cfg -----------------------------------------------------------------------------------------------------

const written = async (before: string, servers: string): Promise<string> => {
  await using host = new Host();
  host.write("etc/zoo.cfg", before);
  const { code, err } = await run(host, `zk_servers ${host.path("etc/zoo.cfg")} '${servers}'`);
  assert.equal(code, 0, err);
  return host.read("etc/zoo.cfg");
};

Deno.test("writing a server list keeps all other lines of zoo.cfg", async () => {
  const before =
    "# mine\ntickTime=2000\nserver.1=10.0.0.1:2888:3888;2181\n  server.2 = 10.0.0.2:2888:3888\n" +
    "server.3=10.0.0.3:2888:3888\n#server.4=old\nlast=line";
  assert.equal(
    await written(before, list(1, 2, 4)),
    "# mine\ntickTime=2000\nserver.1=10.0.0.1:2888:3888;2181\n  server.2 = 10.0.0.2:2888:3888\n" +
      "server.4=10.0.0.4:2888:3888\n#server.4=old\nlast=line\n",
  );
  assert.equal(await written(before, list(1, 2, 3)), before);
});

Deno.test("a changed server list follows the format of the existing lines", async () => {
  const formats = [
    (id: number) => `server.${id}=10.0.0.${id}:2888:3888\n`,
    (id: number) => `\tserver.${id} = 10.0.0.${id}:2888:3888:participant;2181\r\n`,
    (id: number) => `server.${id}=10.0.0.${id}:2888:3888;0.0.0.0:2181\n`,
    (id: number) => `server.00${id}=10.0.0.${id}:2888:3888\n`,
  ];
  for (const format of formats) {
    const file = (...ids: number[]) => `# Ansible managed\na=1\n${ids.map(format).join("")}\nb=2\n`;
    for (const ids of [[2, 4, 6, 7], [1, 2, 4], [2, 5, 6], [7, 8]]) {
      assert.equal(await written(file(2, 4, 6), list(...ids)), file(...ids));
    }
  }
});

Deno.test("a server's line is rewritten if its address or role changes", async () => {
  assert.equal(
    await written("server.1=10.0.0.11:2888:3888\nserver.2=10.0.0.2:2888:3888:observer\n", list(1, 2)),
    "server.1=10.0.0.1:2888:3888\nserver.2=10.0.0.2:2888:3888\n",
  );
  assert.equal(
    await written("", `${line(1)} ${line(2, "observer")}`).then((text) => text.split("\n")[1]),
    "server.2=10.0.0.2:2888:3888:observer",
  );
});

Deno.test("a server without data starts with the groups and weights that the others run with, and no others", async () => {
  await using host = new Host();
  const path = host.path("etc/zoo.cfg");
  assert.equal((await run(host, `zk_weigh ${path} group.1=1:2`)).code, 0);
  assert.deepEqual(host.list("etc"), [], "a zoo.cfg that is lost is written whole");
  for (const [words, rest] of [["", ""], ["group.1=1:2:3 weight.2=2", "group.1=1:2:3\nweight.2=2\n"]]) {
    host.write("etc/zoo.cfg", "tickTime=3000\n group.1 = 1:2:3\nserver.1=a:1:2\nweight.1=3");
    const { code, err } = await run(host, `zk_weigh ${path} ${words}`);
    assert.equal(code, 0, err);
    assert.equal(host.read("etc/zoo.cfg"), `tickTime=3000\nserver.1=a:1:2\n${rest}`);
  }
});

Deno.test("an empty server list is rejected, and removes no server", async () => {
  await using host = new Host();
  host.write("etc/zoo.cfg", "server.1=a:1:2\n");
  assert.equal((await run(host, `zk_servers ${host.path("etc/zoo.cfg")} ''`)).code, 1);
  assert.equal(host.read("etc/zoo.cfg"), "server.1=a:1:2\n");
});

Deno.test("a static server's first start gets a complete zoo.cfg that includes its list", async () => {
  await using host = new Host();
  host.write("data/initialize", "");
  const { code, err } = await run(
    host,
    `zk_configure_static kv kv.service ${host.path("data")} ${host.path("etc/zk/zoo.cfg")} 2 abc '${
      list(1, 2)
    }' clientPort=2181`,
  );
  assert.equal(code, 0, err);
  assert.equal(
    host.read("etc/zk/zoo.cfg"),
    "server.1=10.0.0.1:2888:3888\nserver.2=10.0.0.2:2888:3888\nclientPort=2181\n",
  );
  assert.deepEqual(
    host.list("data"),
    ["myid", "quorate-ensemble", "version-2"],
    "nobody without data may vote",
  );
});

// ---- which server may be restarted ----

interface Told {
  /** The ids of the servers that are serving. */
  readonly serve: readonly number[];
  readonly leads: number;
  /** The server that runs as an observer. */
  readonly observer?: number;
  /** The server that does not report its mode. */
  readonly silent?: number;
  /** The server that answers every word with "not currently serving". */
  readonly notServing?: number;
  /** The leader after this node's server has stopped. @default the current leader */
  readonly heir?: number;
  /** The answer of this node's server to `srvr`. @default its mode */
  readonly srvr?: string;
  /** A process listens on the server's port, on any address. @default false */
  readonly listens?: boolean;
  /** The running list of each server whose list is not servers 1 to 4. */
  readonly lists?: Readonly<Record<number, readonly number[]>>;
  /** The list in /zookeeper/config, for each server whose whitelist blocks `conf`. */
  readonly config?: Readonly<Record<number, readonly number[]>>;
}
/** Runs the restart of server 1, which is on this node, in an ensemble whose servers give these answers. */
async function spared(
  {
    serve,
    leads,
    observer = 0,
    silent = 0,
    notServing = 0,
    heir = leads,
    srvr,
    listens = false,
    lists = {},
    config = {},
  }: Told,
  own: number,
  next: string,
  command = `zk_reload kv kv.service ${own} '${next}'`,
): Promise<Ran> {
  await using host = new Host();
  host.unit({ ActiveState: "active" });
  const did = 'echo "$1" >>$root/did; exit';
  host.onSystemctl({ restart: did, stop: did, start: did });
  const confs = [1, 2, 3, 4].map((id) => {
    const words = lists[id] === undefined && config[id] !== undefined
      ? "'conf is not executed because it is not in the whitelist.'"
      : list(...(lists[id] ?? [1, 2, 3, 4])).replaceAll(";", "\\;");
    return `10.0.0.${id}) printf '%s\\n' ${words} ;;`;
  });
  const sessions = Object.entries(config).map(([id, ids]) =>
    `10.0.0.${id}) printf '\\0\\0\\0sabc 9 ${list(1, 9)}\\0\\0\\0\\1\\0\\0\\0s%s\\nversion=0\\0\\1' '${
      ids.map((one) => line(one)).join("\n")
    }' ;;`
  );
  const fakes = `quorate_listening() { ${listens}; }
zk_session() { at=$1; [ "$at" != localhost ] || at=10.0.0.${own}; case $at in
${sessions.join("\n")}
*) return 1 ;; esac; }
zk_serving() { [ "$1" != localhost ] || set -- 10.0.0.${own}; case " ${
    serve.map((id) => `10.0.0.${id}`).join(" ")
  } " in *" $1 "*) echo "\${1##*.}" ;; *) return 1 ;; esac; }
zk_word() { at=$1; [ "$at" != localhost ] || at=10.0.0.${own}
[ "$at" != 10.0.0.${notServing} ] || { echo is not currently serving requests; return; }
case $3 in
conf) case $at in ${confs.join("\n")} esac ;;
*) ${
    srvr === undefined ? "" : `[ "$1" != localhost ] || { ${srvr}; return; }; `
  }leads=${leads}; ! grep -qs stop ${host.root}/did || leads=${heir}
case $at in 10.0.0.$leads) echo Mode: leader ;; 10.0.0.${observer}) echo Mode: observer ;; 10.0.0.${silent}) return 1 ;; *) echo Mode: follower ;; esac ;; esac; }`;
  const ran = await run(host, `${fakes}\nzk_near kv 2181 java /zk.jar && ${command}`);
  return { ...ran, out: (await host.sh(`cat ${host.root}/did 2>/dev/null | xargs`)).out.trim() };
}

Deno.test("a server is restarted with a new list only if the others have a majority in both lists", async () => {
  const all = { serve: [1, 2, 3, 4], leads: 2 };
  assert.deepEqual(await spared(all, 1, list(1, 2, 3)).then(({ code, out }) => [code, out]), [
    0,
    "restart",
  ]);
  // All servers still count four voters, and only two would remain during the restart.
  const one = await spared({ serve: [1, 2, 3], leads: 2 }, 1, list(1, 2, 3));
  assert.deepEqual([one.code, one.out], [1, ""]);
  assert.match(one.err, /not yet spared: without it serve 2 3/);
});

Deno.test("a leader that takes no clients counts for a restart, and is restarted only if it can be spared", async () => {
  const three = { 1: [1, 2, 3], 2: [1, 2, 3], 3: [1, 2, 3] };
  const reload = (own: number, serve: readonly number[], isFollowed = true) => {
    const dedicated = `zk_is_followed() { ${isFollowed} && [ "$1 $2" = "10.0.0.2 2888" ]; }
zk_find_follower() { [ "$2" = 2888 ] && echo 10.0.0.1; }`;
    const command = `${dedicated}\nzk_reload kv kv.service ${own} '${list(1, 2, 3)}'`;
    return spared({ serve, leads: 0, notServing: 2, lists: three }, own, "", command);
  };
  assert.equal((await reload(1, [1, 3])).out, "restart");
  assert.match((await reload(1, [1, 3], false)).err, /without it serve 3\s*$/m);
  assert.equal((await reload(2, [1, 3])).out, "restart");
  assert.match((await reload(2, [1])).err, /without it serve 1\s*$/m);
});

Deno.test("a server that runs as an observer does not count toward the majority that a restart needs", async () => {
  const servers = { serve: [1, 2, 3, 4], leads: 2, observer: 4 };
  assert.match((await spared(servers, 1, list(1, 2, 3, 4))).err, /without it serve 2 3\s*$/m);
  assert.equal((await spared(servers, 4, list(1, 2, 3, 4))).out, "restart");
});

Deno.test("a server that does not report its mode does not count toward that majority", async () => {
  const { err } = await spared({ serve: [1, 2, 3, 4], leads: 2, silent: 4 }, 1, list(1, 2, 3, 4));
  assert.match(err, /without it serve 2 3\s*$/m);
});

Deno.test("a restart needs a majority in each other server's list, but not in the restarted server's", async () => {
  const by = (lists: Told["lists"]) =>
    spared({ serve: [1, 2, 3], leads: 2, lists: { ...lists } }, 1, list(1, 2, 3));
  assert.equal((await by({ 2: [1, 2, 3], 3: [1, 2, 3] })).code, 0, "2 and 3 ask for two of three");
  assert.match((await by({ 1: [1, 2, 3], 2: [1, 2, 3] })).err, /not yet spared/, "3 asks for three of four");
  assert.match(
    (await by({ 1: [1, 2, 3], 3: [1, 2, 3] })).err,
    /not yet spared/,
    "and so does 2, which leads",
  );
});

Deno.test("the leader is restarted only when the other servers have the same list", async () => {
  const led = (lists: Told["lists"]) =>
    spared({ serve: [1, 2, 3, 4], leads: 1, heir: 3, lists: { ...lists } }, 1, list(1, 2, 3));
  assert.match(
    (await led({ 2: [1, 2, 3] })).err,
    /server 1 leads, and server 3 has another list of servers: not yet spared/,
  );
  assert.deepEqual(await led({ 2: [1, 2, 3], 3: [3, 1, 2] }).then(({ code, out }) => [code, out]), [
    0,
    "stop restart",
  ]);
});

Deno.test("a stopped leader starts again after another server leads, if any can be queried", async () => {
  const restarted = async (told: Partial<Told>) =>
    (await spared(
      { serve: [1, 2, 3, 4], leads: 1, ...told },
      1,
      "",
      "zk_restart kv kv.service 10.0.0.1:2181",
    )).out;
  assert.equal(await restarted({ heir: 3 }), "stop restart");
  assert.equal(await restarted({ leads: 2 }), "restart");
  assert.equal(await restarted({ lists: { 1: [] } }), "restart", "it does not tell its list");
});

/**
 * Restarts a leader. After the leader's stop, the shell code `heir` gives the answers of the other server.
 */
const deposed = (host: Host, heir: string) =>
  run(
    host,
    `zk_electors() { echo '${line(2)}'; }
zk_word() { ${heir}; }
zk_restart kv kv.service 10.0.0.1:2181`,
  );
const DROP = "run/kv.service.d/quorate-leader.conf";
const RESTARTED = [
  "daemon-reload",
  "stop -- kv.service",
  "daemon-reload",
  "reset-failed -- kv.service",
  "restart -- kv.service",
];

Deno.test("a leader is killed through its unit without failing it, and later stops are normal", async () => {
  await using host = new Host();
  host.write("stopping", `cat ${host.path(DROP)} >${host.path("said")}`);
  assert.equal((await deposed(host, "echo Mode: leader")).code, 0);
  assert.equal(
    host.read("said"),
    "[Service]\nExecStop=\nKillMode=control-group\nKillSignal=SIGKILL\nSuccessExitStatus=SIGKILL\n",
  );
  assert.deepEqual(host.calls(), RESTARTED);
  assert.deepEqual(host.list("run"), []);
});

Deno.test("a leader that was stopped for another one is started again whatever signal ends the session", async () => {
  for (const signal of ["HUP", "INT", "TERM"]) {
    await using host = new Host();
    // The fake `sleep` sends the signal to the waiting shell and to its parent.
    host.program("sleep", `read -r _ _ _ caller _ </proc/$PPID/stat; kill -${signal} $PPID $caller`);
    await deposed(host, `[ ! -e ${host.path("asked")} ] || echo Mode: leader; : >${host.path("asked")}`);
    assert.deepEqual(host.calls(), RESTARTED, signal);
    assert.deepEqual(host.list("run"), []);
  }
});

Deno.test("a leader that cannot be killed through its unit is restarted normally", async () => {
  await using host = new Host();
  host.write("run", "no directory");
  assert.equal((await deposed(host, ":")).code, 0);
  assert.deepEqual(host.calls(), ["reset-failed -- kv.service", "restart -- kv.service"]);
});

Deno.test("the remains of an interrupted leader stop are removed before the next start or restart", async () => {
  for (const command of ["zk_restart kv kv.service", "zk_start kv.service /none /none"]) {
    await using host = new Host();
    host.write(DROP, "[Service]\nKillSignal=SIGKILL\n");
    await run(host, command);
    assert.equal(host.calls()[0], "daemon-reload", command);
    assert.deepEqual(host.list("run"), [], command);
  }
});

Deno.test("a server counts as not serving only if it says so or does not listen", async () => {
  const says = (srvr: string) => spared({ serve: [1, 2, 3], leads: 2, srvr }, 1, list(1, 2, 3));
  for (
    const idle of [
      "echo This ZooKeeper instance is not currently serving requests",
      "echo connect: Connection refused >&2; false",
    ]
  ) {
    assert.deepEqual(await says(idle).then(({ code, out }) => [code, out]), [0, "restart"]);
  }
  for (const unclear of ["return 124", "echo srvr is not executed because it is not in the whitelist."]) {
    const { code, out, err } = await says(unclear);
    assert.deepEqual([code, out], [1, ""]);
    assert.match(err, /not yet spared: without it serve 2 3/);
  }
  const elsewhere = { serve: [1, 2, 3], leads: 2, srvr: "echo connect: Connection refused >&2; false" };
  const { code, out } = await spared({ ...elsewhere, listens: true }, 1, list(1, 2, 3));
  assert.deepEqual([code, out], [1, ""], "it listens at another address than localhost");
});

Deno.test("a server list is read completely from a session, whatever bytes precede it", async () => {
  const servers = "server.1=a:1:2:participant\nserver.2=b:1:2:participant\n";
  for (const length of [" ", "s", "\\1"]) {
    await using host = new Host();
    const told = `\\0\\0\\0@abc 9 ${list(1, 9)}\\0\\0\\1${length}${servers}version=0\\0`;
    const { out } = await run(
      host,
      `zk_word() { echo conf is not in the whitelist; }\nzk_session() { printf '${told}'; }\nzk_running a 2181`,
    );
    assert.equal(out, servers);
  }
});

Deno.test("no server is restarted while a running list is unknown", async () => {
  // The list in /zookeeper/config may be stale (see `readLists`), so it is used only if the whitelist blocks
  // `conf`.
  const config = { 1: [1, 2, 3], 2: [1, 2, 3], 3: [1, 2, 3] };
  for (const silent of [1, 2, 3]) {
    const lists = { 1: [1, 2, 3], 2: [1, 2, 3], 3: [1, 2, 3], [silent]: [] };
    const ran = await spared({ serve: [1, 2, 3], leads: 2, lists, config }, 1, list(1, 2, 3));
    assert.deepEqual([ran.code, ran.out], [1, ""]);
    assert.match(
      ran.err,
      new RegExp(`server ${silent} .*does not report its list of servers.*not yet spared`),
    );
  }
});

Deno.test("the list of a server that forbids `conf` is read in a session", async () => {
  const silent = (serve: readonly number[], config: Readonly<Record<number, readonly number[]>>) =>
    spared({ serve, leads: 2, lists: { 3: [1, 2, 3] }, config }, 1, list(1, 2, 3));
  const three = { 1: [1, 2, 3], 2: [1, 2, 3] };
  assert.deepEqual(await silent([1, 2, 3], three).then(({ code, out }) => [code, out]), [0, "restart"]);
  assert.match((await silent([1, 2, 3], { ...three, 2: [1, 2, 3, 4] })).err, /not yet spared/);
});

Deno.test("no server is restarted with a list that lacks the leader", async () => {
  const { code, out, err } = await spared({ serve: [1, 2, 3, 4], leads: 4 }, 1, list(1, 2, 3));
  assert.deepEqual([code, out], [1, ""]);
  assert.match(err, /server 4 leads, but is no longer a member: not yet spared/);
});

Deno.test("a leader that is to go is not stopped where the others hold no majority without it", async () => {
  const few = await spared({ serve: [1, 2, 3], leads: 1 }, 1, "", "zk_yield kv.service");
  assert.deepEqual([few.code, few.out], [1, ""]);
  assert.match(few.err, /server 1 is not yet spared: without it serve 2 3/);
});

// ---- /quorate ----------------------------------------------------------------------------------------------------

/**
 * Returns a session's bytes in hex: the handshake, the znode /quorate with this text and version, and the
 * remaining answers.
 */
function sessionHex(text: string, version: number): string {
  const int = (value: number) => value.toString(16).padStart(8, "0");
  const packet = (body: string) => int(body.length / 2) + body;
  const bytes = new TextEncoder().encode(text);
  const hello = int(0) + int(4000) + "02".padEnd(16, "0") + int(16) + "0".repeat(34);
  const own = int(1) + "0".repeat(16) + int(0) + int(bytes.length) + bytes.toHex() + "0".repeat(64) +
    int(version) +
    "0".repeat(72);
  return packet(hello) + packet(own);
}

Deno.test("the version of /quorate is read from a session's reply", async () => {
  await using host = new Host();
  const hex = sessionHex(`abc 4 ${list(1, 2, 3)}`, 300);
  const version = (bytes: Uint8Array) => {
    host.write("session", bytes);
    return run(host, `zk_session() { cat ${host.path("session")}; }\nzk_version h 2181`);
  };
  const whole = Uint8Array.fromHex(hex);
  assert.equal((await version(whole)).out, "300\n");
  for (const length of [0, 4, 40, 70, whole.length - 37]) {
    const { code, out } = await version(whole.subarray(0, length));
    assert.deepEqual([code, out], [1, ""], `cut off after ${length} bytes`);
  }
});

Deno.test("the ACL of /quorate comes from the auth file, or from the unit's super user", async () => {
  const asked = async (unit: Readonly<Record<string, string>> | undefined, acl = "") => {
    await using host = new Host();
    if (unit === undefined) host.onSystemctl({ show: "exit 1" });
    else host.unit(unit);
    const own =
      "zk_running() { echo server.1=a:1:2; echo server.4=b:1:2; }\nzk_name() { printf '%s|' \"$@\"; }\n";
    // The test host redirects /var/lib/quorate only in scripts, so redirect it in the unit too.
    host.write("unit", host.read("unit").replaceAll("/var/lib/quorate", host.path("state")));
    const { code, out } = await run(host, `${own}zk_port=2181\nzk_name_static abc kv zk.service ${acl}`);
    return `${code} ${out}`;
  };
  const name = "0 abc|4 server.1=a:1:2 server.4=b:1:2|";
  const env = (path: string) => ({ EnvironmentFiles: `${path} (ignore_errors=yes)` });
  assert.equal(await asked(env("/var/lib/quorate/kv/java.env")), `${name}world:anyone:r|`);
  assert.equal(await asked(env("/var/lib/quorate/other/java.env")), `${name}world:anyone:rw|`);
  assert.equal(await asked({ EnvironmentFiles: "" }), `${name}world:anyone:rw|`);
  assert.equal(await asked(undefined, "world:anyone:r,auth::rwa"), `${name}world:anyone:r,auth::rwa|`);
  assert.equal(await asked(undefined), "1 ", "not known: nothing is created");
});

Deno.test("a runbook derives the new content of /quorate from the current one", async () => {
  await using host = new Host();
  const listed = (text: string, rest: string) =>
    run(
      host,
      `zk_session() { printf '\\001\\002a%s\\001x\\nserver.1=a:1:2:participant\\nversion=0' '${text}'; }\nzk_listed abc h 2181 ${rest}`,
    )
      .then(({ out }) => out.trim().replaceAll("\n", " "));
  assert.equal(
    await listed("abc 3 server.1=x:1:2 server.3=y:1:2", ""),
    "abc 3 server.1=x:1:2 server.3=y:1:2",
  );
  assert.equal(await listed("abc 3", ""), "abc 3 server.1=a:1:2:participant", "the server's own list");
  assert.equal(
    await listed("abc 3 server.1=x:1:2", "| zk_registering z:1:2:observer"),
    "abc 4 server.1=x:1:2 server.4=z:1:2:observer",
  );
  assert.equal(
    await listed("abc 3 server.1=x:1:2", "| zk_registering z:1:2:observer 3"),
    "abc 3 server.1=x:1:2 server.3=z:1:2:observer",
  );
  assert.equal(
    await listed("abc 3 server.5=x:1:2", "| zk_registering z:1:2:observer"),
    "abc 6 server.5=x:1:2 server.6=z:1:2:observer",
    "an id that a person gave",
  );
});

Deno.test("a runbook takes the voters from the leader, and their addresses from /quorate", async () => {
  await using host = new Host();
  const [first, former] = ["server.1=a:1:2:participant", "server.2=b:1:2:participant"];
  const record = `abc 4 ${first} server.3=new:1:2:observer server.4=d:1:2:participant`;
  const leaders = `${first} ${former} server.3=old:1:2:participant`;
  const listFor = async (address: string, running = leaders) => {
    const script =
      `zk_word() { printf '%s\\n' ${running}; }\nprintf '%s\\n' ${record} | zk_leaders_list h 2181 ${address}`;
    return (await run(host, script)).out.trim();
  };
  const voters = `${first} ${former} server.3=new:1:2:participant`;
  assert.equal(await listFor("new:1:2"), voters);
  assert.equal(await listFor("d:1:2"), `${voters} server.4=d:1:2:observer`);
  assert.equal(await listFor("d:1:2", ""), "", "the leader does not answer");
});
