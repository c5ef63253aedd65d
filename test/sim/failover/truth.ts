/**
 * What is true while a service moves between two sites: where its clients are, which writes they expect, and which
 * backups exist.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { StoredBackups } from "../../../src/model/history/stored_backups.ts";
import type { Host } from "../../../src/sim/host.ts";
import { type Entry, holds } from "../../../src/sim/peer.ts";
import type { Succession } from "../bystander/scene.ts";
import type { Site } from "../bystander/site.ts";

export const NEWEST_DATA = "an operator who follows the screens ends on the newest data that is left";
export const TRUE_LOSS = "no screen understates a loss";
export const NO_REPLACED_CLUSTER = "no client is sent to a replaced cluster";
export const WAY_OUT = "the screens lead to a serving cluster";

export interface Backup {
  readonly clusterId: string;
  readonly takenMs: number;
  readonly log: Entry;
}

/** The wall clock of the simulated managers. */
const wallMsIn = ({ world }: Site): number => 1_700_000_000_000 + world.time.now;

export class Truth implements Succession {
  readonly backups: Backup[] = [];
  /** The acknowledged writes, apart from those whose loss an operator has accepted. */
  #writes: readonly Entry[] = [];
  readonly #replaced = new Set<string>();
  #presentId: string | undefined;

  /** `clients` is the site whose addresses were published last. */
  constructor(public clients: Site) {}

  get presentId(): string | undefined {
    return this.#presentId;
  }

  published(site: Site): void {
    const clusterId = site.world.leaders()[0]?.disk.clusterId;
    if (clusterId === undefined) return;
    if (this.#replaced.has(clusterId)) {
      return site.world.violate(NO_REPLACED_CLUSTER, `the addresses of ${clusterId} are published`);
    }
    if (this.#presentId !== undefined && this.#presentId !== clusterId) this.#replaced.add(this.#presentId);
    this.#presentId = clusterId;
    this.clients = site;
  }

  mayFence({ volume }: Host): boolean {
    const disk = volume.disk ?? volume.aside.at(-1)?.disk;
    return disk !== undefined && this.#replaced.has(disk.clusterId);
  }

  ownBackups(): StoredBackups {
    return {
      found: this.backups.map(({ clusterId, takenMs }) => ({
        name: `backup-${takenMs}`,
        clusterId,
        takenMs,
      })),
      isComplete: true,
    };
  }

  write(): void {
    const { world } = this.clients;
    const before = world.writes;
    world.write();
    if (world.writes > before) this.#writes = [...this.#writes, world.acknowledged ?? assert.fail()];
  }

  /** Backs up the cluster that serves on this site, if there is one. */
  backUp(site: Site): void {
    const disk = site.world.leaders()[0]?.disk;
    if (disk !== undefined) {
      this.backups.push({ clusterId: disk.clusterId, takenMs: wallMsIn(site), log: disk.commit });
    }
  }

  /** How many of the expected writes this log lacks. */
  missingIn(log: Entry): number {
    return this.#writes.filter((write) => !holds(log, write)).length;
  }

  /** The fewest writes that any backup, or any data on this site, lacks. */
  smallestLoss({ world }: Site): number {
    const disks = [...world.hosts.values()].flatMap(({ volume }) => [
      ...volume.disk === undefined ? [] : [volume.disk],
      ...volume.aside.map(({ disk }) => disk),
    ]);
    return Math.min(...[...this.backups, ...disks].map(({ log }) => this.missingIn(log)));
  }

  acceptLoss(log: Entry): void {
    this.#writes = this.#writes.filter((write) => holds(log, write));
  }
}
