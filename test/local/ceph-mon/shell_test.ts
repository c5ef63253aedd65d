/** Tests the shell functions of the Ceph steps, and the files that they leave on a monitor's host. */
import assert from "node:assert/strict";
import { Host } from "../../unit/node/host.ts";
import { list, loadsOverride, overrideOf, run, store } from "./host.ts";

Deno.test("a wiped monitor that has a CRUSH location in the map is recreated", async () => {
  await using host = new Host();
  host.write("run/none", "");
  host.write("ceph/mon/ceph-n1/lost+found/x", "");
  loadsOverride(host, "n1");
  list(host, "mon.n1; crush_location {datacenter=a}");
  host.program(
    "ceph-mon",
    // `--mkfs` must ignore ceph.conf, because an fsid in that file would override the fsid in the monitor
    // map.
    '[ "$1 $2" = "-c /dev/null" ] && mkdir "$7/store.db" && echo MANIFEST >"$7/store.db/CURRENT" && echo key >"$7/keyring"\n',
  );
  const { code, err } = await run(
    host,
    `chown() { :; }
printf 'bWFw\\na2V5\\n' | ceph_make n1 '[v2:10.0.0.11:3300]'`,
  );
  assert.deepEqual([code, err], [0, ""]);
  assert.deepEqual(host.list("ceph/mon/ceph-n1"), ["keyring", "lost+found", "store.db"]);
});

/** Runs `ceph_make` with this key. The stand-in for `ceph-mon --mkfs` needs a key file unless cephx is off, as Ceph's does. */
function make(host: Host, key: string, id = "n1") {
  host.write("run/none", "");
  loadsOverride(host, id);
  host.program("monmaptool", "echo '0: [v2:10.0.0.11:3300/0] mon.n1'\n");
  host.program(
    "ceph-mon",
    `case "$*" in *'cluster-required none'*) ;; *) cp "\${11}" "$7/keyring" || exit ;; esac
mkdir "$7/store.db" && echo MANIFEST >"$7/store.db/CURRENT"\n`,
  );
  return run(
    host,
    `chown() { :; }
printf '%s\\n' bWFw '${key}' 6 | ceph_make ${id} '[v2:10.0.0.11:3300]'`,
  );
}

Deno.test("only the store of a monitor that the map lacks gets a later election epoch than the quorum's", async () => {
  const edits = async (id: string): Promise<string> => {
    await using host = new Host();
    host.write(`ceph/mon/ceph-${id}/done`, "");
    host.program("ceph-kvstore-tool", `shift 2; echo "$*" >>${host.write("edits", "")}\n`);
    assert.equal((await make(host, "a2V5", id)).code, 0);
    return host.read("edits");
  };
  assert.equal(await edits("n4"), "set monitor election_epoch ver 10\n");
  assert.equal(await edits("n1"), "");
});

Deno.test("the override of mon_initial_members keeps the operator's present arguments, and is not added twice", async () => {
  await using host = new Host();
  const override = (more = "") => run(host, `ceph_override_initial_members n1${more}`);
  for (const args of ["--debug-mon 5", "--log-file /var/log/$name.log"]) {
    loadsOverride(host, "n1", { Environment: `"CEPH_ARGS=${args}"` });
    assert.equal((await override()).code, 0);
    assert.equal(
      host.read(overrideOf("n1")),
      `CEPH_ARGS="${args.replace("$", "\\$")} --mon-initial-members=,"\n`,
    );
  }
  assert.equal((await override(" && ceph_end_override n1")).code, 0);
  assert.deepEqual(host.list("units"), []);
});

Deno.test("no store is created if the unit does not get the override of mon_initial_members", async () => {
  await using host = new Host();
  const { code, err } = await run(host, "printf 'bWFw\\na2V5\\n' | ceph_make n1 '[v2:10.0.0.11:3300]'");
  assert.deepEqual([code, /cannot override mon_initial_members/.test(err)], [1, true]);
});

