/**
 * The file `reboot.json` in the state directory, by which a rolling reboot continues after an interruption.
 *
 * @module
 */
import * as v from "valibot";
import { type AdviceText, asAdvice } from "../../model/advice/advice_text.ts";
import { messageOf, reasonOf, StateError } from "../../state/state_error.ts";
import { takeLock } from "../../state/store.ts";
import { statePaths } from "../../state/paths.ts";
import { storedRecord } from "../../state/record.ts";

const schema = v.object({
  /** The token of the maintenance marks that this reboot sets. */
  token: v.pipe(v.string(), v.regex(/^[0-9a-f]+$/)),
  /** Identifies the request. A different request starts from the beginning. */
  request: v.string(),
  startedMs: v.number(),
  /** The hosts that are not finished, with their boot ids at the start. */
  pending: v.record(v.string(), v.string()),
  /** Only for `policy.reboot`: the pending hosts whose window has begun. */
  due: v.optional(v.array(v.string())),
  /** The host that may be in maintenance now. */
  current: v.optional(v.string()),
  /** Only for `policy.reboot`: the hosts that are tried again later. A host that could not be asked has no `problem`. */
  delayed: v.optional(v.record(
    v.string(),
    v.object({
      tries: v.number(),
      lastMs: v.number(),
      problem: v.optional(
        v.object({
          evidence: v.string(),
          unblock: v.pipe(v.string(), v.transform(asAdvice)),
          service: v.string(),
          isMissed: v.optional(v.boolean()),
        }),
      ),
    }),
  )),
});
export type RebootProgress = v.InferOutput<typeof schema>;

export interface ProgressFile {
  read(): Promise<RebootProgress | undefined>;
  /** Stores the progress, or deletes the file if `progress` is undefined. */
  write(progress: RebootProgress | undefined): Promise<void>;
}

export const BY_POLICY = "rebootByPolicy";

export function progressFile(dir: string, name: "reboot" | typeof BY_POLICY = "reboot"): ProgressFile {
  const path = statePaths(dir)[name];
  const record = storedRecord(path, schema);
  return {
    async read() {
      const reading = record.read();
      if (reading.state === "unreadable") {
        throw new StateError(`${path} cannot be read: ${reasonOf(reading.error, "read")}`);
      }
      if (reading.state !== "damaged") return reading.value;
      await this.write(undefined);
      throw new StateError(
        `${path} was damaged, so it is unknown which hosts were rebooted. The file is deleted, and the next reboot starts over`,
      );
    },
    write: (progress) =>
      record.write(progress).catch((error) => {
        throw new StateError(`${path} cannot be written: ${messageOf(error)}`);
      }),
  };
}

/** Locks the progress files. Undefined if another process holds the lock. */
export const progressLock = (dir: string): Promise<AsyncDisposable | undefined> =>
  takeLock(statePaths(dir).rebootLock);

/** This service's reboots that `policy.reboot` could not carry out. `dir` is the state directory. */
export const delayedReboots = (
  dir: string,
  service: string,
): readonly { readonly node: string; readonly evidence: string; readonly unblock: AdviceText }[] =>
  Object.entries(progressAt(dir)?.delayed ?? {}).flatMap(([node, { problem }]) =>
    problem?.service === service ? [{ node, ...problem }] : []
  );

/**
 * Reads the progress of `policy.reboot`. An unreadable file is ignored, because the next run of `policy.reboot` reports
 * it.
 */
const progressAt = (dir: string): RebootProgress | undefined =>
  storedRecord(statePaths(dir).rebootByPolicy, schema).read().value;
