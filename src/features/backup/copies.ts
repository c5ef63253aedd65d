/**
 * Stores, lists and downloads the copies of backups. `age -d | zstd -d` reads a copy without Quorate.
 *
 * @module
 */
import pTimeout from "p-timeout";
import type { CopyTarget } from "../../model/policy/backup_policy.ts";
import type { Deleting } from "../../model/runs/event.ts";
import { type HashedPrefix, runningHash } from "../../state/snapshot_file.ts";
import { reasonOf } from "../../state/state_error.ts";
import { type Chunks, measured, pulled } from "./chunks.ts";
import { compressed, decompressed } from "./compression.ts";
import { type Destination, ListingDenied, openDestination } from "./copy_target.ts";
import { decrypted, encrypted } from "./encryption.ts";
import { fileWriter } from "./file_writer.ts";
import {
  isManifest,
  isManual,
  type Manifest,
  manifestText,
  nameIn,
  parseManifest,
  takenMs,
} from "./manifest.ts";
import { type BackupProgress, type Backups, localBackups } from "./records.ts";
import { DAY_MS, expiryAt } from "./retention.ts";
import type { SnapshotSource } from "./snapshot_source.ts";

export interface Copy {
  readonly target: CopyTarget;
  readonly url: string;
  readonly manifest: Manifest;
  /** Why the copy cannot be restored, as far as the listing shows. */
  readonly damage?: string;
}

interface CopyReports {
  warn(text: string): void;
  emit(deleting: Deleting): void;
}

