/**
 * The version of a service's program that each simulated host has installed, and the one that its member runs.
 *
 * @module
 */
import type { Host } from "./host.ts";
import type { Disk, SimulatedPeer } from "./peer.ts";

export class Programs {
  readonly #installed = new Map<string, string>();
  readonly #former = new Map<string, string>();
  /** By host: the version that did not start, although the former version did. */
  readonly failed = new Map<string, string>();
  readonly #started = new WeakMap<SimulatedPeer, string>();
  readonly #ran = new WeakMap<Disk, string>();
  /** Hosts whose member was healthy with the new program. */
  readonly works = new Set<string>();

  /** `first`: the version that all hosts have at the beginning. */
  constructor(readonly first: string) {}

  /** The installed version, which the next start on this host runs. */
  on(host: string): string {
    return this.#installed.get(host) ?? this.first;
  }
  install(host: string, version: string): void {
    this.#installed.set(host, version);
  }

  /** The former version, which is kept beside the new one for a rollback. */
  former(host: string): string | undefined {
    return this.#former.get(host);
  }
  exchange(host: string, version: string): void {
    if (this.on(host) === version) return;
    this.#former.set(host, this.on(host));
    this.works.delete(host);
    this.install(host, version);
  }
  putBack(host: string): boolean {
    const former = this.#former.get(host);
    if (former !== undefined) this.install(host, former);
    return this.#former.delete(host);
  }
  clean(host: string): void {
    this.failed.delete(host);
    this.works.delete(host);
    this.#former.delete(host);
  }

  /** The version that a process runs. */
  of(peer: SimulatedPeer): string {
    return this.#started.get(peer) ?? this.first;
  }
  starts(peer: SimulatedPeer): void {
    this.#started.set(peer, this.on(peer.host));
    this.writes(peer.host, peer.disk);
  }
  /** Notes that the installed version of this host has run on this data. */
  writes(host: string, disk: Disk): void {
    this.#ran.set(disk, this.on(host));
  }
  /** The version that ran on this data last. */
  lastOn(disk: Disk): string | undefined {
    return this.#ran.get(disk);
  }
}

/** The seconds for which a new binary has run. Undefined if no new binary is running, or the member has been healthy with it. */
export const ageOf = (programs: Programs, host: Host, now: number): string | undefined =>
  !host.process || programs.former(host.name) === undefined || programs.works.has(host.name)
    ? undefined
    : String(Math.floor((now - host.startedAt) / 1000));

/** The valid values of `version:`: the version of each archive, and its minor version. */
export const wantedOf = (archives: Readonly<Record<string, string>> = {}): readonly string[] =>
  Object.keys(archives).flatMap((v) => [v, v.replace(/\.\d+$/, "")]);
