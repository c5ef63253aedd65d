/** Copy targets with faults. A test reads what they hold without Quorate's code. */
import type { CopyTarget } from "../../../src/model/policy/backup_policy.ts";
import { error, firstVersionPage, store } from "../../local/features/backup/s3_mock.ts";
import type { TargetFault } from "./histories.ts";

export interface FaultyTarget extends AsyncDisposable {
  readonly target: CopyTarget;
  /** The names of the stored files. */
  files(): readonly string[];
  /** Makes the copy of this backup fail, until the result is disposed. */
  fail(fault: TargetFault, name: string): Disposable;
  /** The size from which a snapshot takes another path through the protocol. */
  readonly largeBytes?: number;
}

export function filesIn(dir: string): readonly string[] {
  try {
    return [...Deno.readDirSync(dir)].map(({ name }) => name);
  } catch (cause) {
    if (cause instanceof Deno.errors.NotFound) return [];
    throw cause;
  }
}

/** A folder on this machine. `prefix` is the part of its URL before the path. */
export function folderTarget(prefix = ""): FaultyTarget {
  const parent = Deno.makeTempDirSync();
  const root = `${parent}/copies`;
  Deno.mkdirSync(root);
  Deno.writeTextFileSync(`${root}/.quorate-copies`, "");
  return {
    target: { url: prefix + root },
    files: () => filesIn(`${root}/metadata`),
    fail(fault, name) {
      const undo = new DisposableStack();
      if (fault === "down") {
        Deno.renameSync(root, `${parent}/away`);
        undo.defer(() => Deno.renameSync(`${parent}/away`, root));
        Deno.writeTextFileSync(root, "");
        undo.defer(() => Deno.removeSync(root));
      }
      // A folder in the place of the temporary file makes the write fail, even for root.
      const blocked = { losesFile: [".snapshot.zst", ".snapshot.zst.age"], losesManifest: [".json"] };
      for (const suffix of fault === "losesFile" || fault === "losesManifest" ? blocked[fault] : []) {
        const part = `${root}/metadata/${name}${suffix}.part`;
        Deno.mkdirSync(`${part}/content`, { recursive: true });
        undo.defer(() => Deno.removeSync(part, { recursive: true }));
      }
      return undo;
    },
    [Symbol.asyncDispose]: () => Deno.remove(parent, { recursive: true }),
  };
}

/** A bucket that lists its keys in pages without a token. It loses a file behind the status 200. */
export function bucketTarget(): FaultyTarget {
  let fault: TargetFault = "none";
  let hasLost = false;
  const s3 = store((request) => {
    const { method, url } = request;
    const isWrite = method === "PUT" || method === "POST";
    if (fault === "down" || (fault === "writeOnly" && !isWrite)) return error(403, "AccessDenied");
    if (url.includes("list-type")) return firstVersionPage(s3.objects.keys(), request);
    const endsFile = (method === "PUT" && !url.includes("uploadId")) ||
      (method === "POST" && url.includes("uploadId"));
    if (!endsFile || fault !== (url.includes(".json") ? "losesManifest" : "losesFile")) return undefined;
    // Reject the retry, which saves the pause before a third try.
    if (hasLost) return error(404, "NoSuchUpload");
    hasLost = true;
    return new Response('<?xml version="1.0"?>\n    ');
  });
  return {
    target: s3.target,
    files: (): readonly string[] =>
      [...s3.objects.keys()].map((key) => key.slice("quorate/metadata/".length)),
    fail(next) {
      [fault, hasLost] = [next, false];
      return { [Symbol.dispose]: () => void (fault = "none") };
    },
    largeBytes: 6 * 1024 ** 2,
    [Symbol.asyncDispose]: s3[Symbol.asyncDispose],
  };
}
