/**
 * One of two clusters with the same service name: its hosts, its config file and its manager.
 *
 * @module
 */
import type { HostNode } from "../../../src/model/facts/node.ts";
import { machineIdIn } from "../../../src/node/machine.ts";
import type { Host } from "../../../src/sim/host.ts";
import { idOf } from "../../../src/sim/random.ts";
import type { World } from "../../../src/sim/world.ts";

/** The part of a config file in which the operator's mistakes are made. */
export interface ConfigFile {
  readonly path: string;
  readonly nodes: readonly HostNode[];
  readonly members: readonly string[];
  /** The cluster whose clients read what `publish:` writes. */
  readonly publishesTo: Site;
}

/** The content of /etc/machine-id, by the hash that a node check reports. */
const machineIds = new Map<string | undefined, string>();

export const machineIdOn = (host: Host): string => machineIds.get(host.machineId) ?? "";

/** Gives the host the machine id that belongs to this text. */
export function setMachineId(host: Host, text: string): void {
  const id = `${idOf(text)}${idOf(`machine ${text}`)}`;
  host.machineId = machineIdIn(`machine=${id}`);
  machineIds.set(host.machineId, id);
}

export class Site {
  path: string;
  publishesTo: Site = this;
  readonly #replaced = new Set<Host>();

  constructor(
    readonly name: string,
    readonly world: World,
    readonly config: { desired: readonly HostNode[] },
    /** The name of the management host on which its timer runs. */
    public manager: string,
  ) {
    this.path = `${name}.yaml`;
    for (const host of world.hosts.values()) setMachineId(host, `${name} ${host.name}`);
  }

  get members(): readonly Host[] {
    return this.config.desired.map(({ name }) => this.world.host(name));
  }

  /**
   * The hosts that have never been members. Former members are excluded, because Quorate would treat their
   * line as an outdated config.
   */
  get freeHosts(): readonly Host[] {
    return [...this.world.hosts.values()].filter((host) =>
      !this.members.includes(host) && !this.#replaced.has(host)
    );
  }

  /** The config as it is now, with these hosts under `nodes:`. */
  file(nodes: readonly HostNode[] = this.world.nodes): ConfigFile {
    const { path, publishesTo, config: { desired } } = this;
    return { path, publishesTo, nodes: structuredClone(nodes), members: desired.map(({ name }) => name) };
  }

  /** The config without the lines of the hosts that are not under `members:`. */
  shortFile(): ConfigFile {
    return this.file(this.config.desired);
  }

  replaceMember(leaving: Host, joining: Host): void {
    this.config.desired = this.config.desired.map((node) => node.name === leaving.name ? joining.node : node);
    this.#replaced.add(leaving);
    this.world.tell("config", `${joining.name} replaces ${leaving.name}`);
  }
}
