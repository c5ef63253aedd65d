/**
 * Downloads a snapshot to the management node (S18), and verifies it against the checksum that the node computed.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { LARGE_FILE, type Reply, type Session, type SystemLogEntry } from "../../model/io/fleet.ts";
import { FROM_CURRENT_STATE } from "../../model/advice/usual_advice.ts";
import { shellFor } from "../../node/shell.ts";
import { quote } from "../../playbook/dsl/render.ts";
import type { Acting } from "../../playbook/dsl/step.ts";
import type { SnapshotFile } from "../../model/io/store.ts";
import { reasonOf } from "../../state/state_error.ts";
import type { Progress } from "./progress.ts";
import type { Execution } from "./step_context.ts";

/** Downloads the file, keeps it only if the checksums match, and then deletes it on the node. */
export async function fetchFile(
  { run: { target, outside }, emit }: Pick<Execution, "run" | "emit">,
  session: Session,
  action: Extract<Acting, { do: "fetch" }>,
  timeoutMs: number,
  progress?: Progress,
  entry?: SystemLogEntry,
): Promise<Reply> {
  const size = await outside.fleet.sizeOf?.(session.node, action.from);
  const isLarge = size !== undefined && size >= LARGE_FILE;
  let file: SnapshotFile | undefined;
  let kept = false;
  let bytes = 0;
  // The node computes its checksum during the download.
  const checksumming = session.run(`${shellFor("quorate_sha256", "")}quorate_sha256 ${quote(action.from)}`, {
    timeoutMs,
    ...entry && { log: { ...entry, unfinishedCode: 0 } },
  });
  try {
    const destination = await outside.store.snapshot(action.kind, size);
    file = destination;
    const onChunk = (chunk: Uint8Array): Promise<void> => {
      bytes += chunk.length;
      progress?.(bytes, size);
      return destination.write(chunk);
    };
    const [checksum, reply] = await Promise.all([
      checksumming,
      outside.fleet.fetch(session.node, action.from, onChunk, { timeoutMs, isLarge }),
    ]);
    if (checksum.kind !== "exited" || checksum.code !== 0) return checksum;
    if (reply.kind !== "exited" || reply.code !== 0) return reply;
    const theirs = new TextDecoder().decode(checksum.stdout).slice(0, 64).trim();
    const ours = file.sha256();
    if (ours !== theirs) {
      return localReply(1, "", `${file.path}: SHA-256 is ${ours}, but on the node it was ${theirs}`);
    }
    await file.keep(
      target.policy.backup === false ? 1 : target.policy.backup.keep,
      (path) => emit({ event: "deleting", path, reason: "expired" }),
    );
    kept = true;
    await session.run(`rm -f -- ${quote(action.from)}`, {
      timeoutMs,
      ...entry && { log: { ...entry, isContinued: true } },
    });
    return localReply(0, `${file.path} (SHA-256 ${ours})`, "");
  } catch (error) {
    return failedHere(file?.path ?? "the snapshot", error);
  } finally {
    await checksumming;
    if (!kept) await file?.drop();
  }
}

const encoder = new TextEncoder();
/** The result of a step that runs on the management node, in the form of a command's reply. */
export const localReply = (code: number, out: string, err: string): Extract<Reply, { kind: "exited" }> => ({
  kind: "exited",
  code,
  stdout: encoder.encode(out),
  stderr: encoder.encode(err),
});

/** The reply for an error of the management node's own disk, such as a missing permission. */
export const failedHere = (path: string, error: unknown): Reply => ({
  ...localReply(1, "", `${path}: ${reasonOf(error)}`),
  here: advise({ check: path, on: "this machine, not on the node" }, FROM_CURRENT_STATE),
});
