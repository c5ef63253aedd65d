/** Only an error that proves damage counts as damage. The errors are those that Ceph 16.2.15 and 20.2.4 print. */
import assert from "node:assert/strict";
import { damageIn, fatalLine } from "../../../plugins/ceph-mon/check/damage.ts";
import { Host } from "../../unit/node/host.ts";
import { list, run, store } from "./host.ts";

const DAMAGED = [
  "IO error: No such file or directoryWhile open a file for random read: DB/000007.ldb: No such file or directory",
  "Corruption: Corruption: IO error: No such file or directory: While open a file for random read: DB/000017.ldb: " +
  "No such file or directory in file DB/MANIFEST-000021",
  "Corruption: file is too short (67265 bytes) to be an sstableDB/000007.sst",
  "Corruption: Bad table magic number: expected 9863518390377041911, found 0 in DB/000007.sst",
  "Corruption: block checksum mismatch: stored = 268658153, computed = 737026533, type = 4  in DB/000017.sst",
  "verify_sharding unable to list column families: IO error: No such file or directory: While opening a file for " +
  "sequentially reading: DB/MANIFEST-000021: No such file or directory",
  "Corruption: no meta-nextfile entry in descriptor",
  "Corruption: no log_file_number, next_file_number, last_sequence entry in MANIFEST in file DB/MANIFEST-000021",
  "verify_sharding unable to list column families: Corruption: CURRENT file does not end with newline",
];
const INTACT = [
  "Corruption: unknown checksum type 4 in DB/000017.sst offset 29542 size 83",
  "IO error: While open a file for random read: DB/000007.sst: Permission denied",
  "Corruption: Can't access /000007.sst: IO error: while stat a file for size: DB/000007.sst: Permission denied",
  "IO error: No space left on deviceWhile appending to file: DB/000012.sst: No space left on device",
  "IO error: While open a file for random read: DB/000007.sst: Too many open files",
  "IO error: While lock file: DB/LOCK: Resource temporarily unavailable",
];
const logged = (text: string): string => `2026-12-25T20:20:00.008+0000 7f84c4da8640 -1 ${text}\n`;
const OPEN_FAILED = logged(
  "error opening mon data directory at '/var/lib/ceph/mon/ceph-n1': (22) Invalid argument",
);

/**
 * Creates a store that Ceph's store tool fails to open with `error`. `also` is shell code that runs during
 * the attempt.
 */
function unopenable(host: Host, error: string, also = ""): string {
  const dir = store(host, "ceph/mon/ceph-n1", {});
  host.write(
    "error",
    `failed to open type ${logged(`rocksdb: ${error}`)}\nrocksdb path DB: (22) Invalid argument\n`,
  );
  host.program("ceph-kvstore-tool", `sed "s|DB/|$2/|g" ${host.path("error")} >&2; ${also}\nexit 1\n`);
  return dir;
}

Deno.test("Ceph's error on a copy of the store is classified, and reported with the real store's path", async () => {
  await using host = new Host();
  for (const error of [...DAMAGED, ...INTACT]) {
    const dir = unopenable(host, error);
    const disk = await run(host, `ceph_disk_id ${dir}`);
    assert.equal(disk.code, DAMAGED.includes(error) ? 3 : 2, error);
    assert.ok(
      disk.err.endsWith(`: ${error.replaceAll("DB/", `${dir}/store.db/`).replace(".ldb", ".sst")}\n`),
      disk.err,
    );
    assert.equal(damageIn({ disk }), disk.code === 3 ? disk.err.trim() : undefined);
  }
});

Deno.test("a store of a newer release is reported as such", async () => {
  await using host = new Host();
  const { err } = await run(host, `ceph_disk_id ${unopenable(host, INTACT[0] ?? "")}`);
  assert.match(err, /may have been written by a newer Ceph than the installed one/);
});

