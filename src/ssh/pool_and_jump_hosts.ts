/**
 * The connection pool. Connections are opened at first use, shared, and reopened after a failure.
 *
 * @module
 */
import { type Choice, Chooser } from "./client_choice.ts";
import { HostKeys } from "./builtin/host_keys.ts";
import { isTrouble, NO_COMMON_ALGORITHM } from "./trouble.ts";
import { Warden } from "./kill_children.ts";
import type { BuiltIn, Means } from "./builtin/client.ts";
import type { Connection, Life } from "./client.ts";
import type { Endpoint } from "./config/endpoint.ts";
import { letIn } from "./retry_dropped_logins.ts";
import type { Limit } from "./limit.ts";
import { Masters } from "./openssh/masters.ts";
import type { OpenSsh } from "./openssh/client.ts";
import type { Trouble } from "../model/fleet.ts";

/** A way to an endpoint: at most one connection at a time. */
export class Line<C extends Connection = Connection> {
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
    // Read once: the system's `ssh` can end between two reads.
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

/** Where an endpoint's values come from: nodes share a hop if the values are the same. */
const SOURCES: readonly string[] = ["given", "userElse", "options"] satisfies (keyof Endpoint)[];

/** One client's connections, and the servers that they go through, each connected once. */
class Network<C extends Connection> {
  readonly #hops = new Map<string, Line<C>>();
  readonly #connect: (endpoint: Endpoint, via: C | undefined) => Promise<C | Trouble>;
  readonly #end: AbortSignal;

  constructor(connect: (endpoint: Endpoint, via: C | undefined) => Promise<C | Trouble>, end: AbortSignal) {
    this.#connect = connect;
    this.#end = end;
  }

  async open(endpoint: Endpoint, again = true): Promise<C | Trouble> {
    const { jump } = endpoint;
    // The hop comes first: while it waits for its turn to connect, nothing that waits for it holds one.
    const via = jump === undefined ? undefined : await this.#to(jump).connection();
    if (via !== undefined && isTrouble(via)) return via;
    let latest: number | undefined; // from the first answer on: before that it may have waited for its turn
    const way = () =>
      via?.gone === undefined &&
      performance.now() < (latest ??= performance.now() + endpoint.connectTimeoutMs);
    const opened = await letIn(() => this.#connect(endpoint, via), way, this.#end);
    // That a jump host is gone may only show when a connection through it fails.
    return isTrouble(opened) && via?.gone !== undefined && again ? await this.open(endpoint, false) : opened;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#hops.values()].map((line) => line.close()));
  }

  #to(endpoint: Endpoint): Line<C> {
    const id = JSON.stringify(endpoint, (key, value) => SOURCES.includes(key) ? undefined : value);
    const line = this.#hops.get(id) ?? new Line(() => this.open(endpoint));
    this.#hops.set(id, line);
    return line;
  }
}

/** Gets the reason why a host is reached with the system's `ssh`. */
export type OnFallback = (host: string, why: string) => void;

/** What all connections of a fleet have in common. */
export class Lines {
  readonly #warden = new Warden();
  readonly #hosts = new HostKeys();
  readonly #chooser = new Chooser(this.#hosts);
  readonly #choices = new Map<string, Promise<Choice>>();
  /** The endpoints at which the system's `ssh` has failed to connect for a transfer. */
  readonly #withoutTransfers = new Set<string>();
  readonly #onFallback: OnFallback;
  readonly #builtIn: Network<BuiltIn>;
  readonly #openSsh: Network<OpenSsh>;

  /** New connections read known_hosts again. */
  renew(): void {
    this.#hosts.forget();
  }

  /** `home`: where the user's own `.ssh` is. */
  constructor(connecting: Limit, life: Life, home: () => string, onFallback: OnFallback) {
    this.#onFallback = onFallback;
    let means: Means | undefined;
    let masters: Masters | undefined;
    this.#builtIn = new Network(async (endpoint, via) => {
      // node-ssh costs 80 ms to load: a command that reaches no node does without.
      const { connect, newMeans } = await import("./builtin/client.ts");
      const ours = means ??= newMeans(life, this.#warden, this.#hosts);
      return await connecting(() => connect(endpoint, via, ours));
    }, life.signal);
    this.#openSsh = new Network(async (endpoint, via) => {
      const { connect } = await import("./openssh/client.ts");
      const ours = masters ??= new Masters(life, this.#warden, home());
      return await connecting(() => connect(endpoint, via, ours));
    }, life.signal);
  }

  /** A new line to a node. */
  to(endpoint: Endpoint): Line {
    return new Line(() => this.#open(endpoint));
  }

  /** A connection of the system's `ssh` for one large file, which the caller closes. Undefined if `ssh` cannot connect. */
  async forTransfer(endpoint: Endpoint): Promise<Connection | undefined> {
    const id = JSON.stringify(endpoint);
    if (endpoint.given.client === "built-in" || this.#withoutTransfers.has(id)) return undefined;
    const opened = await this.#openSsh.open({ ...endpoint, isForTransfer: true });
    if (!isTrouble(opened)) return opened;
    // A server that counts refused logins should see only one.
    if (opened.code !== "unreachable") this.#withoutTransfers.add(id);
    return undefined;
  }

  async close(): Promise<void> {
    await Promise.all([this.#builtIn.close(), this.#openSsh.close()]);
    await this.#warden.close();
  }

  async #open(endpoint: Endpoint): Promise<Connection | Trouble> {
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
    // Also if that fails: a server that counts refused logins should see no more than one each time.
    this.#choices.set(id, Promise.resolve({ client: "openssh", why }));
    this.#onFallback(endpoint.name, why);
    const other = await this.#openSsh.open(endpoint);
    return isTrouble(other) && opened.unblock !== NO_COMMON_ALGORITHM
      ? {
        ...other,
        detail: `${other.detail}. The built-in SSH client reported: ${opened.detail}`,
        unblock: `${other.unblock}; or ${opened.unblock}`,
      }
      : other;
  }
}
