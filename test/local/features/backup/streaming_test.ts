/** Copies that start during the download, and the faults that can interrupt them. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { until } from "../../../hosts/process.ts";
import { downloadCopy, listCopies } from "../../../../src/features/backup/copies.ts";
import { localBackups, readRecord } from "../../../../src/features/backup/records.ts";
import type { SnapshotFile } from "../../../../src/model/io/store.ts";
import { manager } from "../../../files/features/backup/manager.ts";
import { error, store } from "./s3_mock.ts";

const MIB = 1024 ** 2;
/** Enough data for six parts of a multipart upload, so that the upload reuses its buffers. */
const DATA = randomBytes(27 * MIB);
const SMALL = DATA.subarray(0, 12 * MIB);

type Manager = ReturnType<typeof manager>;

const whole = (bytes: Uint8Array) => async (begin: () => Promise<SnapshotFile>): Promise<void> => {
  const file = await begin();
  await file.write(bytes);
  await file.keep(1);
};
const partOf = ({ url }: Request): number => Number(new URL(url).searchParams.get("partNumber"));
const entries = (dir: string): readonly string[] => {
  try {
    return [...Deno.readDirSync(dir)].map(({ name }) => name);
  } catch {
    return [];
  }
};
const hasPart = ({ uploads }: ReturnType<typeof store>) =>
  until("a part has arrived", () => [...uploads.values()].some((parts) => parts.length > 0), 60_000);

/** A directory on another file system than the snapshots. */
function share() {
  const url = Deno.makeTempDirSync({ dir: "/dev/shm" });
  return {
    target: { url },
    files: () => entries(`${url}/metadata`),
    [Symbol.dispose]: () => Deno.removeSync(url, { recursive: true }),
  };
}

async function mustRestore({ backups }: Manager, count: number, bytes: Uint8Array): Promise<void> {
  const { copies } = await listCopies(backups);
  const path = `${backups.folder}/restored`;
  assert.equal(copies.length, count);
  for (const copy of copies) {
    await downloadCopy(backups, copy, undefined, path);
    assert.ok(readFileSync(path).equals(bytes), copy.url);
  }
}

Deno.test("parts are uploaded during the download, several at a time, and are not listed before its end", async () => {
  const fourth = Promise.withResolvers<undefined>();
  await using s3 = store((request) => {
    if (partOf(request) === 4) fourth.resolve(undefined);
    return partOf(request) === 2 ? fourth.promise : undefined;
  });
  using dir = share();
  using m = manager({ copyTo: [s3.target, dir.target] });
  const code = await m.stream(async (begin) => {
    const file = await begin();
    await file.write(DATA.subarray(0, 22 * MIB));
    await fourth.promise;
    await file.write(DATA.subarray(22 * MIB));
    await file.keep(1);
    assert.deepEqual([s3.objects.size, dir.files().filter((name) => !name.endsWith(".part"))], [0, []]);
  });
  assert.deepEqual([code, m.warnings], [0, []]);
  await mustRestore(m, 2, DATA);
});

Deno.test("a download that fails leaves nothing at the targets", async () => {
  await using s3 = store();
  using dir = share();
  using m = manager({ copyTo: [s3.target, dir.target] });
  const code = await m.stream(async (begin) => {
    const file = await begin();
    await file.write(SMALL);
    await hasPart(s3);
    await until("the directory has a part", () => dir.files().length > 0, 60_000);
    await file.drop();
    throw new Error("the connection was lost");
  });
  assert.deepEqual([code, s3.objects.size, s3.uploads.size, dir.files()], [1, 0, 0, []]);
  const { backup, copies } = readRecord(m.backups);
  assert.deepEqual([backup.failure?.why, copies], ["the connection was lost", {}]);
});

Deno.test("a download that is repeated is copied again from its start", async () => {
  await using s3 = store();
  using dir = share();
  using m = manager({ copyTo: [s3.target, dir.target] });
  const code = await m.stream(async (begin) => {
    const file = await begin();
    await file.write(DATA.subarray(-8 * MIB));
    await hasPart(s3);
    await file.drop();
    await whole(SMALL)(begin);
  });
  assert.deepEqual([code, s3.uploads.size, dir.files().length], [0, 0, 2]);
  await mustRestore(m, 2, SMALL);
});

