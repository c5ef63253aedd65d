/**
 * Stores, lists and downloads the copies of backups.
 *
 * @module
 */
import { createHash } from "node:crypto";
import type { CopyTarget } from "../model/backup_policy.ts";
import { writeAll } from "../state/atomic_write.ts";
import { reasonOf } from "../state/state_error.ts";
import { type Destination, openDestination } from "./copy_target.ts";
import {
  compressed,
  decompressed,
  decrypted,
  encrypted,
  fileChunks,
  measured,
} from "./compress_and_encrypt.ts";
import {
  isManifest,
  isManual,
  type Manifest,
  manifestText,
  nameIn,
  parseManifest,
  takenMs,
} from "./manifest.ts";
import { type Backups, type Progress, snapshotPath } from "./records.ts";
import { DAY_MS, expired } from "./retention.ts";

/** The snapshot on this machine does not match its manifest. */
export class DamagedBackup extends Error {}

export interface Copy {
  readonly target: CopyTarget;
  readonly url: string;
  readonly manifest: Manifest;
  /** Why it cannot be restored, as far as the listing shows. */
  readonly damage?: string;
}

/** Uploads the backup, then its manifest. Only then are older copies deleted; if that fails, it is a warning. */
export async function storeCopy(
  backups: Backups,
  target: CopyTarget,
  backup: Manifest,
  nowMs: number,
  warn: (text: string) => void,
  stop: AbortSignal,
): Promise<Pick<Progress, "mount">> {
  await using destination = await openDestination(backups, target, stop);
  const { mount, warning } = await destination.check?.() ?? {};
  if (warning !== undefined) warn(warning);
  const files = await destination.list();
  const isStored = [".json", suffixOf(backups)].every((end) => files.includes(backup.name + end));
  if (!isStored) await upload(backups, destination, backup, stop);
  // Another manager may still be uploading a recent one.
  const isStale = (file: string): boolean => nowMs - takenMs(file) > DAY_MS && nameIn(file) !== backup.name;
  try {
    const present = (await manifestsIn(destination, files))
      .filter(({ name, copy }) => name !== backup.name && files.includes(`${name}${copy?.suffix}`));
    for (const { name, copy } of expired([backup, ...present], backup, nowMs, backups.policy.retain)) {
      await destination.remove(`${name}.json`);
      await destination.remove(`${name}${copy?.suffix}`);
    }
    const isUnfinished = (file: string): boolean =>
      file.endsWith(".part") || (!isManual(file) && !files.includes(`${nameIn(file)}.json`));
    for (const file of files.filter((one) => isStale(one) && isUnfinished(one))) {
      await destination.remove(file);
    }
  } catch (error) {
    warn(`expired copies in ${target.url} were not deleted: ${reasonOf(error)}`);
  }
  await destination.abortUploads?.((file) => isStale(file) || nameIn(file) === backup.name).catch((error) =>
    warn(
      `interrupted uploads to ${target.url}, if any, were not discarded: ${reasonOf(error)}. ` +
        "That needs the permissions s3:ListBucketMultipartUploads and s3:AbortMultipartUpload",
    )
  );
  return mount === undefined ? {} : { mount };
}

const suffixOf = ({ policy }: Backups): string =>
  `.snapshot.zst${policy.encryptTo === undefined ? "" : ".age"}`;

async function upload(
  backups: Backups,
  destination: Destination,
  backup: Manifest,
  stop: AbortSignal,
): Promise<void> {
  const path = snapshotPath(backups, backup.name), { encryptTo } = backups.policy;
  const suffix = suffixOf(backups);
  async function* untilStopped(): AsyncIterable<Uint8Array> {
    for await (const chunk of fileChunks(path)) {
      if (stop.aborted) throw new Error("stopped");
      yield chunk;
    }
  }
  const packed = compressed(measured(untilStopped(), ({ sha256 }) => {
    if (sha256 !== backup.sha256) throw new DamagedBackup(`${path} is damaged: its SHA-256 has changed`);
  }));
  let copy: Manifest["copy"];
  const stored = encryptTo === undefined ? packed : encrypted(packed, encryptTo);
  await destination.write(backup.name + suffix, measured(stored, (digest) => copy = { suffix, ...digest }));
  await destination.write(`${backup.name}.json`, [
    new TextEncoder().encode(manifestText({ ...backup, copy })),
  ]);
}

