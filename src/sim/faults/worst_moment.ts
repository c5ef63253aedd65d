/**
 * Faults at the worst moment: hosts fail just when a change needs them. Random timing rarely produces this, so a playbook's
 * safeguards against it would hardly be tested.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import type { EditedConfig } from "./config_edits.ts";
import { breakStarts, powerOff } from "./random_faults.ts";
import type { Host } from "../host.ts";
import type { World } from "../world.ts";

/** The delay between the death of a member and the edit of the config. */
const NOTICED_MS = 20_000;

/** Called when a step begins on a host. A restart may coincide with the death of another member. */
export function failDuringStep(world: World, host: Host, { does }: Effect): void {
  if (does !== "restarts" || !world.random.percent(40)) return;
  const others = [...world.hosts.values()].filter((other) => other !== host && other.peer !== undefined);
  // A removed member's vote still counts until all other members have the new list.
  const leaving = others.filter((other) =>
    world.record()?.every((member) => member.id !== other.peer?.id) === true
  );
  killMember(world, "while another one restarts", leaving.length > 0 ? leaving : others);
}

/** Edits the config. Half of the time a member dies first, and the edit removes it. A new node may be unable to start. */
export function killAndEdit(world: World, config: EditedConfig): void {
  const dead = world.random.percent(50) ? killMember(world, "and is to be replaced") : undefined;
  world.time.after(NOTICED_MS, () => {
    // The config is not edited after the faults have ended.
    if (world.begins === undefined) return;
    const before = config.desired;
    config.edit(dead);
    for (const { name } of config.desired.filter((node) => !before.includes(node))) {
      const host = world.host(name);
      if (host.broken !== undefined || !world.random.percent(40)) continue;
      world.tell(name, "cannot start its service");
      world.count("a host that the config names anew cannot start its service");
      breakStarts(world, host, world.random.int(60_000, 150_000));
    }
  });
}

/** Takes a member down for a long time: its host is off, or its service exits at each start. */
function killMember(world: World, when: string, hosts = [...world.hosts.values()]): HostNode | undefined {
  const host = world.random.pick(
    hosts.filter((host) => host.peer !== undefined && host.broken === undefined),
  );
  if (host === undefined) return undefined;
  world.fault(host.name, "dies", `a host dies ${when}`);
  const forMs = world.random.int(30_000, 120_000);
  if (world.random.percent(50)) powerOff(world, host, forMs, forMs);
  else {
    breakStarts(world, host, forMs);
    world.end(host, "exit-code");
  }
  return host.node;
}
