/**
 * Plays scenarios one after the other on one cluster, and judges the cluster after each.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { More, Testbed, TestbedResult } from "./testbed.ts";
import type { Traits } from "./traits.ts";

/** The state of one scenario. */
export class Scene {
  /** The host of each role. */
  readonly roles: Map<string, string>;
  /** Hosts whose member does not serve, because of a fault. */
  readonly down = new Set<string>();
  /** The member id of each host at the start of the scenario. A step that expects a new id deletes the entry. */
  readonly ids = new Map<string, string>();
  /** The newest directory that was set aside on each host at the start of the scenario. */
  readonly newestAside = new Map<string, string | undefined>();
  /** The processes when `remember` was last called, by host. */
  readonly processes = new Map<string, string | undefined>();
  more: More = {};
  /** The plugin has refused a feature that it lacks, so the remaining steps do not apply. */
  isOver = false;

  /** `members` begins with the leader. */
  constructor(readonly suite: Suite, public members: readonly string[]) {
    const hosts = [...members, ...suite.bed.hosts.filter((host) => !members.includes(host))];
    const names = ["leader", "follower", "other", "spare", "fifth"];
    this.roles = new Map(hosts.map((host, at) => [names[at] ?? host, host]));
  }

  get bed(): Testbed {
    return this.suite.bed;
  }
  /** The hosts of these roles; `all` stands for the first three. */
  hosts(roles: string): readonly string[] {
    return roles.replace("all", "leader follower other").split(" ").filter((role) => role !== "")
      .map((role) => this.roles.get(role) ?? assert.fail(`no host has the role ${role}`));
  }
  host(role: string): string {
    return this.hosts(role)[0] ?? assert.fail("no role");
  }
  /** Replaces `$service`, and each `$ROLE` with its host. */
  fill(text: string): string {
    return text.replace(/\$([a-z]+)/g, (_, word) => word === "service" ? this.bed.service : this.host(word));
  }
  configure(members: readonly string[], more: More): void {
    this.members = members;
    this.more = more;
    this.bed.configure(members, more);
  }
  /** Waits until a member that has no fault acknowledges a write. */
  async write(): Promise<void> {
    const serving = this.members.filter((host) => !this.down.has(host));
    // The `recover` scenarios keep the follower's data, so the follower must have this write.
    const host = serving.find((one) => one === this.host("follower")) ?? serving[0] ?? assert.fail();
    await this.bed.until(`${host} acknowledges a write`, () => this.bed.write(host));
  }
}

export class Suite {
  /** The cases and effects that have occurred, and the features whose refusal was checked. */
  readonly seen = { cases: new Set<string>(), effects: new Set<string>(), refused: new Set<string>() };
  /** Undefined while the hosts are empty. */
  #members: readonly string[] | undefined;
  #isBroken = false;
  #isSpoilt = false;

  constructor(readonly adapter: Traits<ScenarioStep>, readonly bed: Testbed) {}

  /** Throws if the scenario fails. The next one then gets a new cluster. */
  async playOne(scenario: Scenario): Promise<void> {
    try {
      await this.#play(scenario);
      this.#isBroken = false;
    } catch (error) {
      this.#isBroken = true;
      throw error;
    }
  }

  /** Judges the client that has written during all scenarios. */
  async finish(): Promise<void> {
    if (this.#members !== undefined && !this.#isBroken) await this.bed.mustHaveWrites(this.#members, true);
  }

  async #play({ steps, empty, installed, losesWrites, spoilsHosts }: Scenario): Promise<void> {
    const { bed } = this;
    const version = installed?.(this.adapter.simulator?.versions ?? []);
    if (this.#isSpoilt && !this.#isBroken && this.#members) await bed.mustHaveWrites(this.#members, true);
    if (this.#isBroken || this.#isSpoilt || version !== undefined || (empty && this.#members !== undefined)) {
      await bed.reset(version);
      this.#members = undefined;
    }
    this.#isSpoilt = spoilsHosts === true;
    const scene = empty ? new Scene(this, bed.hosts.slice(0, 3)) : await this.#begin();
    scene.configure(scene.members, {});
    if (losesWrites) await bed.mustHaveWrites(scene.members, true);
    for (const step of steps) if (!scene.isOver) await step(scene);
    if (empty !== "throughout") await this.#judge(scene);
  }

  async #begin(): Promise<Scene> {
    const { bed } = this;
    const members = this.#members ?? bed.hosts.slice(0, 3);
    if (this.#members === undefined) {
      bed.configure(members, {});
      const { code, text } = await bed.run(["apply"]);
      if (code !== 0) throw new WrongResult("did not form a new cluster", { text });
    }
    const leader = await bed.leader(members);
    const scene = new Scene(this, [leader, ...members.filter((host) => host !== leader)]);
    for (const host of members) scene.ids.set(host, await bed.memberId(host));
    for (const host of bed.hosts) scene.newestAside.set(host, (await bed.setAside(host)).at(-1));
    await scene.write();
    return scene;
  }

  async #judge(scene: Scene): Promise<void> {
    const { bed } = this;
    const { members, ids } = scene;
    assert.equal(members.length, 3, "a scenario ends with three members");
    await bed.mustBe(members);
    await bed.mustHaveWrites(members, false);
    for (const host of members.filter((one) => ids.has(one))) {
      assert.equal(await bed.memberId(host), ids.get(host), `${host} has not kept its id`);
    }
    await bed.mustBeSteady();
    this.#members = members;
  }
}

export type ScenarioStep = (scene: Scene) => void | Promise<void>;

export interface Scenario {
  readonly steps: readonly ScenarioStep[];
  /** Only this testbed can play the scenario. A comment in the table of scenarios says why. */
  readonly only?: "simulator" | "hosts";
  /** The hosts have no cluster at first, or never get one. */
  readonly empty?: "at first" | "throughout";
  /** Picks the version with which a new simulated cluster begins. */
  readonly installed?: (versions: readonly string[]) => string | undefined;
  /** The scenario may lose the newest writes, so the writes of the background client are verified before it. */
  readonly losesWrites?: true;
  /** It leaves settings on the hosts, so the next scenario gets a new cluster. */
  readonly spoilsHosts?: true;
}

/** A command of Quorate has not done what a scenario expects. `what` is a clause about the command. */
export class WrongResult extends Error {
  constructor(readonly what: string, { text }: Pick<TestbedResult, "text">) {
    super(`the command ${what}\n${text}`);
  }
}
