/**
 * What a schedule can have around its cluster: other clusters, config files and state directories. These need the manager's
 * own code, which the simulator must not import, so a test supplies them.
 *
 * @module
 */
import type { ServiceRun } from "../engine/outside.ts";
import type { SuccessionJudge } from "../engine/recovery/recovery_proposal.ts";
import type { ApplyResult } from "../engine/locks/run_lock.ts";
import type { HostNode } from "../model/facts/node.ts";
import type { Run } from "./manager.ts";
import type { World } from "./world.ts";

/** The engine's part of a command. `succession` is set for `recover` and `restore`. */
export type EngineWork = (run: ServiceRun, succession?: SuccessionJudge) => Promise<ApplyResult>;

export interface SimulatedSurroundings {
  /** Creates the cluster and its history before the faults, or leaves that to `usual`. */
  begin(usual: () => void): Promise<void>;
  /** Plays one round of the timer while the faults last, perhaps after a mistake of the operator. False: an invariant is violated. */
  round(runs: () => Promise<boolean>): Promise<boolean>;
  /** Runs `quorate` with these arguments in this process. */
  manage(process: Run, args: readonly string[], work: EngineWork): Promise<ApplyResult>;
}

/** `config`: the schedule's `members:`, which the surroundings may edit. */
export type Surround = (world: World, config: { desired: readonly HostNode[] }) => SimulatedSurroundings;
