/**
 * Hidden faults of a running member: it answers but cannot write, or it could not start again. Also a fault of a host that
 * looks like damaged data. These faults use their own random numbers.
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
function stopLogging(world: World, host: Host): void {
  const { peer } = host;
  if (peer === undefined || peer.leads || [...world.cluster.peers].some((peer) => peer.cannotLog)) return;
  world.cluster.change(() => {
    peer.cannotLog = true;
  });
  world.fault(host.name, "answers, but cannot write", "a voter answers but cannot write");
  world.reversals.add(() =>
    world.cluster.change(() => {
      peer.cannotLog = false;
    })
  );
}

/** Plans one such fault for the next `forMs`, and an edit of the config, so that a change encounters it. */
export function planLatentFault(world: World, random: Random, config: EditedConfig, forMs: number): void {
  const at = random.int(0, forMs / 2);
  const isSilent = random.percent(50);
  world.time.after(at, () => {
    const host = random.pick(
      [...world.hosts.values()].filter(({ peer, broken }) => peer?.ready && broken === undefined),
    );
    if (host === undefined) return;
    if (isSilent) return stopLogging(world, host);
    breakStarts(world, host, forMs - at);
    world.fault(host.name, "could not start again", "a member runs but could not start again");
    // The settings that this edit makes are corrected with a restart.
    world.cluster.edit(host);
  });
  if (random.percent(60)) world.time.after(random.int(at, forMs), () => config.edit());
}

/**
 * A resource limit of the host kills the process, and each start logs the error of damaged data. `startsEmpty`: a start on
 * empty data stays within the limit.
 */
export function logDamage(world: World, host: Host, startsEmpty: boolean): void {
  world.end(host, "exit-code");
  Object.assign(host, { broken: DAMAGE_ERROR, lastError: DAMAGE_ERROR, startsEmpty });
  world.fault(host.name, "logs damage because of a limit of its host", "a host fault logs damage");
}

/** The limit is removed. The error stays in the log. */
export function endLimit(world: World, host: Host): void {
  Object.assign(host, { broken: undefined, startsEmpty: false });
  world.tell(host.name, "no longer has that limit");
  world.lastRepair = world.time.now;
}

/** Plans that fault for the next `forMs`. Sometimes the data is damaged as well. */
export function planFalseDamage(world: World, random: Random, forMs: number): void {
  world.time.after(random.int(0, forMs / 2), () => {
    const host = random.pick(
      [...world.hosts.values()].filter(({ peer, broken }) => peer?.ready && broken === undefined),
    );
    if (host === undefined || host.volume.disk?.pristine || world.acknowledged === undefined) return;
    if (random.percent(30) && mayLose(world, host)) damage(world, host, { proof: "start", nameless: false });
    logDamage(world, host, random.percent(50));
    world.reversals.add(() => endLimit(world, host));
  });
}
