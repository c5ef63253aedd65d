/** Leases are read from databases that etcd has written, and their revocations are appended to a log. */
import assert from "node:assert/strict";
import { gunzipSync } from "node:zlib";
import { etcdShell } from "../../../plugins/etcd/shell.ts";
import { shellFor } from "../../../src/node/shell.ts";
import type { Host, Ran } from "../../unit/node/host.ts";
import { onHost } from "../node/on_host.ts";

const recorded = (name: string): Uint8Array =>
  gunzipSync(Deno.readFileSync(new URL(`../../unit/etcd/${name}.gz`, import.meta.url)));
const run = (host: Host, command: string): Promise<Ran> => host.sh(shellFor(command, etcdShell) + command);

/**
 * Writes a database and a log that ends at index 50. Both databases in `leases/` have the lease ids -5 (900
 * s) and 300 (a day). All other leases last 600 s.
 */
function writeData(host: Host, database: Uint8Array): void {
  host.write("data/member/snap/db", database);
  host.write("data/member/wal/0000000000000000-0000000000000000.wal", recorded("logs/3.5.30-5-50"));
}

const databases = [
  { name: "leases/2", seconds: 899, revoked: 0, total: 2 },
  { name: "leases/2", seconds: 900, revoked: 1, total: 2 },
  { name: "leases/302", seconds: 600, revoked: 300, total: 302 },
  { name: "snapshots/3.7.4-41", seconds: 600, revoked: 0, total: 0 },
];

for (const { name, seconds, revoked, total } of databases) {
  onHost.test(`etcd_revoke_in_log appends ${revoked} entries for ${name} and ${seconds} s`, async (host) => {
    writeData(host, recorded(name));
    const { out, err } = await run(
      host,
      `etcd_revoke_in_log data ${seconds} && etcd_read_end data && echo $etcd_short_count $etcd_lease_count $etcd_end_index`,
    );
    assert.equal(out, `${revoked} ${total} ${50 + revoked}\n`, err);
  });
}

onHost.test("etcd_stored_leases keeps all bits of a negative id", async (host) => {
  writeData(host, recorded("leases/2"));
  const { out } = await run(host, "etcd_stored_leases data/member/snap/db");
  assert.equal(out, "86400 172 2\n900 251 255 255 255 255 255 255 255 255 1\n");
});

onHost.test("etcd_revoke_in_log fails for a database that it cannot read", async (host) => {
  writeData(host, recorded("leases/302").subarray(0, 8192));
  const { code, err } = await run(host, "etcd_revoke_in_log data 600");
  assert.equal(code, 1);
  assert.match(err, /leases in the database cannot be read/);
});

const leftovers = [
  {
    name: "leases/302",
    behaviour: "fails if etcd keeps expired leases",
    code: 1,
    message: /has not revoked 301/,
  },
  {
    name: "leases/2",
    behaviour: "warns if etcd ignores only negative ids",
    code: 0,
    message: /^warning: .* negative/,
  },
];

for (const { name, behaviour, code, message } of leftovers) {
  onHost.test(`etcd_replay_without_expired ${behaviour}`, async (host) => {
    writeData(host, recorded(name));
    const ran = await run(
      host,
      "etcd_replay() { :; }; etcd_expired_seconds=900; etcd_replay_without_expired etcd data etcd",
    );
    assert.equal(ran.code, code, ran.err);
    assert.match(ran.out + ran.err, message);
  });
}
