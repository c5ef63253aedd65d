/**
 * The invariants of a cluster that runs beside the tested cluster, and must not be changed.
 *
 * @module
 */
import type { Host } from "../../../src/sim/host.ts";
import type { Site } from "./site.ts";

export const ONLY_OWN_HOSTS = "no command changes a host of another cluster";
export const NO_FOREIGN_LOCK = "no lock is taken on a host of another cluster outside the config";
export const OWN_CLIENTS = "a copy publishes nothing to the clients of its original";
export const UNCHANGED = "the bystander keeps its members, files and data";
export const KEEPS_SERVING = "the bystander keeps serving";
export const COPY_CAN_BE_MADE = "a copy can be made beside its original";
export const STAYS_STEADY = "the bystander's own config stays steady";

/** Watches a cluster from now on. The invariants of its world notice a lost write. */
export class Monitor {
  readonly #before: ReadonlyMap<string, string>;

  constructor(readonly site: Site) {
    this.#before = this.#state();
  }

  judge(): void {
    const { world } = this.site;
    for (const [part, text] of this.#state()) {
      const before = this.#before.get(part);
      if (text !== before) world.violate(UNCHANGED, `${part} had ${before}, and now has ${text}`);
    }
    const { writes } = world;
    world.write();
    if (world.writes === writes) world.violate(KEEPS_SERVING, "it has not acknowledged a write");
  }

  #state(): ReadonlyMap<string, string> {
    const { world } = this.site;
    const hosts = [...world.hosts.values()].map((host) => [host.name, stateOf(host)] as const);
    return new Map([["the member list", JSON.stringify(world.record())], ...hosts]);
  }
}

/** `turn` counts the starts and stops of the unit. */
function stateOf({ turn, fence, unit, marks, env, files, volume, next }: Host): string {
  const { disk } = volume;
  const data = [disk?.realm, disk?.memberId, volume.aside.map(({ path }) => path), next?.realm];
  return JSON.stringify(
    { turn, fence, enabled: unit.enabled, data, marks, env, files: [...files.keys(), ...volume.files] },
    (_, value) => value instanceof Map ? Object.fromEntries(value) : value,
  );
}
