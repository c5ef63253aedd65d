/**
 * Stores the failed hooks of a service. Only the holder of the service's local lock writes them.
 *
 * @module
 */
import * as v from "valibot";
import type { FailedHook, FailedHooks } from "../../model/runs/failed_hook.ts";
import { servicePaths } from "../../state/paths.ts";
import { storedRecord } from "../../state/record.ts";
import { StateError } from "../../state/state_error.ts";

const schema = v.array(v.object({
  hook: v.picklist(["afterJoin", "afterLeave", "afterStart", "afterChange"]),
  node: v.string(),
  change: v.optional(v.object({ case: v.string(), title: v.string() })),
  why: v.string(),
  atMs: v.number(),
  repeat: v.optional(
    v.object({ done: v.array(v.string()), tries: v.number(), member: v.optional(v.string()) }),
  ),
}));

/** The failed hooks of a service. `dir` is the state directory. */
export function failedHooksIn(dir: string, service: string): FailedHooks {
  const path = servicePaths(dir, service).failedHooks;
  const record = storedRecord<readonly FailedHook[]>(path, schema);
  return {
    read() {
      const { state, value = [] } = record.read();
      if (state === "valid" || state === "missing") return value;
      throw new StateError(`${path} is ${state}; \`quorate apply ${service} --dismiss-hooks\` deletes it`);
    },
    write: (hooks) => record.write(hooks.length === 0 ? undefined : hooks),
  };
}
