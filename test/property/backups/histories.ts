/** Generated histories of a cluster, its clock, its management node's disk and its copy target. */
import type { Retention } from "../../../src/model/policy/backup_policy.ts";
import fc from "../../fast_check.ts";
import { mostly } from "../for_all.ts";

/** How a target misbehaves during one run. */
export type TargetFault = "none" | "down" | "losesFile" | "losesManifest" | "writeOnly";

/** What happens between two runs, and during the second. */
export interface Turn {
  /** A negative number sets the clock back. */
  readonly hours: number;
  /** `halve` begins a mass deletion that the next turn completes. */
  readonly keys: "grow" | "empty" | "halve";
  readonly addedKeys: number;
  /** After `noticedRollback`, no backup may expire in this run. */
  readonly data: "continued" | "rebuild" | "restore" | "rollback" | "noticedRollback";
  readonly run: "scheduled" | "manual" | "unverified" | "fails" | "newManager";
  /** The snapshot's size, and the room on a short disk, in blocks. */
  readonly blocks: number;
  readonly room: number | undefined;
  readonly target: TargetFault;
}

export interface History {
  readonly retain: Retention | undefined;
  /** In this many turns at the start, the files are written as 0.9.0 wrote them, without any mark. */
  readonly unmarkedTurns: number;
  /** `encryptTo` is set from this turn on. */
  readonly encryptedFrom: number;
  readonly turns: readonly Turn[];
}

const turn = (calm: number): fc.Arbitrary<Turn> =>
  fc.record({
    hours: mostly(calm, [1, 6, 24, 24, 24, 170], fc.constantFrom(-3, -60, -400, -90_000, 90_000)),
    keys: mostly<Turn["keys"]>(3, ["grow"], fc.constantFrom("empty", "empty", "empty", "halve")),
    addedKeys: fc.constantFrom(0, 150, 1_000),
    data: mostly<Turn["data"]>(
      calm,
      ["continued"],
      fc.constantFrom("rebuild", "restore", "rollback", "noticedRollback"),
    ),
    run: mostly<Turn["run"]>(
      5,
      ["scheduled"],
      fc.constantFrom("manual", "unverified", "fails", "newManager"),
    ),
    blocks: fc.integer({ min: 1, max: 4 }),
    room: mostly<number | undefined>(4, [undefined], fc.integer({ min: -4, max: 4 })),
    target: mostly<TargetFault>(
      2,
      ["none"],
      fc.constantFrom("down", "losesFile", "losesManifest", "writeOnly"),
    ),
  });

const count = (min: number, max: number): fc.Arbitrary<number> => fc.integer({ min, max });

/** Some histories are turbulent. Others keep their data for so long that the limit on mass deletions matters. */
export const histories = (maxLength: number): fc.Arbitrary<History> =>
  fc.record({
    retain: fc.option(fc.record({ last: count(1, 3), daily: count(0, 2), weekly: count(0, 2) }), {
      nil: undefined,
      freq: 3,
    }),
    unmarkedTurns: count(0, 8),
    encryptedFrom: count(0, maxLength),
    turns: fc.oneof(...[8, 200].map((calm) => fc.array(turn(calm), { maxLength, size: "max" }))),
  });