Deno.test("a snapshot that changes on this machine's disk is not copied", async () => {
  const changed = Promise.withResolvers<undefined>();
  await using s3 = store(() => changed.promise);
  using m = manager({ copyTo: [s3.target] });
  const code = await m.stream(async (begin) => {
    await whole(SMALL)(begin);
    Deno.truncateSync(`${m.backups.folder}/${entries(m.backups.folder)[0]}`, 11 * MIB);
    changed.resolve(undefined);
  });
  assert.deepEqual([code, s3.objects.size, s3.uploads.size, m.schedule().isDue], [1, 0, 0, true]);
});

Deno.test("a target that fails or hangs costs neither the snapshot nor another copy, and a stop aborts its upload", async () => {
  const over = Promise.withResolvers<undefined>();
  const hangs = Promise.withResolvers<void>();
  await using hanging = store((request) => {
    if (partOf(request) < 2) return undefined;
    hangs.resolve();
    return over.promise;
  });
  await using full = store((request) => partOf(request) === 2 ? error(403, "QuotaExceeded") : undefined);
  using dir = share();
  const failing = { ...full.target, url: "s3://copies/full" };
  const stop = new AbortController();
  using m = manager({ copyTo: [hanging.target, failing, dir.target] });
  const running = m.stream(whole(SMALL), stop);
  const record = () => readRecord(m.backups).copies;
  try {
    await hangs.promise;
    await until(
      "the other two have ended",
      () => record()[dir.target.url]?.name !== undefined && record()[failing.url]?.failure !== undefined,
      60_000,
    );
  } finally {
    stop.abort();
    await running.finally(() => over.resolve(undefined));
  }
  assert.equal(await running, 5);
  assert.match(record()[failing.url]?.failure?.why ?? "", /403 QuotaExceeded/);
  for (const { objects, uploads } of [hanging, full]) assert.deepEqual([objects.size, uploads.size], [0, 0]);
  assert.equal(localBackups(m.backups).length, 1);
  await mustRestore(m, 1, SMALL);
});

Deno.test("a directory on the disk of the snapshots takes no room before the snapshot is stored", async () => {
  await using s3 = store();
  using m = manager();
  Object.assign(m.backups.policy, { copyTo: [{ url: m.share }, s3.target] });
  const code = await m.stream(async (begin) => {
    await whole(SMALL)(begin);
    await hasPart(s3);
    assert.deepEqual(entries(`${m.share}/metadata`), []);
  });
  assert.equal(code, 0);
  await mustRestore(m, 2, SMALL);
});

Deno.test("a restore asks again for a part that was cut off, and keeps nothing of a damaged copy", async () => {
  let cuts = 0;
  await using s3 = store(({ headers }) =>
    headers.get("range")?.startsWith(`bytes=${5 * MIB}-`) && cuts++ === 0
      ? new Response("short", { status: 206 })
      : undefined
  );
  using m = manager({ copyTo: [s3.target] });
  await m.stream(whole(SMALL));
  await mustRestore(m, 1, SMALL);
  assert.equal(cuts, 2);
  const [copy = assert.fail()] = (await listCopies(m.backups)).copies;
  const key = copy.url.slice("s3://copies/".length);
  const stored = s3.objects.get(key) ?? assert.fail();
  const flipped = (at: number) => stored.with(at, ~(stored[at] ?? 0));
  for (
    const [bytes, why] of [
      [flipped(0), /it is altered/],
      [flipped(7 * MIB), /it is altered/],
      [stored.subarray(0, 6 * MIB), /it is truncated/],
      [stored.subarray(0, 0), /it has 0 bytes/],
    ] as const
  ) {
    s3.objects.set(key, bytes);
    await assert.rejects(downloadCopy(m.backups, copy, undefined, `${m.backups.folder}/damaged`), why);
    assert.deepEqual(entries(m.backups.folder).filter((name) => name.startsWith("damaged")), []);
  }
});
