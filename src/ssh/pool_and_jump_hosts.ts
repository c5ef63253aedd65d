/**
 * The connection pool. Connections are opened at first use, shared, and reopened after a failure.
 *
 * @module
 */
import { type Choice, Chooser } from "./client_choice.ts";
import { HostKeys } from "./builtin/host_keys.ts";
import { isTrouble, NO_COMMON_ALGORITHM } from "./trouble.ts";
import { Warden } from "./kill_children.ts";
import type { BuiltIn, SharedResources } from "./builtin/client.ts";
import type { Connection, ConnectionLifetime } from "./client.ts";
import type { SshEndpoint } from "./config/endpoint.ts";
import { connectWithRetries } from "./retry_dropped_logins.ts";
import type { Limit } from "./limit.ts";
import { Masters } from "./openssh/masters.ts";
import type { OpenSsh } from "./openssh/client.ts";
import type { Trouble } from "../model/io/fleet.ts";

/** Holds at most one connection to an endpoint, and reopens it after a failure. */
export class PooledConnection<C extends Connection = Connection> {
  readonly #open: () => Promise<C | Trouble>;
  #connection: C | undefined;
  #opening: Promise<C | Trouble> | undefined;

  constructor(open: () => Promise<C | Trouble>) {
    this.#open = open;
  }

  /** The connection, if one is open. */
  get current(): C | undefined {
    return this.#connection?.gone === undefined ? this.#connection : undefined;
  }

  /** The open connection, or the one that is being opened, or a new one. */
  connection(): Promise<C | Trouble> {
    // Read the property only once, because the system's `ssh` can exit between two reads.
    const { current } = this;
    if (current !== undefined) return Promise.resolve(current);
    this.#opening ??= this.#reopen().finally(() => this.#opening = undefined);
    return this.#opening;
  }

  async close(): Promise<void> {
    await this.#opening;
    await this.#connection?.close();
  }

  async #reopen(): Promise<C | Trouble> {
    const opened = await this.#open();
    if (!isTrouble(opened)) this.#connection = opened;
    return opened;
  }
}

/** These fields only record where an endpoint's settings come from. Nodes share a jump host if all other fields are equal. */
const ORIGIN_FIELDS: readonly string[] = ["given", "userElse", "options"] satisfies (keyof SshEndpoint)[];

/** Opens the connections of one SSH client, and shares one connection to each jump host. */
class Connector<C extends Connection> {
  readonly #hops = new Map<string, PooledConnection<C>>();
  readonly #connect: (endpoint: SshEndpoint, via: C | undefined) => Promise<C | Trouble>;
  readonly #end: AbortSignal;

  constructor(
    connect: (endpoint: SshEndpoint, via: C | undefined) => Promise<C | Trouble>,
    end: AbortSignal,
  ) {
    this.#connect = connect;
    this.#end = end;
  }

  async open(endpoint: SshEndpoint, mayReopenJump = true): Promise<C | Trouble> {
    const { jump } = endpoint;
    // The jump host is connected first, so that the nodes behind it hold no connection slots while they wait.
    const via = jump === undefined ? undefined : await this.#jumpConnection(jump).connection();
    if (via !== undefined && isTrouble(via)) return via;
    let deadline: number | undefined;
    const mayRetry = (): boolean => {
      if (via?.gone !== undefined) return false;
      // The time counts from the first failure, because the first attempt may have waited for a connection slot.
      deadline ??= performance.now() + endpoint.connectTimeoutMs;
      return performance.now() < deadline;
    };
    const opened = await connectWithRetries(() => this.#connect(endpoint, via), mayRetry, this.#end);
    // A lost connection to the jump host may be noticed only when a connection through it fails.
    return isTrouble(opened) && via?.gone !== undefined && mayReopenJump
      ? await this.open(endpoint, false)
      : opened;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#hops.values()].map((pooled) => pooled.close()));
  }

  #jumpConnection(endpoint: SshEndpoint): PooledConnection<C> {
    const id = JSON.stringify(endpoint, (key, value) => ORIGIN_FIELDS.includes(key) ? undefined : value);
    const pooled = this.#hops.get(id) ?? new PooledConnection(() => this.open(endpoint));
    this.#hops.set(id, pooled);
    return pooled;
  }
}

