/** The shell functions with which `check --on` proves that a host is empty, and restores it. */
import assert from "node:assert/strict";
import client from "../../../src/authoring/on_hosts/client.sh" with { type: "text" };
import emptiness from "../../../src/authoring/on_hosts/emptiness.sh" with { type: "text" };
import reservation from "../../../src/authoring/on_hosts/reservation.sh" with { type: "text" };
import { shellFor } from "../../../src/node/shell.ts";
import type { Host } from "../../unit/node/host.ts";
import { onHost } from "../node/on_host.ts";

const run = (host: Host, command: string) =>
  host.sh(`${shellFor(command, `${emptiness}\n${reservation}\n${client}`)}${command}`);
const reserve = (host: Host, { dir = "data", before = "", port = "''" } = {}) =>
  run(host, `${before}\nreservation_make mine x.service ${host.process} ${port} "$PWD/etc/x" "$PWD/${dir}"`);
const files = async (host: Host): Promise<string> =>
  (await host.sh("find data* etc state units -printf '%p %m\\n' -type f -exec md5sum {} + | sort")).out;
async function succeeds(ran: ReturnType<typeof run>): Promise<string> {
  const { code, out, err } = await ran;
  assert.equal(code, 0, err);
  return out;
}

/** A fake systemctl that shows x.service as stopped, with the given relation to the running y.service. */
const withNeighbour = (relation: string): string =>
  `case $* in *y.service) all='Id=y.service ActiveState=active' ;; *) all='Id=x.service ActiveState=inactive ${relation}=y.service' ;; esac
  for one in $all; do case $* in *"\${one%=*}"*) case $* in *--value*) echo "\${one#*=}" ;; *) echo "$one" ;; esac ;; esac; done`;

const OBSTACLES: Readonly<Record<string, readonly [prepare: (host: Host) => unknown, reason: RegExp]>> = {
  "an empty hidden file": [(host) => host.write("data/.x", ""), /it has \.x/],
  "a file in lost+found": [(host) => host.write("data/lost+found/1", "x"), /it has lost\+found\/1/],
  "data behind a link": [
    (host) => host.sh("mv data data2 && ln -s data2 data && : >data/x"),
    /data2 is not empty/,
  ],
  "a file in place of the directory": [(host) => host.sh("rmdir data && : >data"), /not a directory/],
  "data that is set aside": [(host) => host.write("data.quorate-1-2-3/x", "x"), /quorate-1-2-3 exists/],
  "a latch": [
    (host) => host.write("state/real/latch", `dataPath=${host.path("data")}\n`),
    /records a member/,
  ],
  "a torn latch": [(host) => host.write("state/real/latch", ""), /cannot read .*latch/],
  "a fence": [(host) => host.write("units/x.service.d/quorate-fence.conf", ""), /has managed the service/],
  "a drop-in in /run": [
    (host) => host.write("run/x.service.d/zz-quorate.conf", ""),
    /has managed the service/,
  ],
  "an active unit that depends on the unit": [
    (host) => host.program("systemctl", withNeighbour("ConsistsOf")),
    /y\.service is active, and would stop with x/,
  ],
  "an active unit that conflicts with the unit": [
    (host) => host.program("systemctl", withNeighbour("ConflictedBy")),
    /y\.service may be active, and would stop when x/,
  ],
  "a process outside the unit": [(host) => host.start(), /runs as process/],
  "a unit that is starting": [(host) => host.unit({ ActiveState: "activating" }), /is activating/],
  "a systemd that does not answer": [(host) => host.program("systemctl", "exit 1"), /does not report/],
  "a directory that cannot be listed": [
    (host) => host.program("timeout", 'shift; [ "$1" != find ] && exec "$@"'),
    /cannot list/,
  ],
  "another check": [(host) => host.write("state/.check/token", "other\n"), /another check/],
};

