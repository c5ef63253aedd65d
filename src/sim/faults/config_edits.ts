/**
 * The config, which an operator edits while managers run.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import type { Policy } from "../../model/facts/observation.ts";
import type { Random } from "../random.ts";
import type { World } from "../world.ts";

export class EditedConfig {
  paused = false;
  /** The value of `version:`; undefined until it is set. */
  version: string | undefined;
  /** What an operator has set under `policy:`. */
  policy: Partial<Policy> = {};
  /** An operator has removed `policy.readOnly`. */
  isWritable = false;
  readonly #removed = new Set<string>();

  constructor(
    readonly world: World,
    readonly random: Random,
    public desired: readonly HostNode[],
  ) {}

  /** Sets `version:` in the config. */
  setVersion(version: string): void {
    this.version = version;
    this.world.count("the config asks for a version");
    this.world.tell("config", `version: ${version}`);
  }

  /** The configured policy, with the operator's edits. */
  editedPolicy(configured: Policy): Policy {
    const { readOnly: _, ...writable } = configured;
    return { ...this.isWritable ? writable : configured, ...this.policy, paused: this.paused };
  }

  /** Takes a node out of `members:`. `replace`: puts a free one in its place, if there is one. */
  remove(node: string, replace: boolean): void {
    const spare = replace ? this.spare() : undefined;
    this.#removed.add(node);
    this.#setMembers([
      ...this.desired.filter((n) => n.name !== node),
      ...(spare === undefined ? [] : [spare]),
    ]);
  }

  /**
   * The configured spares that remain. An operator takes a node out of `spares:` to make it a member, or when Quorate
   * advises its removal.
   */
  stillSpares(configured: readonly HostNode[]): readonly HostNode[] {
    return configured.filter((node) => !this.desired.includes(node) && !this.#removed.has(node.name));
  }

  /**
   * Picks a node that is not under `members:`, and was not removed on Quorate's advice. If possible, it is not in the member
   * list either.
   */
  spare(): HostNode | undefined {
    const { world } = this;
    const free = world.nodes.filter((node) =>
      this.desired.every((stored) => stored.name !== node.name) && !this.#removed.has(node.name)
    );
    return free.find((node) => !world.record()?.some((member) => world.nodeOf(member) === node)) ?? free[0];
  }

  /** The edit that sets a key that advice names; undefined if the key is not simulated. */
  setting(key: string, value: string | boolean | readonly string[]): (() => void) | undefined {
    const inPolicy = (more: Partial<Policy>) => (): void => {
      this.policy = { ...this.policy, ...more };
    };
    if (key === "policy.moveAll") return inPolicy({ moveAll: value === true });
    if (key === "policy.removeUnfenced") return inPolicy({ removeUnfenced: value === true });
    if (key === "policy.upgrade.downgrade") return inPolicy({ upgrade: { downgrade: value === true } });
    if (key === "version" && typeof value === "string") return () => this.setVersion(value);
    if (key !== "members" || !Array.isArray(value)) return undefined;
    return () => this.#setMembers(this.world.nodes.filter((node) => value.includes(node.name)));
  }

  #setMembers(desired: readonly HostNode[]): void {
    this.desired = desired;
    if (desired.length < 3) this.world.count("the config has fewer than three members");
    this.world.tell("config", `members: ${desired.map((node) => node.name).join(" ")}`);
  }

  /** A random edit: adds, removes or replaces a node, toggles the pause, or names another fleet. A `dead` node is removed first. */
  edit(dead?: HostNode): void {
    const { world, random, desired: now } = this;
    if (random.percent(15)) {
      this.paused = !this.paused;
      world.count("the config is paused, or goes on");
      return world.tell("config", `paused: ${this.paused}`);
    }
    world.count("the config is edited");
    const others = world.nodes.filter((node) => now.every((member) => member.name !== node.name));
    const spare = random.pick(others);
    const gone = now.find((node) => node === dead) ?? random.pick(now);
    if (random.percent(8)) {
      if (others.length > 0) this.desired = others;
      world.count("the config names another fleet");
    } else {
      const kind = random.pick(["more", "less", "other"] as const);
      const less = now.length > 1 && kind !== "more" ? now.filter((node) => node !== gone) : now;
      this.desired = kind !== "less" && spare !== undefined ? [...less, spare] : less;
    }
    this.#setMembers(this.desired);
  }
}
