/**
 * Chooses the copy that `restore` uses, and downloads it.
 *
 * @module
 */
import { basename, join } from "node:path";
import type { HashedPrefix } from "../../state/snapshot_file.ts";
import { reasonOf } from "../../state/state_error.ts";
import { type Copy, type CopyListing, downloadCopy, isEncrypted } from "./copies.ts";
import { takenMs } from "./manifest.ts";
import type { Backups } from "./records.ts";
import { isFuture } from "./retention.ts";

interface Selection {
  /**
   * A URL, or a file name that `quorate snapshots` lists. If undefined, the newest copy is used, provided that it is
   * newer than `localMs`.
   */
  readonly snapshot: string | undefined;
  readonly localMs: number | undefined;
  /** The text of the file with the private keys. */
  readonly identities: string | undefined;
  warn(text: string): void;
  /** The folder for a snapshot of this size. Defaults to that of the backups. */
  folderFor?(bytes: number): string;
}

type Retrieved = {
  readonly path: string;
  readonly url: string;
  readonly takenMs: number;
  readonly prefix: HashedPrefix | undefined;
} | {
  readonly why: string;
  /** Set if the copy lacks only its private key. */
  readonly encrypted?: Copy;
};

const whoWrote = ({ target }: Copy): string =>
  `Unless it is older than that setting, find out who wrote it to ${target.url}`;

/**
 * Downloads the selected copy; undefined if none is selected. If a copy is unusable, tries the same backup at the other
 * targets, but never an older backup. With `encryptTo`, an unencrypted copy is used only if the operator has named it.
 */
export async function retrieve(
  backups: Backups,
  { copies, damaged }: CopyListing,
  selection: Selection,
  nowMs: number,
): Promise<Retrieved | undefined> {
  const { snapshot, localMs = -Infinity } = selection;
  const newestFirst = copies.map((copy) => ({ ...copy, ms: takenMs(copy.manifest.name) })).toSorted((a, b) =>
    Number(isFuture(a.ms, nowMs)) - Number(isFuture(b.ms, nowMs)) || b.ms - a.ms
  );
  const [newest] = newestFirst;
  const isNewer = newest !== undefined && newest.ms > localMs &&
    (localMs === -Infinity || !isFuture(newest.ms, nowMs));
  const usedMs = isNewer ? newest.ms : localMs;
  const damagedManifest = damaged.find((file) => takenMs(file) > usedMs && !isFuture(takenMs(file), nowMs));
  if (snapshot === undefined && damagedManifest !== undefined) {
    return {
      why:
        `the manifest ${damagedManifest} of a newer backup is damaged. To use an older backup, select it with --snapshot; \`quorate snapshots\` lists them`,
    };
  }
  const selected = newestFirst.filter(({ url, manifest: { name }, ms }) =>
    snapshot === undefined
      ? isNewer && ms === newest.ms
      : [url, basename(url), name, `${name}.snapshot`].includes(snapshot)
  );
  const expectsEncryption = backups.policy.encryptTo !== undefined;
  const wanted = expectsEncryption && selected.some(isEncrypted) ? selected.filter(isEncrypted) : selected;
  const [first] = wanted;
  if (expectsEncryption && snapshot === undefined && first !== undefined && !isEncrypted(first)) {
    return {
      why: `the newest copy is not encrypted, although policy.backup.encryptTo is set. ${whoWrote(first)}. ` +
        `To use it, add --snapshot ${first.url}. \`quorate snapshots\` lists the other snapshots`,
    };
  }
  const failures: string[] = [];
  for (const copy of wanted) {
    try {
      const folder = selection.folderFor?.(copy.manifest.bytes) ?? backups.folder;
      await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
      const downloadPath = join(folder, `downloaded-${copy.manifest.name}`);
      const prefix = await downloadCopy(backups, copy, selection.identities, downloadPath);
      [...failures, `using the copy ${copy.url}`].forEach(selection.warn);
      if (expectsEncryption && !isEncrypted(copy)) {
        selection.warn(
          `this copy is not encrypted, although policy.backup.encryptTo is set. ${whoWrote(copy)}`,
        );
      }
      return { path: downloadPath, url: copy.url, takenMs: copy.ms, prefix };
    } catch (error) {
      failures.push(`${copy.url} cannot be used: ${reasonOf(error)}`);
    }
  }
  if (wanted.length === 0) return undefined;
  const encrypted = selection.identities === undefined ? wanted.find(isEncrypted) : undefined;
  return {
    why: `${failures.join("; ")}. \`quorate snapshots\` lists the other snapshots`,
    ...encrypted && { encrypted },
  };
}