for (const [name, [prepare, reason]] of Object.entries(OBSTACLES)) {
  onHost.test(`a host with ${name} is neither reserved nor cleaned up`, async (host) => {
    await prepare(host);
    const before = await files(host);
    const { code, err } = await reserve(host);
    assert.notEqual(code, 0);
    assert.match(err, reason);
    assert.notEqual((await run(host, "reservation_restore mine")).code, 0);
    await succeeds(run(host, "reservation_end mine"));
    assert.deepEqual([await files(host), host.calls()], [before, []]);
  });
}

onHost.test("a host on which the service's port is in use is not reserved", async (host) => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  assert.match((await reserve(host, { port: `${listener.addr.port}` })).err, /port \d+ is in use/);
});

for (const dir of ["data", "data/new folder/deep"]) {
  onHost.test(`the clean-up of ${dir} removes what the check has created, and nothing else`, async (host) => {
    for (const path of ["etc/x", "etc/x.quorate-1", "data2/x", "units/x.service.d/own.conf"]) {
      host.write(path, "mine");
    }
    host.write("state/other/latch", `dataPath=${host.path("data2")}\n`);
    const before = await files(host);
    await succeeds(reserve(host, { dir }));
    const created = [
      `${dir}/.x`,
      `${dir}/y/z`,
      `${dir}.quorate-1-2-3/x`,
      "etc/x",
      "etc/x.quorate-2",
      "state/quorate-check/latch",
      "units/x.service.d/quorate-fence.conf",
    ];
    for (const path of created) host.write(path, "test");
    await succeeds(host.sh(`chmod 700 "${dir}" && ln -s "$PWD/data2" "${dir}/link"`));
    await succeeds(run(host, "reservation_restore mine && reservation_end mine && reservation_end mine"));
    assert.equal(await files(host), before);
  });
}

onHost.test("in a shared directory, the clean-up leaves the new files of another service", async (host) => {
  await succeeds(reserve(host, { before: "quorate_only_file=north.db" }));
  for (const name of ["north.db", ".north.db.lock", ".quorate-1-2-3/north.db", "south.db"]) {
    host.write(`data/${name}`, "x");
  }
  assert.match(await succeeds(run(host, "reservation_end mine")), /left \S+south\.db/);
  assert.deepEqual(host.list("data"), ["south.db"]);
});

const LATER: Readonly<Record<string, (host: Host) => unknown>> = {
  "a real service has latched the directory": (host) =>
    host.write("state/real/latch", `dataPath=${host.path("data")}\n`),
  "a disk was mounted": (host) => host.mount(host.path("data")),
  "the directory was replaced by a link": (host) => host.sh("mv data data2 && ln -s data2 data"),
};

for (const [name, change] of Object.entries(LATER)) {
  onHost.test(`nothing is deleted after ${name}`, async (host) => {
    await succeeds(reserve(host));
    await change(host);
    host.write("data/x", "precious");
    assert.notEqual((await run(host, "reservation_end mine")).code, 0);
    assert.equal(host.read("data/x"), "precious");
  });
}

onHost.test("a late clean-up keeps the data and the changed settings", async (host) => {
  await succeeds(reserve(host));
  for (const path of ["data/x", "data/.y", "etc/x"]) host.write(path, "new");
  assert.match(await succeeds(run(host, "reservation_end mine kept")), /kept \S+data\.kept/);
  assert.deepEqual(["data", "data.kept", "etc/x.kept"].map((path) => host.list(path)), [[], [".y", "x"], [
    "x",
  ]]);
});

onHost.test("a key counts as present only if --read succeeds and prints it", async (host) => {
  host.write("store", "k1\nk2\n");
  const missing = (read: string, keys: string) => run(host, `client_first_missing '${read}' n1 k0 ${keys}`);
  for (const read of ["cat store", "grep $key store"]) {
    assert.equal(await succeeds(missing(read, "k1 k2")), "");
    assert.equal(await succeeds(missing(read, "k1 k3 k2 k4")), "k3\n");
  }
  assert.equal(await succeeds(missing("cat store; false", "k1")), "k1\n");
  assert.equal((await missing("echo $key", "k1")).code, 3);
});