/** Uploads the backup, then its manifest. Only then are older copies deleted; if that fails, it is a warning. */
export async function storeCopy(
  backups: Backups,
  target: CopyTarget,
  source: SnapshotSource,
  nowMs: number,
  { warn, emit }: CopyReports,
  stop: AbortSignal,
): Promise<Pick<BackupProgress, "mount">> {
  await using destination = await openDestination(backups, target, stop);
  const { mount, warning } = await destination.check?.() ?? {};
  if (warning !== undefined) warn(warning);
  // On a shared disk, wait for the snapshot first: there may not be room for both the snapshot and the copy.
  if (await destination.sharesDiskWith?.(backups.folder)) await source.accepted(stop);
  // A key that may only write cannot list the target. It still gets its copy.
  const listing = await destination.list().catch((error) => {
    if (error instanceof ListingDenied) return error;
    throw error;
  });
  const files = listing instanceof ListingDenied ? [] : listing;
  const isStored = [".json", suffixOf(backups)].every((end) => files.includes(source.name + end));
  if (!isStored) await upload(backups, destination, source, stop);
  const backup = await source.accepted(stop);
  // Recent files are kept, because another manager may still be uploading them.
  const isStale = (file: string): boolean => nowMs - takenMs(file) > DAY_MS && nameIn(file) !== backup.name;
  const announce = (file: string, reason: Deleting["reason"]): void =>
    emit({ event: "deleting", path: `${target.url}/${backups.service}/${file}`, reason });
  try {
    if (listing instanceof ListingDenied) throw listing;
    const present = (await manifestsIn(destination, files))
      .filter(({ name, copy }) => name !== backup.name && files.includes(`${name}${copy?.suffix}`));
    const place = {
      stored: [backup, ...backups.keepsAll?.() ? [] : present],
      elsewhere: localBackups(backups),
    };
    const { marked, expired } = expiryAt(place, backup, nowMs, backups.policy.retain);
    for (const manifest of marked) await storeManifest(destination, manifest);
    for (const { name, copy } of expired) {
      announce(`${name}${copy?.suffix}`, "expired");
      await destination.remove(`${name}.json`);
      await destination.remove(`${name}${copy?.suffix}`);
    }
    const isUnfinished = (file: string): boolean =>
      file.endsWith(".part") || (!isManual(file) && !files.includes(`${nameIn(file)}.json`));
    for (const file of files.filter((one) => isStale(one) && isUnfinished(one))) {
      announce(file, "incomplete");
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
  source: SnapshotSource,
  stop: AbortSignal,
): Promise<void> {
  const { encryptTo } = backups.policy;
  const suffix = suffixOf(backups);
  const packed = compressed(source.chunks(stop));
  let copy: Manifest["copy"];
  const stored = encryptTo === undefined ? packed : encrypted(packed, encryptTo);
  await destination.write(source.name + suffix, measured(stored, (digest) => copy = { suffix, ...digest }));
  await storeManifest(destination, { ...await source.accepted(stop), copy });
}

const storeManifest = (destination: Destination, manifest: Manifest): Promise<void> =>
  destination.write(`${manifest.name}.json`, [new TextEncoder().encode(manifestText(manifest))]);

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

export interface CopyListing {
  readonly copies: readonly Copy[];
  /** An error message for each target and each manifest that cannot be read. */
  readonly errors: readonly string[];
  /** The URLs of the targets that cannot be listed. */
  readonly unlisted: readonly string[];
  /** The file names of the manifests that cannot be read. */
  readonly damaged: readonly string[];
}

/** The names of the files at a target, and its manifests. */
async function contentsOfTarget(backups: Backups, target: CopyTarget, stop: AbortSignal | undefined) {
  await using destination = await openDestination(backups, target, stop);
  const files = await destination.list();
  return { files, manifests: await manifestsIn(destination, files) };
}

/** The copies at all targets. A target that takes longer than `limitMs` counts as unlisted. */
export async function listCopies(backups: Backups, limitMs?: number): Promise<CopyListing> {
  const errors: string[] = [];
  const damaged: string[] = [];
  const unlisted: string[] = [];
  const lists = await Promise.all(
    (backups.policy.copyTo ?? []).map(async (target): Promise<readonly Copy[]> => {
      const folder = `${target.url}/${backups.service}`;
      try {
        const contents = contentsOfTarget(
          backups,
          target,
          limitMs === undefined ? undefined : AbortSignal.timeout(limitMs),
        );
        const { files, manifests } = await pTimeout(contents, { milliseconds: limitMs ?? Infinity });
        const damagedManifests = files.filter((file) =>
          isManifest(file) && manifests.every(({ name }) => name !== nameIn(file))
        );
        damaged.push(...damagedManifests);
        errors.push(...damagedManifests.map((file) => `the manifest ${folder}/${file} is damaged`));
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

/**
 * Passes the stored file of a copy to `use`, and throws if the file differs from its manifest. That check needs no key.
 * If `use` throws, the rest of the file is still checked, so that damage is not reported as a wrong key.
 */
export async function readCopy(
  backups: Backups,
  { target, manifest }: Copy,
  use: (chunks: Chunks) => Promise<void>,
  stop?: AbortSignal,
): Promise<void> {
  const { suffix = "", sha256, bytes } = manifest.copy ?? {};
  await using destination = await openDestination(backups, target, stop);
  const read = pulled((sink) =>
    destination.read(manifest.name + suffix, (chunk) => {
      stop?.throwIfAborted();
      return sink(chunk);
    })
  );
  const stored = measured(read, (found) => {
    if (found.bytes !== bytes) {
      throw new Error(`it is truncated or altered: it has ${found.bytes} bytes, not ${bytes}`);
    }
    if (found.sha256 !== sha256) {
      throw new Error("it is altered: its SHA-256 differs from the one in the manifest");
    }
  });
  try {
    // This iterator has no `return` method, so the download stays open if `use` stops early.
    await use({ [Symbol.asyncIterator]: () => ({ next: () => stored.next() }) });
  } finally {
    for await (const _ of stored);
  }
}

/**
 * Downloads, decrypts and decompresses a copy in one pass. The snapshot appears at `path` only if it and the copy match the
 * manifest. Returns the state of its hash, for `openSnapshot`.
 */
export async function downloadCopy(
  backups: Backups,
  copy: Copy,
  identities: string | undefined,
  path: string,
  stop?: AbortSignal,
): Promise<HashedPrefix | undefined> {
  if (isEncrypted(copy) && identities === undefined) {
    throw new Error("it is encrypted: pass the private key file with --identity");
  }
  const part = `${path}.part`;
  const hash = runningHash();
  const hashMismatch = new Error("the SHA-256 of its content differs from the one in the manifest");
  try {
    using file = await fileWriter(part, { isDurable: false });
    await readCopy(backups, copy, async (stored) => {
      let bytes = 0;
      for await (
        const chunk of decompressed(isEncrypted(copy) ? decrypted(stored, identities ?? "") : stored)
      ) {
        stop?.throwIfAborted();
        // Stop at the size in the manifest, because the copy is not verified yet, and must not fill the disk.
        bytes += chunk.length;
        if (bytes > copy.manifest.bytes) throw hashMismatch;
        hash.update(chunk);
        await file.write(chunk);
      }
    }, stop);
    await file.end();
    const { sha256, prefix } = hash.soFar();
    if (sha256 !== copy.manifest.sha256) throw hashMismatch;
    await Deno.rename(part, path);
    return prefix;
  } catch (error) {
    await Deno.remove(part).catch(() => {});
    throw error;
  }
}
