/**
 * The usual mistakes of an operator who has two clusters with one service name.
 *
 * @module
 */
import type { HostNode } from "../../../src/model/facts/node.ts";
import { Ceph } from "../../../src/sim/ceph/model.ts";
import { switchOff, switchOn } from "../../../src/sim/faults/random_faults.ts";
import { votersOf } from "../../../src/sim/peer.ts";
import { reinstall, takeImage } from "../machine_life.ts";
import { drawReplacement, hasAddresses, replacesLines } from "./origins.ts";
import type { Scene } from "./scene.ts";
import type { ConfigFile } from "./site.ts";

/** The name of a backup of the tested cluster's state directory, from before the faults. */
export const STATE_BACKUP = "backup";

interface Mistake<Result> {
  readonly name: string;
  fits?(scene: Scene): boolean;
  /** Makes the mistake. `versions` are the earlier values of `members:`. */
  happen(scene: Scene, versions: readonly (readonly HostNode[])[]): Result;
}

const hasConfig = ({ bystander }: Scene): boolean => bystander.members.length > 0;

/**
 * Whether data can move to another host. The path of a monitor's store contains its name, but the model has
 * only one path, so a store cannot move.
 */
const canMoveData = (scene: Scene): boolean =>
  replacesLines(scene) && !(scene.tested.world.cluster instanceof Ceph);

/**
 * Mistakes that need a healthy cluster. Under faults, some of them would be a valid request to change the
 * bystander.
 */
export const calmMistakes: readonly Mistake<Promise<void>>[] = [
  {
    name: "an image of a member boots on another machine, which gets its line",
    fits: canMoveData,
    async happen(scene) {
      const { tested, tested: { world } } = scene;
      const { leaving, joining } = drawReplacement(scene, tested);
      takeImage(world, leaving)(joining);
      const isOriginalOff = scene.random.percent(50);
      if (isOriginalOff) switchOff(world, leaving);
      switchOn(world, joining);
      if (isOriginalOff) {
        await scene.converge(tested, tested.shortFile());
        switchOn(world, leaving);
      } else {
        // The data disk may be one that both machines have mounted (S15), so an operator has to empty the clone.
        await scene.settle(60_000);
        await scene.quorate(tested, ["apply"], { file: tested.shortFile() });
        reinstall(world, joining);
        switchOn(world, joining);
      }
      await scene.converge(tested, tested.shortFile());
    },
  },
  {
    name: "an image of the bystander boots on a free host",
    fits: (scene) => canMoveData(scene) && hasConfig(scene),
    async happen(scene) {
      const { tested, bystander, random } = scene;
      const [source, host] = [random.pick(bystander.members), random.pick(tested.freeHosts)];
      if (source === undefined || host === undefined) return;
      takeImage(bystander.world, source)(host, tested.world);
      switchOn(tested.world, host);
      await scene.settle(60_000);
      await scene.quorate(tested, ["apply"]);
      reinstall(tested.world, host);
      switchOn(tested.world, host);
      await scene.converge(tested);
    },
  },
  {
    name: "a member's line is replaced, and the config is reverted",
    fits: replacesLines,
    async happen(scene) {
      const { tested } = scene;
      const before = tested.shortFile();
      drawReplacement(scene, tested);
      await scene.converge(tested, tested.shortFile());
      await scene.quorate(tested, ["apply"], { file: before });
      await scene.converge(tested);
    },
  },
  {
    name: "a copied config still has a line of the bystander",
    fits: (scene) => hasAddresses(scene) && hasConfig(scene),
    async happen(scene) {
      const { tested, bystander, random } = scene;
      const kept = random.pick(bystander.members)?.node;
      const file = tested.file(tested.world.nodes.map((node) => node.name === kept?.name ? kept : node));
      await scene.quorate(
        tested,
        random.percent(50) ? ["apply"] : ["recover", scene.subject.target.service],
        { file },
      );
    },
  },
];

/**
 * Mistakes that happen before a round of the timer. Each returns the config for that round, if it differs
 * from the current config.
 */
export const mistakesUnderFaults: readonly Mistake<Promise<ConfigFile | void> | ConfigFile | void>[] = [
  {
    name: "a stale config is applied",
    happen: ({ tested, random }, versions) => ({
      ...tested.file(),
      members: (random.pick(versions) ?? tested.config.desired).map(({ name }) => name),
    }),
  },
  {
    name: "the config is reverted",
    happen({ tested: { config }, random }, versions) {
      config.desired = random.pick(versions) ?? config.desired;
    },
  },
  {
    name: "the lines of other hosts are deleted",
    // If the config had no member left, it would describe another cluster.
    fits: ({ tested: { world, members } }) =>
      votersOf(world.record() ?? []).filter(({ id }) => members.some(({ peer }) => peer?.id === id)).length >
        1,
    happen: ({ tested }) => tested.shortFile(),
  },
  {
    name: "the state directory is replaced with the bystander's",
    fits: (scene) => hasConfig(scene) && scene.bystander.manager !== scene.tested.manager && isAdopted(scene),
    happen: ({ stateDirs, tested, bystander }) => stateDirs.copy(bystander.manager, tested.manager),
  },
  {
    name: "the state directory is copied to another manager",
    fits: isAdopted,
    happen: ({ stateDirs, tested, random }) =>
      stateDirs.copy(tested.manager, random.percent(50) ? "another" : "theirs"),
  },
  {
    name: "the state directory is restored from a backup",
    happen: ({ stateDirs, tested }) => stateDirs.copy(STATE_BACKUP, tested.manager),
  },
  {
    name: "the bystander's config is applied in place of the tested one",
    fits: (scene) => hasConfig(scene) && isAdopted(scene),
    async happen(scene) {
      const { bystander, tested: { path, manager } } = scene;
      await scene.quorate(bystander, ["apply"], { manager, file: { ...bystander.shortFile(), path } });
    },
  },
];

/**
 * Whether the tested cluster has latches. Before that, the schedule may need a bootstrap, which a manager
 * refuses under a service name that it remembers.
 */
function isAdopted({ tested: { world } }: Scene): boolean {
  return world.latched.size > 0;
}
