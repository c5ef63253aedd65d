/**
 * Faults that wait for a certain step of a run, because random timing rarely hits it. They use their own random numbers.
 *
 * @module
 */
import type { Happening } from "../../model/runs/event.ts";
import type { Random } from "../random.ts";
import type { World } from "../world.ts";
import type { EditedConfig } from "./config_edits.ts";

/** What an aimed fault acts on. `managers` are their names. */
export interface FaultScene {
  readonly world: World;
  readonly random: Random;
  readonly config: EditedConfig;
  readonly managers: readonly string[];
}

/** Is called with each event of each run, until it returns true or the faults end. `kill` ends that run. */
export type AimedFault = (happening: Happening, kill: () => void) => boolean;
