/**
 * Bad luck at the worst moment: hosts fail just when a change needs them. Among faults that come at any time this is rare,
 * and what a playbook does against it would hardly ever be tried.
 *
 * @module
 */
import type { HostNode } from "../../model/node.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import type { Edited } from "./config_edits.ts";
import { breakStarts, powerOff } from "./random_faults.ts";
import type { Host } from "../host.ts";
import type { World } from "../world.ts";

/** So long after a member is dead somebody edits the config. */
const NOTICED_MS = 20_000;

/** A step with this effect begins on a host. */
export function strikeAt(w: World, h: Host, { does }: Effect): void {
  if (does !== "restarts" || !w.random.percent(40)) return;
  const others = [...w.hosts.values()].filter((x) => x !== h && x.peer !== undefined);
  // Who is out of the list is counted until all others have the new one.
  const leaving = others.filter((x) => w.record()?.every((m) => m.id !== x.peer?.id) === true);
  dies(w, "while another one restarts", leaving.length > 0 ? leaving : others);
}

/** Every other time a member dies first, and is to go; who comes may never have been able to start. */
export function editForTheDead(w: World, config: Edited): void {
  const dead = w.random.percent(50) ? dies(w, "and is to be replaced") : undefined;
  w.time.after(NOTICED_MS, () => {
    // Nobody does once the faults have ended.
    if (w.begins === undefined) return;
    const before = config.desired;
    config.edit(dead);
    for (const { name } of config.desired.filter((n) => !before.includes(n))) {
      const host = w.host(name);
      if (host.broken !== undefined || !w.random.percent(40)) continue;
      w.tell(name, "cannot start its service");
      w.count("a host that the config names anew cannot start its service");
      breakStarts(w, host, w.random.int(60_000, 150_000));
    }
  });
}

/** One of the members is gone for long: its host is off, or its service ends at each start. */
function dies(w: World, when: string, hosts = [...w.hosts.values()]): HostNode | undefined {
  const host = w.random.pick(hosts.filter((h) => h.peer !== undefined && h.broken === undefined));
  if (host === undefined) return undefined;
  w.fault(host.name, "dies", `a host dies ${when}`);
  const forMs = w.random.int(30_000, 120_000);
  if (w.random.percent(50)) powerOff(w, host, forMs, forMs);
  else {
    breakStarts(w, host, forMs);
    w.end(host, "exit-code");
  }
  return host.node;
}
