/**
 * The mistakes of an operator who has copies of configs, state directories and machines.
 *
 * @module
 */
import { sh } from "../hosts/process.ts";
import { editConfig } from "../lab/managed.ts";
import { requireFreeHost, runUntilVoter } from "./machine_life.ts";
import { type Scenario, type Scene, type SecondCluster, Skip, type Table } from "./types.ts";

const IMAGE_HOST = "n8";

function bystanderOf({ bystander }: Scene): SecondCluster {
  if (bystander === undefined) throw new TypeError("The scenario has no bystander");
  return bystander;
}

async function copyConfig({ lab, manager }: Scene): Promise<string> {
  const path = `${lab.dir}/copy.yaml`;
  await Deno.copyFile(manager.config, path);
  return path;
}

/** Applies a copy of the config once, in which the member's line has another address. */
async function applyWithLine(scene: Scene, host: string, address: string): Promise<void> {
  if (!scene.members().includes(host)) throw new Skip(`${host} is not under members:`);
  // Without a quorum on the other lines, the config could be a valid request to change the bystander.
  for (const other of scene.members().filter((member) => member !== host)) {
    if (scene.isDown(other) || await scene.cluster.ask(other) === undefined) {
      throw new Skip(`${other} does not serve`);
    }
  }
  const copy = editConfig(await copyConfig(scene), (_, config) => config.nodes[host] = { host: address });
  await applyOnce(scene, copy);
}

async function applyOnce(scene: Scene, config: string): Promise<void> {
  // A pass of `watch` could hold the lock, and the run would then do nothing.
  await scene.manager.stopWatch();
  await scene.quorate("apply", "-c", config, "-o", "json");
}

/** Replaces the member with n4, and returns the path of the config from before. */
async function outdateConfig(scene: Scene, host: string): Promise<string> {
  requireFreeHost(scene);
  const outdated = await copyConfig(scene);
  scene.wish(...scene.asMembers([...scene.members().filter((other) => other !== host), "n4"]));
  await runUntilVoter(scene, "n4");
  return outdated;
}

const needsBystander = {
  managed: true,
  alone: true,
  fits: ({ bystander }: Scenario): boolean => bystander !== undefined,
} as const;
const afterReplacement = { aimed: true, managed: true, alone: true, fourthHost: "free" } as const;

export const copyMistakes: Table = {
  // One line of the config is still that of the bystander.
  "copied-config": {
    ...needsBystander,
    aimed: true,
    happen: (scene, host) => applyWithLine(scene, host, bystanderOf(scene).address),
  },
  "stale-config": {
    ...afterReplacement,
    happen: async (scene, host) => await applyOnce(scene, await outdateConfig(scene, host)),
  },
  "reverted-config": {
    ...afterReplacement,
    async happen(scene: Scene, host: string): Promise<void> {
      await Deno.rename(await outdateConfig(scene, host), scene.manager.config);
      // Quorate undoes the replacement only when the config names the new member's host again (S17).
      const addLine = (): void => scene.set(["nodes.n4.host", scene.cluster.address("n4")]);
      scene.fault({ hosts: [], remove: () => Promise.resolve(addLine()) });
    },
  },
  "copied-state": {
    ...needsBystander,
    async happen(scene: Scene): Promise<void> {
      const { manager } = scene;
      await manager.stopWatch();
      await sh('rm -r "$2"; cp -a "$1" "$2"', [bystanderOf(scene).savedState, manager.state]);
      manager.stateSince = Date.now();
    },
  },
  // An image of the bystander boots on a new machine, which gets a member's line.
  "booted-image": {
    ...needsBystander,
    aimed: true,
    async happen(scene: Scene, host: string): Promise<void> {
      const { lab } = scene;
      if (lab.address(IMAGE_HOST) === IMAGE_HOST) await bystanderOf(scene).bootImage(IMAGE_HOST);
      await applyWithLine(scene, host, lab.address(IMAGE_HOST));
    },
  },
};
