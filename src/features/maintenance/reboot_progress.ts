/**
 * The file `reboot.json` in the state directory, by which a rolling reboot continues after an interruption.
 *
 * @module
 */
import { join } from "node:path";
import * as v from "valibot";
import { writeAside } from "../../state/atomic_write.ts";
import { reasonOf, StateError } from "../../state/state_error.ts";
import { fileStore } from "../../state/store.ts";

const schema = v.object({
  /** Of the maintenance marks that this reboot sets. */
  token: v.pipe(v.string(), v.regex(/^[0-9a-f]+$/)),
  /** What was asked for. Another request starts from the beginning. */
  request: v.string(),
  startedMs: v.number(),
  /** The hosts that are not finished, with their boot ids at the start. */
  pending: v.record(v.string(), v.string()),
  /** Only for `policy.reboot`: the pending hosts whose window has begun. */
  due: v.optional(v.array(v.string())),
  /** The host that may be in maintenance now. */
  current: v.optional(v.string()),
  /** Only for `policy.reboot`: the hosts that are tried again later. One that could not be asked has no `problem`. */
  delayed: v.optional(v.record(
    v.string(),
    v.object({
      tries: v.number(),
      lastMs: v.number(),
      problem: v.optional(
        v.object({
          evidence: v.string(),
          unblock: v.string(),
          service: v.string(),
          isMissed: v.optional(v.boolean()),
        }),
      ),
    }),
  )),
});
export type Progress = v.InferOutput<typeof schema>;

export interface ProgressFile {
  read(): Promise<Progress | undefined>;
  /** Undefined deletes it. */
  write(progress: Progress | undefined): Promise<void>;
}

export const BY_POLICY = "reboot-by-policy.json";

/** Undefined if the text is damaged. */
function progressIn(text: string): Progress | undefined {
  try {
    return v.parse(schema, JSON.parse(text));
  } catch {
    return undefined;
  }
}

export function progressFile(dir: string, name = "reboot.json"): ProgressFile {
  const path = join(dir, name);
  return {
    async read() {
      const text = await Deno.readTextFile(path).catch((error) => {
        if (error instanceof Deno.errors.NotFound) return undefined;
        throw new StateError(`${path} cannot be read: ${reasonOf(error, "read")}`);
      });
      if (text === undefined) return undefined;
      const progress = progressIn(text);
      if (progress !== undefined) return progress;
      await this.write(undefined);
      throw new StateError(
        `${path} was damaged, so it is unknown which hosts were rebooted. The file is deleted, and the next reboot starts over`,
      );
    },
    async write(progress) {
      try {
        await Deno.mkdir(dir, { recursive: true, mode: 0o700 });
        await (progress === undefined ? Deno.remove(path) : writeAside(path, JSON.stringify(progress)));
      } catch (error) {
        if (progress === undefined && error instanceof Deno.errors.NotFound) return;
        throw new StateError(`${path} cannot be written: ${error instanceof Error ? error.message : error}`);
      }
    },
  };
}

/** One process at a time works on the lists; undefined while another does. No service has this name. */
export const progressLock = (dir: string): Promise<AsyncDisposable | undefined> =>
  fileStore(dir, "_reboot").lock();

/** The reboots that `policy.reboot` could not carry out, as far as they are this service's. `dir` is the state directory. */
export const delayedReboots = (
  dir: string,
  service: string,
): readonly { readonly node: string; readonly evidence: string; readonly unblock: string }[] =>
  Object.entries(progressAt(dir)?.delayed ?? {}).flatMap(([node, { problem }]) =>
    problem?.service === service ? [{ node, ...problem }] : []
  );

function progressAt(dir: string): Progress | undefined {
  try {
    return progressIn(Deno.readTextFileSync(join(dir, BY_POLICY)));
  } catch {
    // The next call of the policy reports a file that cannot be read.
    return undefined;
  }
}
