/**
 * Recovery data that was prepared before the fences is reused after them, if its source data has not changed.
 */
import assert from "node:assert/strict";
import { etcdShell } from "../../../plugins/etcd/shell.ts";
import { nodeShell } from "../../../src/node/shell.ts";
import { Host } from "../../unit/node/host.ts";

/**
 * Stubs that replace a real etcd. One prepares the recovery data, and the other reports whether the unit is
 * stopped.
 */
const STUBS = `
etcd_make_ready() { echo made; rm -rf "$2.quorate-next"; mkdir -p "$2.quorate-next/member" && [ "$fails" != yes ]; }
quorate_stopped() { [ "$runs" != yes ]; }
`;
const words = (host: Host, token = "token") => `etcd ${host.path("data")} etcd n1 http://n1:2380 ${token}`;

async function ran(host: Host, script: string): Promise<string> {
  const { out, err } = await host.sh(`${nodeShell}\n${etcdShell}\n${STUBS}\n${script}\n`);
  assert.equal(err, "");
  return out.replaceAll("\n", " ").trim();
}

Deno.test("prepared recovery data is reused, unless the source has changed or another cluster is wanted", async () => {
  for (
    const [between, token, made] of [
      ["", "token", "made"],
      ["sleep 0.01; echo more >>$data/member/wal/1.wal", "token", "made made"],
      ["", "another", "made made"],
    ] as const
  ) {
    await using host = new Host();
    host.write("data/member/wal/1.wal", "log");
    const script = `data=${host.path("data")}; etcd_rehearse ${words(host)}; ${between}
      etcd_ready_disk ${words(host, token)}; ls -A $data.quorate-next`;
    assert.equal(await ran(host, script), `${made} member`, `${between} ${token}`);
  }
});

Deno.test("the copy of a running member is used if its database was at rest, and its log has not changed", async () => {
  for (
    const [during, between, made] of [
      [":", "echo vote >>$data/member/wal/1.wal", "made"],
      [":", "index=8", "made made"],
      [":", "term=3", "made made"],
      [":", "mkdir $data/member/snap; : >$data/member/snap/3-9.snap", "made made"],
      ["echo 6 >$data/commits", ":", "made made"],
      ["rm $data/commits", ":", "made made"],
    ]
  ) {
    await using host = new Host();
    host.write("data/member/wal/1.wal", "log");
    host.write("data/commits", "5\n");
    const script = `data=${host.path("data")} term=2 index=7
      etcd_read_end() { etcd_end_term=$term etcd_end_index=$index; }
      etcd_database_commits() { cat $data/commits; }
      etcd_make_ready() { echo made; mkdir -p $data.quorate-next/member; [ $runs = no ] || ${during}; }
      runs=yes; etcd_rehearse ${words(host)}; ${between}
      runs=no; etcd_ready_disk ${words(host)}`;
    assert.equal(await ran(host, script), made, `${during} ${between}`);
  }
});

Deno.test("a failed rehearsal of a recovery leaves no files", async () => {
  await using host = new Host();
  host.write("data/member/wal/1.wal", "log");
  const next = `ls -A ${host.path("data")}.quorate-next 2>&1 | tail -n 1`;
  assert.match(await ran(host, `fails=yes; etcd_rehearse ${words(host)} || ${next}`), /^made .*No such file/);
});

Deno.test("a recovery stops if etcd had to truncate the log, because acknowledged writes may be lost", async () => {
  await using host = new Host();
  host.write("data/member/wal/1.wal", "log");
  const whole = () => host.sh(`${nodeShell}\n${etcdShell}\netcd_whole ${host.path("data")} etcd\n`);
  assert.equal((await whole()).code, 0);
  host.write("data/member/wal/1.wal.broken", "log");
  const { code, err } = await whole();
  assert.equal(code, 1);
  assert.match(err, /the end of the log is torn: `systemctl start/);
});

Deno.test("a failed replay reports the error of this attempt, not of an earlier one", async () => {
  await using host = new Host();
  const log = host.write("quorate-replay-etcd.log", "no such file\n");
  host.program("systemd-run", `printf '%s\\n' 'crc mismatch' 'goroutine 1 [running]:' >>${log}; exit 1\n`);
  const { code, err } = await host.sh(`${nodeShell}\n${etcdShell}
    quorate_scratch_network() { :; }
    etcd_replay etcd.service /copy etcd\n`);
  assert.equal(code, 1);
  assert.match(err, /^crc mismatch\netcd cannot replay its log: try `quorate restore`/);
});