async function manifestsIn(destination: Destination, files: readonly string[]): Promise<readonly Manifest[]> {
  const found: Manifest[] = [];
  for (const file of files.filter(isManifest)) {
    let text = "";
    await destination.read(file, (chunk) => void (text += new TextDecoder().decode(chunk)));
    const manifest = parseManifest(text, file);
    if (manifest?.copy !== undefined) found.push(manifest);
  }
  return found;
}

export interface Listing {
  readonly copies: readonly Copy[];
  /** Names the targets and the manifests that cannot be read. */
  readonly errors: readonly string[];
  /** The URLs of those targets. */
  readonly unlisted: readonly string[];
  /** The file names of those manifests. */
  readonly damaged: readonly string[];
}

/** The copies at all targets. */
export async function listCopies(backups: Backups): Promise<Listing> {
  const errors: string[] = [], damaged: string[] = [], unlisted: string[] = [];
  const lists = await Promise.all(
    (backups.policy.copyTo ?? []).map(async (target): Promise<readonly Copy[]> => {
      const folder = `${target.url}/${backups.service}`;
      try {
        await using destination = await openDestination(backups, target);
        const files = await destination.list(), manifests = await manifestsIn(destination, files);
        const unread = files.filter((file) =>
          isManifest(file) && manifests.every(({ name }) => name !== nameIn(file))
        );
        damaged.push(...unread);
        errors.push(...unread.map((file) => `the manifest ${folder}/${file} is damaged`));
        return manifests.map((manifest) => {
          const file = `${manifest.name}${manifest.copy?.suffix}`;
          return {
            target,
            manifest,
            url: `${folder}/${file}`,
            ...!files.includes(file) && { damage: "the file is missing" },
          };
        });
      } catch (error) {
        unlisted.push(target.url);
        errors.push(`the copies in ${target.url} cannot be listed: ${reasonOf(error, "read")}`);
        return [];
      }
    }),
  );
  return { copies: lists.flat(), errors, unlisted, damaged };
}

export const isEncrypted = ({ manifest }: Copy): boolean => manifest.copy?.suffix.endsWith(".age") === true;

/** Passes the stored file of a copy to `sink`. Throws at its end if it differs from the manifest. That needs no key. */
export async function readCopy(
  backups: Backups,
  { target, manifest }: Copy,
  sink: (chunk: Uint8Array) => void | Promise<void>,
  stop?: AbortSignal,
): Promise<void> {
  const { suffix = "", sha256, bytes } = manifest.copy ?? {}, hash = createHash("sha256");
  let found = 0;
  await using destination = await openDestination(backups, target, stop);
  await destination.read(manifest.name + suffix, (chunk) => {
    stop?.throwIfAborted();
    hash.update(chunk);
    found += chunk.length;
    return sink(chunk);
  });
  if (found !== bytes) throw new Error(`it is truncated or altered: it has ${found} bytes, not ${bytes}`);
  if (hash.digest("hex") !== sha256) {
    throw new Error("it is altered: its SHA-256 differs from the one in the manifest");
  }
}

/**
 * Writes the snapshot of a copy to `path`. Throws if the copy or the snapshot differs from the manifest. The copy is stored and
 * checked first, so that damage is not reported as a wrong key.
 */
export async function downloadCopy(
  backups: Backups,
  copy: Copy,
  identities: string | undefined,
  path: string,
  stop?: AbortSignal,
): Promise<void> {
  const raw = `${path}.copy`;
  if (isEncrypted(copy) && identities === undefined) {
    throw new Error("it is encrypted: pass the private key file with --identity");
  }
  const create = (at: string) => Deno.open(at, { write: true, create: true, truncate: true, mode: 0o600 });
  try {
    using download = await create(raw);
    await readCopy(backups, copy, (chunk) => writeAll(download, chunk), stop);
    const packed = isEncrypted(copy) ? decrypted(fileChunks(raw), identities ?? "") : fileChunks(raw);
    using file = await create(path);
    const plain = measured(decompressed(packed), (found) => {
      if (found.sha256 !== copy.manifest.sha256) {
        throw new Error("the SHA-256 of its content differs from the one in the manifest");
      }
    });
    for await (const chunk of plain) {
      stop?.throwIfAborted();
      await writeAll(file, chunk);
    }
  } finally {
    await Deno.remove(raw).catch(() => {});
  }
}
