/**
 * The faults on which all commands must agree. No such fault ends unless Quorate or an operator acts.
 *
 * @module
 */
import { damage, diverge, setFirewall } from "../../../src/sim/faults/lasting_faults.ts";
import { injectStandingFaults } from "../../../src/sim/faults/standing_faults.ts";
import type { Host } from "../../../src/sim/host.ts";
import type { Random } from "../../../src/sim/random.ts";
import type { World } from "../../../src/sim/world.ts";
import { type Blindness, blindnessText, drawBlindness } from "../blind/blindness.ts";
import { breakMembers } from "../blind/cluster_states.ts";

/** Injects one or two faults. A fault of Quorate's view is added to `blindness`. */
export async function injectFaults(
  world: World,
  random: Random,
  hosts: readonly Host[],
  blindness: Map<string, Blindness>,
): Promise<void> {
  const crash = (host: Host): void => {
    world.fault(host.name, "crashes", "a member crashes");
    world.end(host, "exit-code");
  };
  const hide = (hidden: readonly Host[]): void => {
    const drawn = drawBlindness(random);
    for (const { name } of hidden) {
      blindness.set(name, drawn);
      world.tell(name, `view: ${blindnessText(drawn)}`);
    }
  };
  const faults: readonly (readonly [weight: number, (host: Host) => unknown])[] = [
    [2, crash],
    [2, () => hosts.forEach(crash)],
    [4, (host) => breakMembers(world, random, [host])],
    [4, () => breakMembers(world, random, hosts)],
    [2, (host) => injectStandingFaults(world, random, [host.node])],
    [2, () => injectStandingFaults(world, random, hosts.map(({ node }) => node))],
    [2, (host) => damage(world, host, { proof: random.percent(50) ? "start" : "none", nameless: false })],
    [1, (host) => diverge(world, host, true)],
    [1, (host) => setFirewall(world, host, true)],
    [1, (host) => hide([host])],
    [1, () => hide(hosts)],
  ];
  for (let left = random.percent(70) ? 1 : 2; left > 0; left--) {
    await random.weighted(faults)?.(world.host(`n${random.int(1, hosts.length)}`));
  }
}
