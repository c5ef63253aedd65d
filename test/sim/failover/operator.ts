/**
 * An operator who does what each screen says. Beyond the screen, the operator knows only whether the lost hosts can
 * return.
 *
 * @module
 */
import assert from "node:assert/strict";
import { checkReadOnly } from "../../../src/engine/decision/read_only_check.ts";
import { survey } from "../../../src/engine/recovery/recovery_proposal.ts";
import { assessVerdict } from "../../../src/classify/assessment/assess.ts";
import type { Assessment } from "../../../src/model/problems/assessment.ts";
import { Descent } from "../../../src/model/history/descent.ts";
import type { Memory } from "../../../src/model/facts/observation.ts";
import type { Way } from "../../../src/model/advice/way.ts";
import type { EngineWork } from "../../../src/sim/surroundings.ts";
import { type Scene, Violated } from "../bystander/scene.ts";
import type { Site } from "../bystander/site.ts";
import { NEWEST_DATA, TRUE_LOSS, type Truth, WAY_OUT } from "./truth.ts";

const MOST_SCREENS = 6;

interface Screen extends Assessment {
  readonly memory: Memory;
}

export class Operator {
  constructor(readonly scene: Scene, readonly truth: Truth) {}

  /** Runs `status`, or `audit`, which also reads the disks. */
  async read(site: Site, command = "status"): Promise<Screen> {
    let screen: Screen | undefined;
    const work: EngineWork = async (run) => {
      const checked = await checkReadOnly(run);
      const disks = command === "audit" ? { surveyed: await survey(run, checked.seen) } : {};
      screen = { ...assessVerdict(checked.input, checked.verdict, disks), memory: checked.memory };
      return { outcome: "steady", changed: 0 };
    };
    await this.scene.quorate(site, [command], { work });
    screen?.ways.forEach(({ text, loses }) => site.world.tell("screen", `${text}. Loses ${loses}`));
    return screen ?? assert.fail();
  }

  /** Follows the screens of this site's config until the service is back. The lost data does not return. */
  async bringServiceBack(site: Site): Promise<void> {
    const { scene, truth } = this;
    const [lostId, smallestLoss] = [truth.presentId, truth.smallestLoss(site)];
    const followed: Way[] = [];
    let command = "status";
    while (truth.presentId === lostId) {
      const screen = await this.read(site, command);
      const way = screen.ways.find(isPossible);
      if (way === undefined || followed.length === MOST_SCREENS) {
        return this.fail(site, WAY_OUT, "no advice helps");
      }
      followed.push(way);
      command = way.command?.[0] === "audit" ? "audit" : "status";
      if (command !== "audit") await this.#follow(site, way, screen.memory, lostId);
    }
    await scene.converge(site);
    const { commit } = site.world.leaders()[0]?.disk ?? assert.fail();
    const loss = truth.missingIn(commit);
    if (loss > smallestLoss) {
      this.fail(site, NEWEST_DATA, `${loss} writes are lost, but ${smallestLoss} were possible`);
    }
    if (loss > 0 && followed.every(({ loses }) => loses === null)) {
      this.fail(site, TRUE_LOSS, `${loss} writes are lost`);
    }
    truth.acceptLoss(commit);
  }

  async #follow(site: Site, way: Way, memory: Memory, lostId: string | undefined): Promise<void> {
    const { scene, truth } = this;
    const { world } = site;
    scene.note(`the operator uses ${way.source ?? way.rung}`);
    for (const condition of way.preconditions) {
      if (condition.kind !== "serviceStopped") continue;
      const host = world.host(condition.node);
      host.unit.enabled = false;
      world.end(host, "success");
    }
    if (way.source === "setAside") {
      const { volume } = world.host(way.node ?? "");
      const { disk } = volume.aside.find(({ path }) =>
        way.text.includes(path.slice(path.indexOf(".quorate-")))
      ) ?? assert.fail(way.text);
      if (disk.clusterId !== lostId && way.loses?.includes("of the last")) {
        this.fail(site, TRUE_LOSS, `the loss of ${disk.clusterId} is counted from the time of its files`);
      }
      volume.disk = { ...disk };
    }
    const args = way.command ?? commandIn(way);
    if (args === undefined) return;
    const descent = new Descent(memory);
    const newest = truth.backups.findLast((backup) => !descent.isSuperseded(backup, truth.backups));
    world.restored = args[0] === "restore" ? newest?.log : undefined;
    await scene.settle(10_000);
    await scene.quorate(site, args);
    world.restored = undefined;
  }

  fail(site: Site, invariant: string, story: string): never {
    site.world.violate(invariant, story);
    throw new Violated();
  }
}

/** No lost host can be brought back. */
const isPossible = ({ preconditions }: Way): boolean =>
  preconditions.every(({ kind }) => kind !== "hostUp" && kind !== "configured");

/** The command that the text of a refusal's own advice names first. */
const commandIn = ({ text }: Way): readonly string[] | undefined =>
  /`quorate (restore [^`]*)`/.exec(text)?.[1]?.split(" ");
