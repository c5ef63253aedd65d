/** Every temporary instance is confined, has the member's limits, and starts only if the disk and the memory suffice. */
import assert from "node:assert/strict";
import { type Lab, labUp, SMALL_JVM, zkServe } from "../hosts/mod.ts";
import { shellFor } from "../../src/node/shell.ts";
import { Site } from "./kit.ts";
import { type Managed, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const policy = { deadAfter: "0s" };

const run = (lab: Lab, host: string, command: string) =>
  lab.on(host, "sh", { stdin: shellFor(command, "") + command, timeoutMs: 120_000 });

/** Fills the disk of n1 until only `mib` MiB are free. */
const leaveFree = (lab: Lab, mib: number): Promise<string> =>
  lab.must("n1", `rm -f /filler; fallocate -l $(($(df -m --output=avail / | tail -n 1) - ${mib}))M /filler`);

/**
 * Asserts that the command fails for this reason before any fence, and leaves neither a copy nor a unit
 * behind.
 */
async function failsEarly(site: Managed, config: string, command: string, reason: RegExp): Promise<void> {
  assert.match((await site.prints(config, 1, command)).replaceAll(/\s+/g, " "), reason);
  const left = await site.lab.must(
    "n1",
    `ls -d /var/lib/quorate/*/fenced ${site.data}.quorate-[nt]e?t /run/quorate-*.log 2>/dev/null
    systemctl list-units --all --no-legend 'quorate-test*' 'quorate-replay*'`,
  );
  assert.equal(left, "");
}

furtherTest("quorate_runner_run confines a command, and reports how it has ended", async () => {
  await using lab = await labUp({ name: "runner", hosts: 1 });
  await lab.add("n2", { netAdmin: true });
  for (const host of ["n1", "n2"]) {
    for (const folder of ["/srv/a copy", "/tmp/copy", "/home/copy"]) {
      const { code, stdout, stderr } = await run(
        lab,
        host,
        `mkdir '${folder}'; quorate_runner_run quorate-t '${folder}' /run/t.log sh -c '
          for path in own /srv/other /home/other /var/lib/etcd/other; do touch "\${path}" 2>/dev/null && echo "$path"; done
          ip -o link show up | wc -l; pgrep -c sshd; cat /proc/self/oom_score_adj; printf "100%% wrong" >&2; exit 7'`,
      );
      assert.deepEqual([code, stdout, stderr], [7, "own\n1\n0\n1000\n", "100% wrong\n"], `${host} ${folder}`);
      assert.equal(await lab.must(host, `ls '${folder}'`), "own");
    }
    const limits = [
      { option: "--seconds=1", status: 124, message: /timed out after 1 s/ },
      { option: "--room=999999999", status: 125, message: /no room for a copy/ },
      { option: "--memory=99999999999", status: 125, message: /MiB of memory/ },
    ];
    for (const { option, status, message } of limits) {
      const ended = await run(lab, host, `quorate_runner_run quorate-t /srv /run/t.log ${option} sleep 999`);
      assert.equal(ended.code, status, ended.stderr);
      assert.match(ended.stderr, message);
    }
    const unpacked = await run(
      lab,
      host,
      `mkdir -p /tmp/release/data; cp /bin/touch /tmp/release/; quorate_recovers=yes
      quorate_runner_run quorate-t /tmp/release/data /run/t.log /tmp/release/touch own ../other; ls /tmp/release/data /tmp/release/other`,
    );
    assert.equal(unpacked.stdout, "/tmp/release/data:\nown\n", unpacked.stderr);
    const onOldSystemd = await run(
      lab,
      host,
      `quorate_can_isolate() { false; }
      quorate_runner_start quorate-t /srv /run/t.log --replay sh -c 'echo ready; exec sleep 999' &&
        quorate_runner_wait grep ready /run/t.log && quorate_runner_stop quorate-t`,
    );
    assert.deepEqual([onOldSystemd.code, onOldSystemd.stdout], [0, "ready\n"], onOldSystemd.stderr);
    assert.equal(await lab.must(host, "systemctl list-units --all --no-legend 'quorate-*'"), "");
  }
});

furtherTest("etcd: recover checks the disk and the memory before it runs a copy", async () => {
  await using site = await Site.up("copies-etcd", { hosts: 4, etcd: "3.5" });
  const { lab } = site;
  const config = await site.formed(["n1", "n2", "n3", "n4"], { policy });
  await lab.must(
    "n1",
    `for key in $(seq 60); do head -c 1000000 /dev/urandom | etcdctl --endpoints=${
      site.url("n1")
    } put $key; done`,
    { timeoutMs: 120_000 },
  );
  await site.put("n1", "witness", "kept");
  assert.match(await site.prints(config, 0, "backup metadata"), /verified/);
  await lab.each(["n1", "n2", "n3", "n4"], "systemctl stop etcd");
  await lab.each(["n3", "n4"], `rm -r ${site.data}/member`);
  const recover = "recover metadata --yes-lose-writes --from";

  await lab.must(
    "n1",
    "sed -E 's/^(MemAvailable|SwapFree):.*/\\1: 20480 kB/' /proc/meminfo >/run/meminfo; mount --bind /run/meminfo /proc/meminfo",
  );
  await failsEarly(site, config, `${recover} n1`, /MiB of memory, and 40 MiB are available/);
  await lab.must("n1", "umount /proc/meminfo");

  // The disk of n1 is not chosen, but only compared with the chosen disk. Another program keeps writing to
  // it.
  await leaveFree(lab, 80);
  await lab.must(
    "n1",
    "systemd-run -q -u neighbour sh -c 'while head -c 1000000 /dev/zero >/srv/file; do rm /srv/file; sleep 0.02; done'",
  );
  const output = await site.prints(site.config(["n2"], { policy }), 0, `${recover} n2`);
  assert.match(output.replaceAll(/\s+/g, " "), /whether n1 has later writes.*no room for a copy/);
  await lab.must("n1", "systemctl is-active neighbour");
  assert.equal(await site.get("n2", "witness"), "kept");
});

/** Creates 32 znodes of 3 MB, and leaves its session open. */
const LARGE_ZNODES = `
import socket, struct
link = socket.create_connection(("127.0.0.1", 2181))
text = lambda data: struct.pack(">i", len(data)) + data
def ask(request):
    link.sendall(text(request))
    return link.recv(struct.unpack(">i", link.recv(4, socket.MSG_WAITALL))[0], socket.MSG_WAITALL)
ask(struct.pack(">iqiq", 0, 0, 600000, 0) + text(bytes(16)) + bytes(1))
acl = struct.pack(">ii", 1, 31) + text(b"world") + text(b"anyone")
def create(path, data, flags):
    assert ask(struct.pack(">ii", 1, 1) + text(path) + text(data) + acl + struct.pack(">i", flags))[12:16] == bytes(4)
for number in range(32): create(b"/large%d" % number, b"x" * 3000000, 0)
create(b"/lock", b"", 1)
`;

furtherTest(
  "ZooKeeper: copies get the flags of the unit, and a recovery needs room for only two",
  async () => {
    await using site = await Ensemble.up("copies-zk", 3, "dynamic", "3.9", {
      jvm: `-Xmx48m ${SMALL_JVM} -Xlog:gc:file=/var/lib/zookeeper/gc.log`,
      settings: { maxSessionTimeout: "600000" },
    });
    const { lab } = site;
    await site.formed(THREE, { policy });
    const setFlags = (flags: string): string =>
      `sed -i -E 's/-Xmx[0-9]+m( -Djute[^ ]*)?/${flags}/' $(systemctl show -p FragmentPath --value zookeeper); systemctl daemon-reload`;
    const sufficient = setFlags("-Xmx600m -Djute.maxbuffer=0x400000");
    const restart = async (): Promise<void> => {
      await lab.each(THREE, `${sufficient}; systemctl restart zookeeper`);
      for (const host of THREE) await zkServe(lab, host);
    };
    await restart();
    await lab.must("n1", "python3", { stdin: LARGE_ZNODES, timeoutMs: 120_000 });
    const all = site.config(THREE, { policy });
    assert.match(await site.prints(all, 0, "backup coordination"), /verified/);
    for (const host of ["n2", "n3"]) await lab.kill(host);
    await lab.must("n1", `systemctl stop zookeeper; touch -d '1 hour ago' ${site.data}/version-2/log.*`);

    const config = site.config(["n1"], { policy });
    const restore = "restore coordination --yes-lose-writes --gone n2 --gone n3";
    const recover = "recover coordination --yes-lose-writes --gone n2 --gone n3";
    await lab.must("n1", setFlags("-Xmx64m -Djute.maxbuffer=0x400000"));
    await failsEarly(site, config, recover, /out of memory with -Xmx64m.*options\.jvm/);
    await lab.must("n1", setFlags("-Xmx600m"));
    await failsEarly(site, config, restore, /-Djute\.maxbuffer/);
    await lab.must("n1", sufficient);
    // The log and one snapshot fit, but not a second snapshot.
    await leaveFree(lab, 260);
    await failsEarly(site, config, recover, /no room for a copy of the data/);
    // A third snapshot would not fit.
    await leaveFree(lab, 345);
    await site.exits(config, 0, recover);
    const znodes = await site.shell(["n1"], "ls /");
    assert.equal(znodes.match(/large\d+/g)?.length, 32);
    assert.doesNotMatch(znodes, /\block,/, "the replay has restarted to end that session");
  },
);
