/**
 * Builds every imagined situation: the later changes of a plan, a failure that has not happened, or the state after some
 * advice. Its verdict may be shown, and may save a wait, but no change is chosen from it. Pure.
 *
 * @module
 */
import { removalsIn } from "../rules/membership/s09_removal_limit.ts";
import type { Input, Judge } from "./input.ts";
import { tasksBeside } from "./upkeep/tasks.ts";

/** What is known of the situation. It may be another situation, with some parts replaced. */
type Known =
  & Partial<Input>
  & Pick<Input, "target" | "seen" | "wallMs">
  & { readonly judge: Judge & Pick<Input, "tasks"> };

/** Assumes the best of what is not known: nothing is stored, no test has failed, and an omitted check would find nothing. */
export function imagine(
  { seen: { unchecked: _, ...seen }, memory = { attempts: {} }, ...known }: Known,
): Input {
  return {
    tasks: tasksBeside(known.request, known.judge),
    removals: removalsIn({ ...known, seen, memory }),
    token: "<token>",
    mayWait: false,
    ...known,
    seen,
    memory,
  };
}
