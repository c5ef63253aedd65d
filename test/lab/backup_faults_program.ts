/**
 * `backup_faults_program.ts LAB_DIR ADDRESS DIR` interrupts copies to that SSH host, and fills DIR, which is a small file system.
 * It runs on the management side of a lab; see backup_hosts_test.ts.
 *
 * @module
 */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { sshDirectory } from "../../src/features/backup/copy_over_ssh.ts";
import { directory } from "../../src/features/backup/copy_to_directory.ts";
import { localBackups, readRecord } from "../../src/features/backup/records.ts";
import { reasonOf } from "../../src/state/state_error.ts";
import { sshFleet } from "../../src/ssh/mod.ts";
import { manager } from "../files/features/backup/manager.ts";

const [lab, host = "", small = ""] = Deno.args;
const MIB = 1024 ** 2;
const ssh = { user: "root", identityFiles: [`${lab}/id_ed25519`], knownHosts: [`${lab}/known_hosts`] };
using m = manager();
const fleet = sshFleet([{ name: host, host, ssh }]);

/** Yields 16 MiB. `midway` is called after 12 MiB. */
async function* chunks(midway: () => unknown = () => {}): AsyncGenerator<Uint8Array> {
  for (let i = 0; i < 16; i++) {
    if (i === 12) await midway();
    yield new Uint8Array(MIB).fill(i);
  }
}

async function copied(
  path: string,
  source: AsyncIterable<Uint8Array>,
  stop?: AbortSignal,
  client?: "built-in",
) {
  const backups = { ...m.backups, ssh: { ...ssh, ...client && { client } } };
  await using target = sshDirectory(`ssh://${host}${path}`, backups, stop);
  const result = await target.write("copy", source).then(() => "stored", reasonOf);
  await using listed = sshDirectory(`ssh://${host}${path}`, backups);
  return [result, ...await listed.list()].join(" ").trim();
}

assert.equal(await copied("/srv/piped", chunks()), "stored copy");
assert.equal(await copied("/srv/built-in", chunks(), undefined, "built-in"), "stored copy");
assert.match(await copied("/srv/small", chunks()), /No space left on device$/);
assert.equal(await copied("/srv/failed", chunks(() => assert.fail("no source"))), "no source");

const writer = `$(find /proc/[0-9]*/fd -lname '/srv/*/copy.part' 2>/dev/null | cut -d/ -f3)`;
const onHost = (script: string) => fleet.run(host, script, { timeoutMs: 60_000 });
// The parent of the process that writes the file is the sshd of that connection.
const disconnect = () => onHost(`kill -KILL $(cut -d' ' -f4 /proc/${writer}/stat)`);
assert.match(await copied("/srv/lost", chunks(disconnect)), /^the connection was lost: [^.]*closed$/);

const stop = new AbortController();
const hang = async () => {
  await onHost(`kill -STOP ${writer}`);
  setTimeout(() => stop.abort(), 200);
};
assert.equal(await copied("/srv/stalled", chunks(hang), stop.signal), "stopped");
await fleet.close();

await assert.rejects(directory(small, m.backups).write("copy", chunks()), /No space left/);
assert.deepEqual([...Deno.readDirSync(`${small}/metadata`)], []);

// Test a full disk under the snapshots folder.
Object.assign(m.backups, { folder: `${small}/snapshots` });
const code = await m.stream(async (begin) => {
  const file = await begin();
  try {
    for await (const chunk of chunks()) await file.write(chunk);
    await file.keep(1);
  } finally {
    await file.drop();
  }
});
assert.deepEqual([code, readRecord(m.backups).backup.failure?.why], [
  1,
  "no room is left on that file system",
]);
// The copy may have created its folder before the disk was full.
const inShare = readdirSync(m.share, { recursive: true }).filter((name) => name !== "metadata");
assert.deepEqual([localBackups(m.backups), inShare], [[], [".quorate-copies"]]);
