/**
 * The config file, which loses its last lines for a while, as after a full disk. It uses its own random numbers.
 *
 * @module
 */
import type { Target } from "../../model/facts/observation.ts";
import { MIN_MEMBERS } from "../../model/quorum/quorum.ts";
import { Random } from "../random.ts";
import type { World } from "../world.ts";

/** The percentage of schedules with faults in which the config is cut off. */
const CUT_PERCENT = 10;

interface Cut {
  /** How many lines of `members:` are left. */
  readonly members: number;
  /** Whether `policy:` and `alerts:` followed the members, and are lost too. */
  readonly losesMore: boolean;
}

export class ConfigDamage {
  #cut: Cut | undefined;

  constructor(readonly world: World) {}

  /** May plan a cut within the next `forMs`. The file is restored when the faults end, at the latest. */
  plan(seed: number, forMs: number): void {
    const { world } = this;
    const random = new Random(seed ^ 0x2c1b3c6d);
    if (!random.percent(CUT_PERCENT)) return;
    const cut = { members: random.int(1, 3), losesMore: random.percent(50) };
    const restore = (): void => {
      if (this.#cut !== undefined) world.tell("config", "is restored");
      this.#cut = undefined;
    };
    const atMs = random.int(0, forMs / 2);
    world.time.after(atMs, () => {
      this.#cut = cut;
      world.count("the config is cut off");
      world.tell(
        "config",
        `is cut off after ${cut.members} members${cut.losesMore ? ", and loses its policy" : ""}`,
      );
    });
    world.time.after(atMs + random.int(20_000, forMs), restore);
    world.reversals.add(restore);
  }

  /** What a run reads from the file into which the operator has written `whole`. */
  read(whole: Target): Target {
    // An operator who lists fewer than three members also permits that.
    const isSmall = whole.desired.length < MIN_MEMBERS;
    const policy = { ...whole.policy, ...isSmall && { minMembers: whole.desired.length } };
    if (this.#cut === undefined) return { ...whole, policy };
    const desired = whole.desired.slice(0, this.#cut.members);
    if (!this.#cut.losesMore) return { ...whole, desired, policy };
    const { minMembers: _, ...limits } = policy;
    const lostNodes = whole.desired.slice(desired.length).map(({ name }) => name);
    const cutOff = { path: "quorate.yaml", lost: [`services.${whole.service}.policy`, "alerts"], lostNodes };
    return { ...whole, desired, policy: { ...limits, cutOff } };
  }
}
