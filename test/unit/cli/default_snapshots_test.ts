/** The default of `restore` if a cluster and its copy both have snapshots. */
import assert from "node:assert/strict";
import { defaultSnapshots, type MeantCluster } from "../../../src/cli/default_snapshots.ts";
import type { Copy } from "../../../src/features/backup/copies.ts";
import type { SnapshotKept } from "../../../src/state/snapshots.ts";

const nameOn = (day: number): string => `backup-2027010${day}T000000000Z`;
const local = (folder: string, day: number): SnapshotKept => ({
  path: `/${folder}/${nameOn(day)}.snapshot`,
  takenMs: Date.UTC(2027, 0, day),
  size: 1,
  unfinished: false,
});
const remote = (clusterId: string, day: number): Copy =>
  ({ url: `/share/${nameOn(day)}.snapshot.zst`, manifest: { name: nameOn(day), clusterId } }) as Copy;

const original: MeantCluster = { isUnconfirmedCopy: false, otherIds: ["copy"] };
const copy: MeantCluster = { isUnconfirmedCopy: true, otherIds: ["original"] };
const ofCopy = [local("kv@0123abcd", 5), local("kv@0123abcd", 3)];

Deno.test("the original's default is no later snapshot of its copy, even if its own folder is lost", () => {
  const copies = [remote("copy", 5), remote("original", 4)];
  for (const own of [[local("kv", 4)], []]) {
    const found = defaultSnapshots("kv", { own, others: ofCopy, copies }, original);
    assert.deepEqual(found, { kept: own, copies: [remote("original", 4)] });
  }
});

Deno.test("a copy has no default if its original's backup may be later, however recent its own snapshots are", () => {
  const stored = { own: ofCopy, others: [local("kv", 2)], copies: [] };
  const found = defaultSnapshots("kv", stored, { ...copy, ofOriginal: nameOn(2) });
  assert.match(String(found), /--snapshot backup-20270102.*own data, add --snapshot backup-20270105/);
});

Deno.test("a copy that has outlived its original uses its own snapshots", () => {
  const stored = { own: ofCopy, others: [local("kv", 2)], copies: [remote("original", 2)] };
  assert.deepEqual(defaultSnapshots("kv", stored, copy), { kept: ofCopy, copies: [] });
});

Deno.test("a config of unknown hosts has a default only if one cluster has snapshots", () => {
  const own = [local("kv", 4)];
  assert.deepEqual(defaultSnapshots("kv", { own, others: [], copies: [] }, undefined), {
    kept: own,
    copies: [],
  });
  assert.match(
    String(defaultSnapshots("kv", { own, others: ofCopy, copies: [] }, undefined)),
    /several clusters/,
  );
});

const remoteOfCopy = (clusterId: string, day: number): Copy => {
  const { manifest, ...rest } = remote(clusterId, day);
  return { ...rest, manifest: { ...manifest, copyName: "c0123abc" } };
};

Deno.test("the original's default is no backup of a copy that this manager has not recorded", () => {
  const copies = [remoteOfCopy("unrecorded", 6), remoteOfCopy("original", 5), remote("original", 4)];
  const found = defaultSnapshots("kv", { own: [], others: [], copies }, original);
  assert.deepEqual(found, { kept: [], copies: [remote("original", 4)] });
});

Deno.test("the original has no default if the copy that has taken its place has a later backup", () => {
  const meant = { ...original, standIn: { name: "c0123abc", folder: "kv@0123abcd" } };
  for (const stored of [{ others: ofCopy, copies: [] }, { others: [], copies: [remoteOfCopy("copy", 5)] }]) {
    const found = defaultSnapshots("kv", { own: [local("kv", 2)], ...stored }, meant);
    assert.match(String(found), /copy's data, add --snapshot backup-20270105.*--snapshot backup-20270102/);
    const own = [local("kv", 6)];
    assert.deepEqual(defaultSnapshots("kv", { own, ...stored }, meant), { kept: own, copies: [] });
  }
});
