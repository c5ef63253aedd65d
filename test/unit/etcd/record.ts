/**
 * Records the logs and snapshots of real etcd versions for the tests in this folder. It needs a lab.
 * Usage: `deno run -A test/unit/etcd/record.ts 3.6 3.7 …`
 *
 * - `logs/VERSION-default.hex`: the log of a package's default instance over several starts.
 * - `logs/VERSION-TERM-INDEX.gz`: a log with writes.
 * - `logs/upgraded-TERM-INDEX.gz`: a log that 3.5, 3.6 and 3.7 wrote in turn.
 * - `snapshots/VERSION-REVISION.gz`: a snapshot.
 *
 * @module
 */
import { type EtcdVersion, etcdVersion, type Lab, labUp } from "../../hosts/mod.ts";
import { listOf, objectOf, parseJson } from "../../../plugins/etcd/check/json.ts";

const DATA = "/var/lib/etcd/default";

const store = async (path: string, bytes: Uint8Array<ArrayBuffer>): Promise<void> => {
  const packed = new Blob([bytes]).stream().pipeThrough(new CompressionStream("gzip"));
  await Deno.writeFile(new URL(`${path}.gz`, import.meta.url), packed);
};

/** Downloads a file from n1. With `cut`, all trailing zero bytes except one are removed. */
async function fetched(lab: Lab, file: string, zeros: "kept" | "cut"): Promise<Uint8Array<ArrayBuffer>> {
  const bytes = Uint8Array.fromBase64(await lab.must("n1", `gzip -c ${file} | base64 -w0`));
  const whole = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"));
  const all = new Uint8Array(await new Response(whole).arrayBuffer());
  return zeros === "kept" ? all : all.slice(0, all.findLastIndex((byte) => byte !== 0) + 2);
}

const write = (lab: Lab, count: number): Promise<string> =>
  lab.must("n1", `export ETCDCTL_API=3; for i in $(seq ${count}); do etcdctl put key$i "$(seq $i)"; done`);

/** Saves the log of a stopped member. The file name has the last term and index, as etcd reported them. */
async function storeLog(lab: Lab, name: string): Promise<void> {
  const answer = await lab.must("n1", "ETCDCTL_API=3 etcdctl endpoint status -w json");
  const [told] = listOf(parseJson(answer));
  const { raftTerm, raftIndex } = objectOf(objectOf(told).Status);
  await lab.must("n1", "systemctl stop etcd");
  await store(
    `logs/${name}-${raftTerm}-${raftIndex}`,
    await fetched(lab, `${DATA}/member/wal/0*.wal`, "cut"),
  );
}

async function record(etcd: EtcdVersion): Promise<void> {
  await using lab = await labUp({ name: "record", hosts: 1, etcd, pristine: "stopped" });
  const version = (await lab.must("n1", "etcd --version")).split(/\s+/)[2] ?? "";
  await lab.must(
    "n1",
    "systemctl start etcd; systemctl kill -s KILL etcd; sleep 1; systemctl restart etcd; systemctl stop etcd",
  );
  const log = await fetched(lab, `${DATA}/member/wal/0*.wal`, "cut");
  const lines = log.toHex().match(/.{1,110}/g) ?? [];
  await Deno.writeTextFile(new URL(`logs/${version}-default.hex`, import.meta.url), `${lines.join("\n")}\n`);
  await lab.must("n1", "systemctl start etcd");
  await write(lab, 40);
  await lab.must("n1", "ETCDCTL_API=3 etcdctl snapshot save /root/snapshot");
  await store(`snapshots/${version}-41`, await fetched(lab, "/root/snapshot", "kept"));
  await storeLog(lab, version);
}

async function recordUpgrade(): Promise<void> {
  await using lab = await labUp({ name: "record", hosts: 1, etcd: "3.5", pristine: "running" });
  await write(lab, 5);
  for (const next of ["3.6", "3.7"] as const) {
    await lab.installEtcd("n1", next);
    await lab.must("n1", "systemctl restart etcd");
    await write(lab, 5);
  }
  await storeLog(lab, "upgraded");
}

for (const text of Deno.args) {
  const version = etcdVersion(text);
  if (version === undefined) throw new Error(`There is no etcd ${text}`);
  await record(version);
}
if (Deno.args.length === 0) await recordUpgrade();
