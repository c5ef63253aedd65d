/**
 * Runs the `quorate` commands that advice recommends, by calling the engine directly.
 *
 * @module
 */
import { chooseRecovery, recoveryRuledOut } from "../classify/no_quorum/recovery.ts";
import { applyService } from "../engine/apply.ts";
import { foreignDataToConfirm } from "../engine/decision/foreign_data_check.ts";
import type { ServiceRun } from "../engine/outside.ts";
import { runRecovery } from "../engine/recovery/recover_and_restore.ts";
import {
  recoveryChange,
  type RecoveryMethod,
  type SuccessionJudge,
} from "../engine/recovery/recovery_proposal.ts";
import type { ApplyResult } from "../engine/locks/run_lock.ts";
import { confirmationOf } from "../model/facts/foreign_data.ts";
import type { Happening } from "../model/runs/event.ts";

/** The advice that the simulated operator follows. No random fault destroys all data, so `restore` and `forget` are never needed. */
export const simulatedCommands: readonly string[] = ["apply", "rebuild", "recover"];

/** The values that a flag has among these arguments. */
export const valuesOf = (args: readonly string[], flag: string): readonly string[] =>
  args.filter((_, index) => args[index - 1] === flag);

/** Runs `quorate` with these arguments, and confirms whatever it asks. Throws a TypeError for a command that is not simulated. */
export async function runCommand(
  run: ServiceRun,
  args: readonly string[],
  emit: (happening: Happening) => void,
  succession?: SuccessionJudge,
): Promise<ApplyResult> {
  const { signal } = new AbortController();
  const [command, , node] = args;
  if (command === "apply") {
    return await applyService(
      args.includes("--retry") ? { ...run, request: { do: "retry" } } : run,
      emit,
      signal,
    );
  }
  if (command === "rebuild" && node !== undefined) {
    const found = await foreignDataToConfirm(run, node);
    const request = { do: "rebuild", node, ...found && { givenUp: confirmationOf(found) } } as const;
    return await applyService({ ...run, request }, emit, signal);
  }
  if (command !== "recover") throw new TypeError(`Cannot simulate quorate ${args.join(" ")}`);
  const refusal = recoveryRuledOut(run);
  if (refusal !== undefined) {
    emit({ event: "refused", refusals: [refusal] });
    return { outcome: "refused", changed: 0 };
  }
  const from = valuesOf(args, "--from").at(-1);
  const known = await run.outside.store.readMemory();
  const options = { gone: valuesOf(args, "--gone"), known, ...(from === undefined ? {} : { from }) };
  const method: RecoveryMethod = {
    judge: (seen, surveyed, gone = options.gone) => chooseRecovery(run, seen, surveyed, { ...options, gone }),
    succession,
    change: (source, token) => {
      if (source.kind === "snapshot") throw new TypeError("Cannot recover from a snapshot");
      return recoveryChange(source, token);
    },
    watching: () => {},
    confirm: () => Promise.resolve(true),
  };
  return await runRecovery(run, method, emit, signal);
}
