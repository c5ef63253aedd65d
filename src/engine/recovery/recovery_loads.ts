/**
 * Lets the service load the disks before a recovery, and collects what it has found (S19).
 *
 * @module
 */
import type { Happening } from "../../model/runs/event.ts";
import type { LoadStep } from "../../plan/load_steps.ts";
import type { Service, Surveyed } from "../../playbook/contract/plugin.ts";
import { type ChangeEnd, runSteps } from "../steps/runner.ts";
import type { Execution } from "../steps/step_context.ts";

/** By node: the last line of output from loading its disk, or undefined if the load has failed. */
export type Loads = ReadonlyMap<string, string | undefined>;

/**
 * Loads the disks in parallel. Only the disk of `chosen` has to load successfully. `end` is set if the recovery cannot
 * continue.
 */
export async function loadDisks(
  execution: Execution,
  steps: readonly LoadStep[],
  chosen: string,
): Promise<{ readonly loads: Loads; readonly end: ChangeEnd | undefined }> {
  const loads = new Map<string, string | undefined>();
  const load = async ({ disk: { name }, step }: LoadStep): Promise<ChangeEnd | undefined> => {
    loads.set(name, undefined);
    const emit = (event: Happening): void => {
      if (event.event === "stepDone") loads.set(name, lastLine(event.output ?? ""));
      if (event.event !== "stepFailed" || name === chosen) return execution.emit(event);
      const why = lastLine(event.failure.output ?? event.failure.what);
      execution.emit({
        event: "stepSkipped",
        step: event.step,
        why: "the temporary copy of its data did not load",
        unfinished: true,
      });
      execution.emit({
        event: "warned",
        text: `it is unknown whether ${name} has later writes than ${chosen}: ${why}`,
      });
    };
    const end = await runSteps({ ...execution, emit }, [step]);
    return end.kind === "done" || (end.kind === "failed" && name !== chosen) ? undefined : end;
  };
  return { loads, end: (await Promise.all(steps.map(load))).find((end) => end !== undefined) };
}

const lastLine = (text: string): string => text.slice(text.lastIndexOf("\n") + 1);

/** Returns the survey of the disks, with its estimates replaced by the results of loading them. */
export const withLoads = (
  { survey }: Service,
  estimates: Readonly<Record<string, Surveyed>>,
  loads: Loads,
): Readonly<Record<string, Surveyed>> =>
  Object.fromEntries(
    Object.entries(estimates).map(([node, estimate]) => {
      const line = loads.get(node);
      return [node, line === undefined ? estimate : { ...estimate, ...survey?.load?.read(line, estimate) }];
    }),
  );
