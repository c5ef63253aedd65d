/**
 * A driver talks to one service on test hosts, and never uses Quorate. Lab tests, fleets, `explore`, chaos runs, benchmarks and
 * the demo all verify Quorate's work through it. Each service has one driver here, and one client program in `clients/`.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { Lab, Running } from "../hosts/mod.ts";
import { Session } from "./session.ts";
import { type KeyStore, Writer } from "./writer.ts";

export const THREE = ["n1", "n2", "n3"];

const READ_ATTEMPTS = 3;
const FIRST_WRITE_MS = 300_000;

export const clientFile = (name: string): string =>
  fileURLToPath(new URL(`./clients/${name}`, import.meta.url));

/** Puts an IPv6 address in brackets, for use in a URL. */
export const bracketed = (address: string): string => address.includes(":") ? `[${address}]` : address;

export interface Ran {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** What a member that serves reports about its cluster. */
export interface Answer {
  /** An id that distinguishes this cluster from others, if the service has such an id. */
  readonly cluster?: string;
  readonly leads: boolean;
  readonly members: readonly { readonly host: string; readonly voter: boolean }[];
}

/** A host on which the service runs, and its cluster if it reports one. */
export interface Serving {
  readonly name: string;
  readonly cluster?: string;
}

/** How clients reach a cluster. */
export interface Access {
  /** Starts the long-lived client processes. @default they run on the management node */
  readonly spawn?: Lab["spawn"];
  /** The address or name by which the members know a host. @default its address in the lab */
  readonly address?: ((host: string) => string) | undefined;
}

/** The operations that the conformance suite needs from the driver of any service. */
export interface Judge {
  /** Asserts that exactly these hosts are the members of one cluster, and that all are serving voters. */
  mustBe(hosts: readonly string[]): Promise<unknown>;
  /** Returns the host of the leader, or undefined during an election. */
  findLeader(among: readonly string[]): Promise<string | undefined>;
  running(): Promise<readonly Serving[]>;
  /** Writes one key through this host's member, and returns whether that was acknowledged. */
  note(host: string, key: string): Promise<boolean>;
  /** Returns the keys that `note` has written, by a linearizable read through this host's member. */
  noted(host: string): Promise<ReadonlySet<string>>;
}

/** The hosts on which `pgrep` finds a process with these arguments. */
export async function hostsRunning(
  lab: Lab,
  pgrepArguments: string,
  clusterOf?: (host: string) => Promise<string | undefined>,
): Promise<readonly Serving[]> {
  const found = await Promise.all(lab.hosts.map(async ({ name }): Promise<readonly Serving[]> => {
    // `Lab.on` throws if the host is powered off.
    const search = await lab.on(name, `pgrep ${pgrepArguments}`).catch(() => undefined);
    if (search?.code !== 0) return [];
    const cluster = await clusterOf?.(name);
    return [cluster === undefined ? { name } : { name, cluster }];
  }));
  return found.flat();
}

export abstract class Driver<ServiceAccess extends Access = Access> implements KeyStore {
  abstract readonly resumeMs: number;
  readonly lagMs: number = 0;
  readonly spawn: Lab["spawn"];
  #session: Session | undefined;

  constructor(readonly lab: Lab, readonly access: ServiceAccess) {
    this.spawn = access.spawn ?? lab.spawn.bind(lab);
  }

  address(host: string): string {
    return this.access.address?.(host) ?? this.lab.address(host);
  }

  /**
   * Queries the host's member. Returns undefined unless it serves with a quorum. Never throws, and takes a
   * few seconds at most.
   */
  abstract ask(host: string): Promise<Answer | undefined>;
  abstract keys(host: string): Promise<ReadonlySet<string> | undefined>;
  /** Writes about `kib` KiB through this host's member. Failed writes are ignored. */
  abstract load(host: string, kib: number): Promise<void>;
  /** Deletes a key of `Judge.note`, and returns whether that was acknowledged. A later call needs no new session. */
  abstract unnote(host: string, key: string): Promise<boolean>;
  protected abstract startWriter(pauseMs: number, member: string): Running | Promise<Running>;
  protected abstract readNotes(host: string): Promise<Iterable<string> | undefined>;

  /**
   * Starts a client that writes new keys through any host of the lab that serves. Returns after the first acknowledgement.
   * `member` is a host that serves now.
   */
  async writer(pauseMs: number = 300, member: string = "n1"): Promise<Writer> {
    const running = await this.startWriter(pauseMs, member);
    await running.says(/^[^-\s]\S* \d+\n/m, FIRST_WRITE_MS);
    return new Writer(running, this);
  }

  /** A failed read proves neither that a key is lost nor that it is absent, so it is repeated. */
  async noted(host: string): Promise<ReadonlySet<string>> {
    for (let attempt = 1;; attempt++) {
      const keys = await this.readNotes(host);
      if (keys !== undefined) return new Set(keys);
      if (attempt === READ_ATTEMPTS) throw new Error(`Cannot read the keys on ${host}`);
      await sleep(2_000);
    }
  }

  /** The session with this client program, which starts at its first use. */
  protected session(argv: readonly string[]): Session {
    if (this.#session?.hasExited !== false) this.#session = new Session(this.spawn, [...argv, "answer"]);
    return this.#session;
  }
}