/** Is called with the reason why the system's `ssh` is used for a host. */
export type OnFallback = (host: string, why: string) => void;

/** Chooses the SSH client for each endpoint of a fleet, and opens its connections. */
export class ConnectionPool {
  readonly #warden = new Warden();
  readonly #hosts = new HostKeys();
  readonly #chooser = new Chooser(this.#hosts);
  readonly #choices = new Map<string, Promise<Choice>>();
  /** The endpoints at which the system's `ssh` has failed to connect for a transfer. */
  readonly #withoutTransfers = new Set<string>();
  readonly #onFallback: OnFallback;
  readonly #builtIn: Connector<BuiltIn>;
  readonly #openSsh: Connector<OpenSsh>;

  /** Makes new connections read the known_hosts files again. */
  renew(): void {
    this.#hosts.forget();
  }

  /** `home`: where the user's own `.ssh` is. */
  constructor(connecting: Limit, lifetime: ConnectionLifetime, home: () => string, onFallback: OnFallback) {
    this.#onFallback = onFallback;
    let resources: SharedResources | undefined;
    let masters: Masters | undefined;
    this.#builtIn = new Connector(async (endpoint, via) => {
      // node-ssh takes 80 ms to load, so commands that contact no node do not load it.
      const { connect, sharedResources } = await import("./builtin/client.ts");
      const shared = resources ??= sharedResources(lifetime, this.#warden, this.#hosts);
      return await connecting(() => connect(endpoint, via, shared));
    }, lifetime.signal);
    this.#openSsh = new Connector(async (endpoint, via) => {
      const { connect } = await import("./openssh/client.ts");
      const shared = masters ??= new Masters(lifetime, this.#warden, home());
      return await connecting(() => connect(endpoint, via, shared));
    }, lifetime.signal);
  }

  /** A new pooled connection, which opens at its first use. */
  to(endpoint: SshEndpoint): PooledConnection {
    return new PooledConnection(() => this.#open(endpoint));
  }

  /** A connection of the system's `ssh` for one large file, which the caller closes. Undefined if `ssh` cannot connect. */
  async forTransfer(endpoint: SshEndpoint): Promise<Connection | undefined> {
    const id = JSON.stringify(endpoint);
    if (endpoint.given.client === "built-in" || this.#withoutTransfers.has(id)) return undefined;
    const opened = await this.#openSsh.open({ ...endpoint, isForTransfer: true });
    if (!isTrouble(opened)) return opened;
    // Do not try this host again, because its server may count refused logins.
    if (opened.code !== "unreachable") this.#withoutTransfers.add(id);
    return undefined;
  }

  async close(): Promise<void> {
    await Promise.all([this.#builtIn.close(), this.#openSsh.close()]);
    await this.#warden.close();
  }

  async #open(endpoint: SshEndpoint): Promise<Connection | Trouble> {
    const id = JSON.stringify(endpoint);
    const known = this.#choices.get(id);
    const choosing = known ?? this.#chooser.choose(endpoint);
    this.#choices.set(id, choosing);
    const choice = await choosing;
    if (choice.client === "openssh") {
      if (known === undefined) this.#onFallback(endpoint.name, choice.why);
      return await this.#openSsh.open(endpoint);
    }
    const opened = await this.#builtIn.open(endpoint);
    if (!isTrouble(opened)) return opened;
    const why = await this.#chooser.fallback(endpoint, choice.second, opened);
    if (why === undefined) return opened;
    // Keep this choice even if `ssh` fails too. A server that counts refused logins then sees only one for each attempt.
    this.#choices.set(id, Promise.resolve({ client: "openssh", why }));
    this.#onFallback(endpoint.name, why);
    const other = await this.#openSsh.open(endpoint);
    if (!isTrouble(other) || opened.unblock === NO_COMMON_ALGORITHM) return other;
    return {
      ...other,
      detail: `${other.detail}. The built-in SSH client reported: ${opened.detail}`,
      unblock: `${other.unblock}; or ${opened.unblock}`,
    };
  }
}
