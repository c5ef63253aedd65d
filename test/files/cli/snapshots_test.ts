/** Tests `quorate snapshots` on the snapshot files in the state directory. */
import assert from "node:assert/strict";
import { gunzipSync } from "node:zlib";
import { backupName, manifestText } from "../../../src/features/backup/manifest.ts";
import { emptyFolder, type Folder, unreachable, withConfig } from "./run.ts";

const packed = await Deno.readFile(new URL("../../unit/etcd/snapshots/3.5.30-71.gz", import.meta.url));
const bytes = new Uint8Array(gunzipSync(packed));
const name = (day: number, end = "") => `snapshot-2026010${day}T000000000Z.snapshot${end}`;

async function withSnapshots(folder: Folder, config = unreachable): Promise<string> {
  const dir = `${folder.dir}/state/snapshots/metadata`;
  await Deno.mkdir(dir, { recursive: true });
  await folder.write("quorate.yaml", config);
  await Deno.writeFile(`${dir}/${name(1)}`, bytes);
  await Deno.writeFile(`${dir}/${name(2)}`, bytes.subarray(0, 10_000));
  await Deno.writeFile(`${dir}/${name(3, ".part")}`, bytes.subarray(0, 10));
  await Deno.writeTextFile(`${dir}/notes.txt`, "somebody else's");
  return dir;
}

emptyFolder.test("snapshots lists what is kept, the newest first, and names what is damaged", async (folder) => {
  const dir = await withSnapshots(folder);
  const { code, out } = await folder.run("snapshots", "-o", "json");
  assert.equal(code, 0);
  const { schemaVersion, services: [service] } = JSON.parse(out);
  assert.equal(schemaVersion, 1);
  assert.deepEqual([service.name, service.plugin], ["metadata", "etcd"]);
  const [part, torn, whole] = service.snapshots;
  assert.deepEqual([part.path, part.damage], [`${dir}/${name(3, ".part")}`, "its download is incomplete"]);
  assert.match(torn.damage, /cut off/);
  assert.deepEqual([whole.revision, whole.bytes, whole.damage], ["71", bytes.length, undefined]);
  assert.equal(whole.taken, "2026-01-01T00:00:00.000Z");
  const text = (await folder.run("snapshots")).out;
  assert.match(text, /^metadata \(etcd\): 3 kept\n/);
  assert.match(text, /24\.0 KiB|24 KiB/);
  assert.match(text, new RegExp(`! ${dir}/${name(2)}: it was cut off`));
  assert.doesNotMatch(text, /notes\.txt/);
});

withConfig.test("snapshots reports an empty list, and rejects an unknown service as a usage error", async (folder) => {
  const out = "metadata (etcd): no snapshot is kept\n";
  assert.deepEqual(await folder.run("snapshots"), { code: 0, out, err: "" });
  assert.equal((await folder.run("snapshots", "other")).code, 64);
});

emptyFolder.test("snapshots reads policy.backup.dir if the config sets it", async (folder) => {
  const dir = await withSnapshots(folder);
  await Deno.rename(`${folder.dir}/state/snapshots`, `${folder.dir}/backups`);
  const config = unreachable.replace("policy: { ", `policy: { backup: { dir: ${folder.dir}/backups }, `);
  await folder.write("quorate.yaml", config);
  const { out } = await folder.run("snapshots");
  assert.match(out, /3 kept/);
  assert.ok(!out.includes(dir));
});

emptyFolder.test("snapshots marks the backup and the copy from before a mass deletion, as 0.9.0 stored them", async (folder) => {
  const share = `${folder.dir}/share`;
  const backup = `backup: { every: 1d, copyTo: [${share}] }`;
  const dir = await withSnapshots(folder, unreachable.replace("policy: { ", `policy: { ${backup}, `));
  await Deno.mkdir(`${share}/metadata`, { recursive: true });
  const names = [1, 2, 3, 4].map((day) => backupName(false, Date.UTC(2026, 1, day)));
  const digest = { bytes: bytes.length, sha256: "0".repeat(64) };
  for (const [index, entries] of [1000, 1000, 0, 150].entries()) {
    const name = names[index] ?? "";
    const about = { service: "metadata", plugin: "etcd", clusterId: "c", node: "n1", verified: false };
    const manifest = { format: 1, name, ...about, entries, ...digest } as const;
    await Deno.writeFile(`${dir}/${name}.snapshot`, bytes);
    await Deno.writeTextFile(`${dir}/${name}.json`, manifestText(manifest));
    // The target was down during the deletion.
    if (index === 1 || index === 2) continue;
    await Deno.writeFile(`${share}/metadata/${name}.snapshot.zst`, bytes);
    const copy = { suffix: ".snapshot.zst", ...digest };
    await Deno.writeTextFile(`${share}/metadata/${name}.json`, manifestText({ ...manifest, copy }));
  }
  const expected = [`${dir}/${names[1]}.snapshot`, `${share}/metadata/${names[0]}.snapshot.zst`];
  const { services: [{ snapshots, copies }] } = JSON.parse((await folder.run("snapshots", "-o", "json")).out);
  const marked = [...snapshots, ...copies].filter((one) => one.beforeMassDeletion).map(({ path }) => path);
  assert.deepEqual(marked, expected);
  const text = (await folder.run("snapshots")).out;
  assert.deepEqual(text.match(/\S+(?= \(kept: from before a mass deletion\))/g), expected);
});
