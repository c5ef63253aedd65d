/**
 * Faults that a running member hides: it answers but cannot write, or it could not start again. And a fault of a host that
 * passes for damaged data. They use their own random numbers.
 *
 * @module
 */
import type { EditedConfig } from "./config_edits.ts";
import { damage } from "./lasting_faults.ts";
import { breakStarts, mayLose } from "./random_faults.ts";
import type { Host } from "../host.ts";
import type { Random } from "../random.ts";
import { DAMAGE_ERROR, type World } from "../world.ts";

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

/** A limit of the host ends the process, and each start logs the error of damaged data. `startsEmpty`: only the data exceeds it. */
export function logDamage(w: World, h: Host, startsEmpty: boolean): void {
  w.end(h, "exit-code");
  Object.assign(h, { broken: DAMAGE_ERROR, lastError: DAMAGE_ERROR, startsEmpty });
  w.fault(h.name, "logs damage because of a limit of its host", "a host fault logs damage");
}

/** The limit is removed. The error stays in the log. */
export function endLimit(w: World, h: Host): void {
  Object.assign(h, { broken: undefined, startsEmpty: false });
  w.tell(h.name, "no longer has that limit");
  w.lastRepair = w.time.now;
}

/** Plans that fault for the next `forMs`. Sometimes the data is damaged as well. */
export function planFalseDamage(w: World, random: Random, forMs: number): void {
  w.time.after(random.int(0, forMs / 2), () => {
    const h = random.pick(
      [...w.hosts.values()].filter(({ peer, broken }) => peer?.ready && broken === undefined),
    );
    if (h === undefined || h.volume.disk?.pristine || w.acknowledged === undefined) return;
    if (random.percent(30) && mayLose(w, h)) damage(w, h, { proof: "start", nameless: false });
    logDamage(w, h, random.percent(50));
    w.reversals.add(() => endLimit(w, h));
  });
}