Deno.test("monitors without cephx hand over no key, and a store is created without one", async () => {
  await using host = new Host();
  host.write("run/none", "");
  const hand = async () =>
    (await run(
      host,
      `ceph_do() { ceph_keyring=${host.path("keyring")} ceph_election=6; echo map >"$5"; }\nceph_hand ''`,
    ))
      .out;
  assert.equal(await hand(), "bWFwCg==\n-\n6\n");
  host.write("keyring", "key");
  assert.equal(await hand(), "bWFwCg==\na2V5\n6\n");
  const { code, err } = await make(host, "-");
  assert.deepEqual([code, err, host.list("ceph/mon/ceph-n1")], [0, "", ["store.db"]]);
});

Deno.test("files of Ceph and of deployment tools do not block a repair, and any other file is named", async () => {
  await using host = new Host();
  for (const name of ["done", "systemd", "external_log_to", "min_mon_release", "keyring", "notes.txt"]) {
    host.write(`ceph/mon/ceph-n1/${name}`, "old");
  }
  const blocked = await make(host, "a2V5");
  assert.equal(blocked.code, 1);
  assert.match(blocked.err, /ceph-n1 holds files that are not Ceph's: notes\.txt\. /);
  assert.equal(host.read("ceph/mon/ceph-n1/keyring"), "old", "nothing was deleted");
  Deno.removeSync(host.path("ceph/mon/ceph-n1/notes.txt"));
  assert.equal((await make(host, "a2V5")).code, 0);
  assert.deepEqual(host.list("ceph/mon/ceph-n1"), ["done", "keyring", "store.db", "systemd"]);
  assert.equal(host.read("ceph/mon/ceph-n1/keyring"), "key");
});

Deno.test("a new first map keeps the key types of the former one", async () => {
  await using host = new Host();
  host.write("run/none", "");
  host.program("monmaptool", `echo "$*" >>${host.path("asked")}\n`);
  const created = async (map: string) => {
    host.write("asked", "");
    await run(
      host,
      `ceph_stored_map() { printf '${map}'; }\nceph_ciphers=$(ceph_ciphers_of dir) && echo F | ceph_first_map map`,
    );
    return host.read("asked").replace(/\S+\/new$/m, "map");
  };
  assert.equal(
    await created(
      "auth_epoch 0\nauth_service_cipher aes\nauth_allowed_ciphers aes, aes256k\nauth_preferred_cipher aes\n",
    ),
    "--create --enable-all-features --auth-service-cipher aes --auth-allowed-ciphers aes,aes256k " +
      "--auth-preferred-cipher aes --fsid F map\n",
  );
  assert.equal(await created("epoch 3\n"), "--create --enable-all-features --fsid F map\n", "before 20.2.4");
});

/** Fakes a disk of 1000 MB with `free` MB available, on which each store takes 40 MB. */
const disk = (free: number) =>
  `du() { echo "40\t$3"; }
stat() { case "$*" in *%b*) echo "1000 * 1048576 / 20971520" ;; *) echo ${free} ;; esac; }
`;

Deno.test("a snapshot that leaves no room for the monitor is not made", async () => {
  await using host = new Host();
  const dir = store(host, "ceph/mon/ceph-n1", {});
  const room = (mb: number) => run(host, `${disk(mb)}ceph_has_room ${dir} /kept 2`);
  assert.deepEqual([(await room(130)).code, (await room(129)).code], [0, 1]);
  const { code, err } = await run(host, `${disk(129)}ceph_backup n1 ${host.path("kept/store.tgz")}`);
  assert.deepEqual([code, err.replace(host.root, "")], [
    1,
    "a snapshot of the store needs 130 MB in /kept, and 129 MB are free: free some space there, or set " +
    "`policy.backup: false`\n",
  ]);
});

Deno.test("a snapshot that is cut off leaves no copy of the keys", async () => {
  await using host = new Host();
  store(host, "ceph/mon/ceph-n1", {});
  const backup = (tar: string) =>
    run(
      host,
      `${disk(900)}ceph_about() { echo version=1; }\ntar() { : >"$6"; ${tar}; }\nceph_backup n1 ${
        host.path("kept/store.tgz")
      }`,
    );
  assert.equal((await backup("exit 143")).code, 143);
  assert.deepEqual(host.list("kept"), []);
  assert.notEqual((await backup("return 2")).code, 0);
  assert.deepEqual(host.list("kept"), []);
  assert.equal((await backup("true")).code, 0);
  assert.deepEqual(host.list("kept"), ["store.tgz"]);
});

Deno.test("a monitor that deletes a table while it is packed does not spoil the snapshot", async () => {
  await using host = new Host();
  store(host, "ceph/mon/ceph-n1", {});
  host.write("ceph/mon/ceph-n1/store.db/000050.sst", new Uint8Array(8 << 20));
  const table = host.path("ceph/mon/ceph-n1/store.db/000050.sst");
  // The fake gzip deletes the table file after tar has read its first part.
  host.program("gzip", `head -c 1000000; rm -f ${table}; cat`);
  const kept = host.path("kept/store.tgz");
  const { code, err } = await run(
    host,
    `${disk(900)}ceph_about() { echo version=1; }\nceph_backup n1 ${kept} && tar -tf ${kept}`,
  );
  assert.deepEqual([code, err], [0, ""]);
  assert.ok(!host.list("ceph/mon/ceph-n1/store.db").includes("000050.sst"));
});

Deno.test("a recovery checks for free space first, and deletes a store that it could not prepare", async () => {
  await using host = new Host();
  store(host, "ceph/mon/ceph-n1", {});
  const ready = (free: number, agree: string) =>
    run(
      host,
      `${disk(free)}chown() { :; }
ceph_log_end() { echo 5 0; }
ceph_fsid() { echo 9b34; }
ceph_ciphers_of() { :; }
ceph_give_key() { :; }
ceph_agree() { : >"$1.map"; ${agree}; }
ceph_force_full_sync() { :; }
ceph_alone() { :; }
ceph_ready n1 '[v2:10.0.0.11:3300]'`,
    );
  assert.match((await ready(89, "true")).err, /^to begin again needs 90 MB in .*, and 89 MB are free: /);
  assert.equal((await ready(90, "false")).code, 1);
  assert.deepEqual(host.list("ceph/mon"), ["ceph-n1"]);
  await ready(90, "sh -c 'kill -9 $PPID'");
  assert.ok(!host.list("ceph/mon").includes("ceph-n1.quorate-next"), "half a store never lies ready");
  assert.equal((await ready(90, "true")).code, 0);
  assert.deepEqual(host.list("ceph/mon"), ["ceph-n1", "ceph-n1.quorate-next"]);
});

Deno.test("the monitor of a preflight exits with its shell, also if that is killed", async () => {
  await using host = new Host();
  const { code } = await run(
    host,
    "sleep 120 >/dev/null 2>&1 &\necho $! >pid\nceph_guard $!\nkill -0 $(cat pid) && kill -9 $$",
  );
  const pid = host.read("pid").trim();
  assert.equal(code, 137, "the monitor ran until the shell was killed");
  const runs = async () => (await host.sh(`grep -q '^State:.[^Z]' /proc/${pid}/status`)).code === 0;
  const deadline = Date.now() + 30_000;
  while (await runs()) {
    assert.ok(Date.now() < deadline, "the monitor still runs");
    await new Promise((done) => setTimeout(done, 100));
  }
});

Deno.test("a monitor is not removed if the quorum has changed since the check", async () => {
  await using host = new Host();
  host.write("run/ceph/ceph-mon.n1.asok", "");
  const remove = async (
    state: string,
    elections: readonly [number, number],
    word = "remove",
    judged = "",
  ) => {
    host.write("election", `${elections[0]}`);
    host.write("asked", "");
    const { code, err } = await run(
      host,
      `ceph_socket() { printf '"election_epoch": %s,\\n"state": "${state}",\\n' "$(cat election)"; }
ceph_ask() { shift 3; echo "$*" >>asked; [ "$1" != log ] || echo ${elections[1]} >election; }
ceph_do '[v2:10.0.0.11:3300]' mon ${word} n2 ${judged}`,
    );
    return [code, err.trim(), host.read("asked").split("\n").includes(`mon ${word} n2`)];
  };
  assert.deepEqual(await remove("peon", [8, 8]), [0, "", true]);
  assert.deepEqual(await remove("leader", [8, 10]), [1, "the monitors have just elected a leader", false]);
  assert.deepEqual(await remove("peon", [8, 8], "remove", "8"), [0, "", true]);
  assert.deepEqual(await remove("peon", [8, 8], "remove", "6"), [
    1,
    "the monitors have just elected a leader",
    false,
  ]);
  assert.deepEqual(await remove("electing", [8, 8]), [1, "the monitor here is in no quorum", false]);
  assert.deepEqual(await remove("peon", [8, 10], "getmap"), [0, "", true], "what changes nothing");
});

Deno.test("a monitor is not restarted if another has failed since the check", async () => {
  await using host = new Host();
  const spare = async (state: string, election: number, answers: boolean, waited = 0) => {
    const { code, err } = await run(
      host,
      `ceph_socket() { printf '"election_epoch": ${election},\\n"state": "${state}",\\n'; }
ceph_ask() { ${answers}; }
quorate_waited=${waited}
ceph_is_spare n1 '[v2:10.0.0.11:3300]' 8`,
    );
    return [code, err.trim().split("\n").at(-1)];
  };
  const no = [1, "the others cannot spare n1 now"];
  assert.deepEqual(await spare("peon", 8, true), [0, ""]);
  assert.deepEqual(await spare("leader", 10, true), no, "another election");
  assert.deepEqual(await spare("leader", 8, false), no, "one of them does not answer");
  assert.deepEqual(await spare("probing", 8, false), [0, ""], "nobody misses it");
  assert.deepEqual(await spare("peon", 10, false, 5), [0, ""], "it has restarted, and is asked after");
});

Deno.test("ceph_rejoin requires a store that knows only the two monitors, and adds the joining one to its map", async () => {
  await using host = new Host();
  loadsOverride(host, "n2");
  const rejoin = async (numbers: Readonly<Record<string, bigint>>, ...monitors: readonly string[]) => {
    store(host, "ceph/mon/ceph-n2", { "mkfs-monmap": 0n, ...numbers });
    list(host, monitors.map((name) => `mon.${name}`).join("\n1: [v2:10.0.0.12:3300/0] "));
    const { code, err } = await run(host, "ceph_rejoin n2 n1 '[v2:10.0.0.12:3300]'");
    return [code, err.trim().replace(/.*(?=knows|takes)/, "")];
  };
  const copied = { "monmap-last_committed": 1n, "monmap-1": 0n };
  assert.deepEqual(await rejoin({}, "n1"), [0, ""]);
  assert.deepEqual(await rejoin({}, "n1", "n3", "n2"), [1, "knows other monitors than n2 and n1"]);
  assert.deepEqual(await rejoin(copied, "n1", "n2"), [0, ""]);
  assert.deepEqual(
    await rejoin(copied, "n1"),
    [1, "takes no list with n2: map already contains it"],
    "the list that it has copied lacks it",
  );
  host.write("ceph/mon/ceph-n2/store.db/broken", "");
  assert.notEqual((await run(host, "ceph_rejoin n2 n1 ''")).code, 0);
});

Deno.test("a new monitor may start at boot once it is in the quorum, and not before", async () => {
  await using host = new Host();
  host.unit({ LoadState: "loaded", UnitFileState: "disabled" });
  const joined = async (state: string) => {
    const said = `ceph_socket() { echo '"state": "${state}",'; }`;
    assert.equal((await run(host, `${said}\nceph_joined storage n4`)).code, 0);
    return host.calls().filter((call) => call.startsWith("enable")).length;
  };
  assert.equal(await joined("peon"), 0, "a person may have disabled a monitor that has joined long ago");
  host.write("state/storage/joining", "quorate=1\n");
  assert.equal(await joined("probing"), 0);
  assert.deepEqual(host.list("state/storage"), ["joining"]);
  assert.equal(await joined("peon"), 1);
  assert.deepEqual(host.list("state/storage"), []);
});

Deno.test("the latch of a wiped monitor records its new store at once, and keeps its other fields", async () => {
  await using host = new Host();
  host.write("data/store.db/IDENTITY", "77aa");
  const relatch = `ceph_relatch storage ${host.path("data")}`;
  assert.equal((await run(host, relatch)).code, 0, "where there is no latch, none is made");
  host.write("state/storage/latch", "quorate=1\nstore=5f0e\nmemberId=n1\n");
  assert.equal((await run(host, relatch)).code, 0);
  assert.equal(host.read("state/storage/latch"), "quorate=1\nmemberId=n1\nstore=77aa\n");
});

Deno.test("a backup counts the entries that operators have stored, and nothing if they cannot be listed", async () => {
  await using host = new Host();
  store(host, "ceph/mon/ceph-n1", {});
  const counted = async (tool: string) => {
    host.program("ceph-kvstore-tool", tool);
    const files = `${host.path("kept/store.tgz")} ${host.path("kept/contents")}`;
    const { code, err } = await run(
      host,
      `${disk(900)}ceph_about() { echo version=1; }\nceph_backup n1 ${files}`,
    );
    assert.deepEqual([code, err], [0, ""]);
    return host.read("kept/contents");
  };
  const lists = (keys: string) => `printf 'mon_config_key\\t%s\\n' ${keys}`;
  const own = "config-history/1/ device/sda mgr/crash/crash/1";
  assert.equal(await counted(lists(`${own} config/mon/public_network dm-crypt/osd/1/luks`)), "2\n");
  assert.equal(await counted(lists(own)), "0\n");
  assert.equal(await counted("exit 1"), "");
});

Deno.test("a monitor whose binary is empty is not stopped", async () => {
  await using host = new Host();
  const dir = store(host, "ceph/mon/ceph-n1", {});
  const check = () =>
    run(host, `node=n1 dir=${dir} pid='' unit=u\nceph_settings() { :; }\nceph_can_return n1`);
  host.program("ceph-mon", "echo ceph version 16.2.15");
  assert.equal((await check()).code, 0);
  host.write("bin/ceph-mon", "");
  const { code, err } = await check();
  assert.notEqual(code, 0);
  assert.match(err, /could not start again: \S+ceph-mon reports no version/);
});

// https://docs.ceph.com/en/latest/cephadm/operations/#data-location
Deno.test("the directory of an OSD is found, even if it is not activated or cephadm has deployed it", async () => {
  for (const osd of ["ceph/osd/ceph-12", "ceph/9b346361-520e-44df-a74a-b98a27d6d72e/osd.3"]) {
    await using host = new Host();
    host.write("ceph/osd/lost+found/x", "");
    assert.equal((await run(host, "quorate_has_osds")).code, 1);
    assert.equal((await run(host, `mkdir -p ${host.path(osd)}; quorate_has_osds`)).code, 0, osd);
  }
});

Deno.test("without awk, a recovery names the missing program, and does not blame the store", async () => {
  await using host = new Host();
  const { code, err } = await run(host, `PATH=${host.path("bin")}; ceph_can_begin ${host.path("data")}`);
  assert.equal(code, 1);
  assert.match(err, /^awk is not installed/);
});
