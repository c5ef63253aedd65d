/**
 * `quorate defrag` defragments all members now, one at a time.
 *
 * @module
 */
import { resolve } from "node:path";
import { applyService } from "../../engine/apply.ts";
import { inTurn, otherRunText, type Patience } from "../../engine/lock_wait.ts";
import { exitCodeOf } from "../../model/exit_codes.ts";
import { DEFRAG_DEFAULTS } from "../../model/backup_and_defrag_policy.ts";
import { changeWatch } from "../wait_for_other_run.ts";
import { type Cli, EXIT } from "../cli.ts";
import { command } from "../command.ts";
import { selectServices } from "../config.ts";
import { theService, withOutput } from "../flags.ts";
import { notOffered, onDemand, type OnDemandFlags, onDemandFlags } from "../backup_defrag_run.ts";
import { showPlans } from "./plan.ts";

export default command<OnDemandFlags, [string]>("defrag", defrag, {
  flags: onDemandFlags,
  aliases: withOutput,
  positional: theService,
});

async function defrag(cli: Cli, flags: OnDemandFlags, name: string): Promise<number> {
  const read = await selectServices(cli, flags, [name], false);
  if (typeof read === "number") return read;
  const [found] = read.services;
  if (found === undefined) return EXIT.usage;
  const { config, service } = found;
  if (service.plugin.defragments !== true) return notOffered(cli, flags, found, "defragmentation");
  const requested = { ...service.policy.defrag ?? DEFRAG_DEFAULTS, requestedMs: Date.now() };
  const one = { config, service: { ...service, policy: { ...service.policy, defrag: requested } } };
  if (flags.dryRun) return await showPlans(cli, { ...flags, detailedExitcode: false }, [one]);
  const configChanged = changeWatch(resolve(cli.cwd, config.path));
  return await onDemand(cli, flags, one, (stop, say) => async (run, emit) => {
    let isSilent = false;
    const patience: Patience = {
      waits(other) {
        if (!isSilent) say(`waiting for another run (${otherRunText(other)})`);
        isSilent = true;
        return !configChanged();
      },
      why: () => "nothing was defragmented; run the command again",
    };
    const { outcome } = await inTurn(run, patience, emit, stop, (emit) => applyService(run, emit, stop));
    if (outcome === "yielded") say("stopped waiting, and nothing was defragmented; run the command again");
    return exitCodeOf[outcome === "yielded" ? "unfinished" : outcome];
  });
}
