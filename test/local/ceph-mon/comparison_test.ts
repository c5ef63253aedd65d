/** Monitor stores at the same version are compared only by the data that Paxos replicates. */
import assert from "node:assert/strict";
import { storeComparison } from "../../../plugins/ceph-mon/check/comparison.ts";
import { Host, n1 } from "../../unit/node/host.ts";
import { monStatus, run, store } from "./host.ts";

const KEYS = { "auth\t1": 1, "mon_config_key\ta": 2, "osdmap\t7": 3, "paxos\tlast_committed": 4 };

/** The fingerprints of a store at version 40 with these keys and checksums. */
async function printsOf(
  keys: Readonly<Record<string, number>>,
  numbers: Readonly<Record<string, bigint>> = {},
) {
  await using host = new Host();
  const dir = store(host, "ceph/mon/ceph-n1", { "paxos-last_committed": 40n, ...numbers });
  const listing = host.write(
    "listing",
    Object.entries(keys).map(([key, crc]) => `${key}\t${crc}\n`).join(""),
  );
  const digest = await run(
    host,
    `sleep() { :; }
ceph_tool() { if [ "$1" = list-crc ]; then cat ${listing}; else ceph-kvstore-tool rocksdb "$ceph_work/store.db" "$@"; fi; }
ceph_digest ${dir} 1`,
  );
  return storeComparison.read({ "digest.1": digest, "digest.2": digest }, n1);
}

Deno.test("another value or a missing key gives another fingerprint at the same version", async () => {
  const { "mon_config_key\ta": _, ...fewer } = KEYS;
  const all = [await printsOf(KEYS), await printsOf({ ...KEYS, "osdmap\t7": 9 }), await printsOf(fewer)]
    .flat();
  assert.deepEqual(all.map(({ at }) => at), ["version 40", "version 40", "version 40"]);
  assert.equal(new Set(all.map(({ is }) => is)).size, 3);
});

Deno.test("a monitor's local keys do not affect its fingerprint", async () => {
  const own = {
    "monitor\telection_epoch": 5,
    "monmap\tlatest": 6,
    "osdmap\tfull_7": 7,
    "paxos\tpending_v": 8,
  };
  assert.deepEqual(await printsOf({ ...KEYS, ...own }), await printsOf(KEYS));
});

Deno.test("a listing that is cut short, or a store that is being copied, gives no fingerprint", async () => {
  assert.deepEqual(await printsOf({ "auth\t1": 1 }), []);
  assert.deepEqual(await printsOf(KEYS, { "mon_sync-in_sync": 1n }), []);
});

Deno.test("ceph_ask_digests waits for a common moment only while the quorum can commit", async () => {
  await using host = new Host();
  const samples = async (exited: string, quorum: readonly number[]): Promise<readonly string[]> => {
    const status = host.write("status", monStatus("peon", quorum));
    const stubs = `ask() { echo "$*"; }\nceph_socket() { cat ${status}; }`;
    const { out } = await run(host, `${stubs}\nceph_ask_digests /ceph-n2 '${exited}' 1 2`);
    return out.trim().split("\n").sort();
  };
  const aligned = ["digest.1 0 ceph_digest /ceph-n2 1", "digest.2 0 ceph_digest /ceph-n2 2"];
  assert.deepEqual(await samples("n3", [0, 1, 2]), ["digest.1 0 ceph_digest /ceph-n2"]);
  assert.deepEqual(await samples("n3", [0, 1]), aligned, "a quorum without it has formed since");
  assert.deepEqual(await samples("", [0, 1, 2]), aligned);
});