Deno.test("an error proves nothing if the store changed meanwhile, is of LevelDB, or has a dangling link", async () => {
  const codeOf = async (also: string, before = ":") => {
    await using host = new Host();
    const dir = unopenable(host, DAMAGED[0] ?? "", also.replace("DIR", host.path("ceph/mon/ceph-n1")));
    return (await run(host, `cd ${dir} && ${before}\nceph_disk_id ${dir}`)).code;
  };
  assert.equal(await codeOf(""), 3);
  assert.equal(await codeOf(": >DIR/store.db/000013.sst"), 2);
  assert.equal(await codeOf("", "echo leveldb >kv_backend"), 2);
  assert.equal(await codeOf("", "ln -s /nowhere store.db/000007.sst"), 2);
});

Deno.test("keys in a corrupt block look missing, and the store passes neither for blank nor for unused", async () => {
  await using host = new Host();
  const dir = store(host, "ceph/mon/ceph-n1", { "mkfs-monmap": 0n });
  list(host, "mon.n1");
  const codes = async (listing: string) => {
    const tool =
      `ceph_tool() { case $1 in set) ;; list) ${listing} ;; *) ceph-kvstore-tool rocksdb "$ceph_work/store.db" "$@" ;; esac; }`;
    const found: number[] = [];
    for (const command of ["ceph_disk_id", "ceph_is_unused", "ceph_log_end", "ceph_is_whole"]) {
      found.push((await run(host, `${tool}\n${command} ${dir}`)).code);
    }
    return found;
  };
  assert.deepEqual(await codes("printf 'mkfs\\tmonmap\\nzzz\\tend\\n'"), [0, 0, 2, 0]);
  assert.deepEqual(await codes("printf 'mkfs\\tmonmap\\n'"), [3, 3, 3, 3]);
  assert.deepEqual(await codes("true"), [3, 3, 3, 3], "the first block");
  assert.deepEqual(await codes("printf 'mkfs\\tmonmap\\n'; return 124"), [0, 0, 2, 0], "a slow disk");
});

Deno.test("the fatal line of a failed start is its cause, and is judged like the tool's error", () => {
  for (const error of [...DAMAGED, ...INTACT]) {
    assert.deepEqual(fatalLine(logged(`rocksdb: ${error}`) + OPEN_FAILED), {
      line: `rocksdb: ${error.replace(".ldb", ".sst")}`,
      damaged: DAMAGED.includes(error),
    });
  }
  assert.equal(fatalLine(OPEN_FAILED)?.damaged, false);
  assert.equal(fatalLine(""), undefined);
});

Deno.test("the fatal line of a crash is found among its stack traces", () => {
  const crash = (cause: string): string =>
    `    -1> ${
      logged("./src/kv/RocksDBStore.cc: In function 'virtual int RocksDBStore::get()' thread 7f90")
    }` +
    `./src/kv/RocksDBStore.cc: 1934: ${cause}\n ceph version 16.2.15 pacific (stable)\n 1: main()\n` +
    `     0> ${logged("*** Caught signal (Aborted) **")} in thread 7f902dd92640 thread_name:ceph-mon\n`;
  const line =
    "block checksum mismatch: expected 340187094, got 2639283302  in /db/000007.sst offset 0 size 4085";
  assert.deepEqual(fatalLine(crash(`ceph_abort_msg("${line}")`)), { line, damaged: true });
  assert.deepEqual(fatalLine(crash("FAILED ceph_assert(r == 0)")), {
    line: "FAILED ceph_assert(r == 0)",
    damaged: false,
  });
});

Deno.test("neither an earlier start nor a client's words prove damage", () => {
  const earlier = `${
    logged(`rocksdb: ${DAMAGED[2]}`)
  }Started ceph-mon@n1.service - Ceph cluster monitor daemon.\n`;
  assert.equal(fatalLine(earlier + OPEN_FAILED)?.damaged, false);
  const audit =
    "    -9> 2026-12-25T20:20:00.008+0000 7f84c4da8640  0 log_channel(cluster) log [INF] : checksum mismatch\n";
  assert.equal(fatalLine(audit + OPEN_FAILED)?.damaged, false);
});
