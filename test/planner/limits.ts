/**
 * The states with a readable copy of the data from which no remedy leads to a serving cluster. `docs/refusals.md` lists them under
 * the same names. Each one is recognized by what is true in the world, not by what Quorate says.
 */
import type { Precondition } from "../../src/model/advice/precondition.ts";
import { clusterId } from "../unit/core_samples.ts";
import type { SmallWorld } from "./small_world.ts";
import type { Spot } from "./spot.ts";

export interface Limit {
  readonly name: string;
  readonly applies: (world: SmallWorld) => boolean;
  /** The refusal must name one of these preconditions. */
  readonly names: readonly Precondition["kind"][];
}

const onAny = (is: (spot: Spot) => boolean) => (world: SmallWorld): boolean =>
  [...world.spots.values()].some((spot) => spot.reached && is(spot));

export const limits: readonly Limit[] = [
  {
    name: "a host that runs, but without SSH",
    applies: ({ spots }) => [...spots.values()].some((s) => !s.reached && s.process),
    names: ["hostUp"],
  },
  { name: "unreadable identity records", applies: onAny((s) => !s.marks), names: ["readable"] },
  { name: "processes that cannot be listed", applies: onAny((s) => !s.scanned), names: ["readable"] },
  {
    name: "data of another cluster",
    applies: onAny((s) => s.data !== undefined && s.cluster !== clusterId),
    names: ["foreignDataRemoved"],
  },
];
