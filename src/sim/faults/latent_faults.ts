/**
 * Faults that a running member hides: it answers but cannot write, or it could not start again. They use their own random numbers.
 *
 * @module
 */
import type { EditedConfig } from "./config_edits.ts";
import { breakStarts } from "./random_faults.ts";
import type { Host } from "../host.ts";
import type { Random } from "../random.ts";
import type { World } from "../world.ts";

/** A follower keeps answering, and stores nothing until it is restarted. */
function stopLogging(w: World, h: Host): void {
  const { peer } = h;
  if (peer === undefined || peer.leads || [...w.cluster.peers].some((p) => p.cannotLog)) return;
  w.cluster.change(() => {
    peer.cannotLog = true;
  });
  w.fault(h.name, "answers, but cannot write", "a voter answers but cannot write");
  w.reversals.add(() =>
    w.cluster.change(() => {
      peer.cannotLog = false;
    })
  );
}

/** Plans one such fault for the next `forMs`, and an edit of the config, so that a change encounters it. */
export function planLatentFault(w: World, random: Random, config: EditedConfig, forMs: number): void {
  const at = random.int(0, forMs / 2), isSilent = random.percent(50);
  w.time.after(at, () => {
    const h = random.pick(
      [...w.hosts.values()].filter(({ peer, broken }) => peer?.ready && broken === undefined),
    );
    if (h === undefined) return;
    if (isSilent) return stopLogging(w, h);
    breakStarts(w, h, forMs - at);
    w.fault(h.name, "could not start again", "a member runs but could not start again");
    // The settings that this edit makes are corrected with a restart.
    w.cluster.edit(h);
  });
  if (random.percent(60)) w.time.after(random.int(at, forMs), () => config.edit());
}
