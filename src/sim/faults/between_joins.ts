/**
 * A run is killed after a joiner has its vote, and before the join is confirmed. The operator then chooses other members, so
 * the next join follows, and the witnesses of the first one are to leave.
 *
 * @module
 */
import type { Host } from "../host.ts";
import type { World } from "../world.ts";
import type { AimedFault, FaultScene } from "./aimed_fault.ts";

export function planKillBetweenJoins(scene: FaultScene): AimedFault {
  const { world, random, config } = scene;
  const first = config.spare();
  if (first === undefined) return () => true;
  setMembers(scene, [...config.desired, first].map(({ name }) => name));

  return (happening, kill) => {
    if (happening.event !== "stepDone") return false;
    const joiner = [...world.hosts.values()].find((host) => votesUnconfirmed(world, host));
    if (joiner === undefined) return false;
    kill();
    world.count("a manager is killed between two joins");
    const free = world.nodes.filter((node) => !config.desired.includes(node)).map(({ name }) => name);
    const kept = config.desired.map(({ name }) => name).filter(() => random.percent(30));
    config.setting("policy.moveAll", true)?.();
    if (free.length > 0) setMembers(scene, [...free, ...kept]);
    return true;
  };
}

const setMembers = ({ world, config }: FaultScene, names: readonly string[]): void => {
  world.count("the config is edited");
  config.setting("members", names)?.();
};

const votesUnconfirmed = (world: World, { marks, peer }: Host): boolean =>
  marks.has("witnesses") &&
  world.record()?.some(({ id, role }) => id === peer?.id && role === "voter") === true;
