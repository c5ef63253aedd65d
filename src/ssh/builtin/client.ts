/**
 * The built-in client. node-ssh sets up the connection over a socket that Quorate opens.
 *
 * @module
 */
import pTimeout from "p-timeout";
import { connect as tcpConnect } from "node:net";
import type { Duplex } from "node:stream";
import { NodeSSH } from "node-ssh";
// @ts-types="@types/ssh2"
import type { Client, ClientChannel, KexAlgorithm } from "ssh2";
import { channelOf, ExitStatus } from "./channel.ts";
import { type ConnectPhase, explain, isRefusal, proxyTrouble } from "./errors.ts";
import { hostKeyAlgorithms, type HostKeys } from "./host_keys.ts";
import { login } from "./login.ts";
import { ProxySocket, startProxy } from "./proxy_socket.ts";
import { messageOf } from "../trouble.ts";
import type { Channel, Connection, ConnectionLifetime, OutputSink } from "../client.ts";
import type { SshEndpoint } from "../config/endpoint.ts";
import { KeyFiles } from "./private_keys.ts";
import { SessionSlots } from "../max_sessions.ts";
import type { Trouble } from "../../model/io/fleet.ts";
import type { Warden } from "../kill_children.ts";
import { within } from "../within.ts";

/** What all connections of a fleet share. */
export interface SharedResources extends ConnectionLifetime {
  readonly keys: KeyFiles;
  readonly hosts: HostKeys;
  readonly warden: Warden;
}

export function sharedResources(
  lifetime: ConnectionLifetime,
  warden: Warden,
  hosts: HostKeys,
): SharedResources {
  return { ...lifetime, keys: new KeyFiles(), hosts, warden };
}

/** The algorithms that OpenSSH 9 offers and both ssh2 and Deno support. Deno 2.9 negotiates ecdh-sha2-nistp521, but then fails. */
const KEY_EXCHANGES: KexAlgorithm[] = [
  "curve25519-sha256",
  "curve25519-sha256@libssh.org",
  "ecdh-sha2-nistp256",
  "ecdh-sha2-nistp384",
  "diffie-hellman-group-exchange-sha256",
  "diffie-hellman-group16-sha512",
  "diffie-hellman-group18-sha512",
  "diffie-hellman-group14-sha256",
];
/** How long a peer may take to acknowledge a disconnect. */
const DISCONNECT_MS = 500;
const CLOSED = "the connection was closed";

/** A connection of the built-in client. */
export class BuiltIn implements Connection {
  readonly #ssh: NodeSSH;
  readonly #client: Client;
  readonly #sock: Duplex;
  readonly #listeners = new Set<(detail: string) => void>();
  #gone: string | undefined;
  readonly #sessions = new SessionSlots();

  /** `name`: the remote host, for messages. */
  constructor(readonly name: string, ssh: NodeSSH, client: Client, sock: Duplex) {
    this.#ssh = ssh;
    this.#client = client;
    this.#sock = sock;
    // node-ssh removes its own listener after it has connected. An error without a listener would terminate the process.
    client.on("error", (error) => this.#gone ??= error.message);
    // The server has closed its direction, so no further command can run. Behind a jump host, the socket stays open until
    // this side closes it.
    client.on("end", () => {
      this.#gone ??= CLOSED;
      sock.destroy();
    });
    client.on("close", () => {
      const detail = this.#gone ??= CLOSED;
      this.#listeners.forEach((listener) => listener(detail));
      this.#listeners.clear();
    });
  }

  get gone(): string | undefined {
    return this.#gone;
  }

  /** Calls the listener once, when the connection is lost or closed. Returns a function that removes the listener. */
  onGone(listener: (detail: string) => void): () => void {
    if (this.#gone !== undefined) listener(this.#gone);
    else this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  get full(): boolean {
    return this.#sessions.full;
  }

  async exec(command: string, receiver: OutputSink, timeoutMs: number): Promise<Channel> {
    const { channel, status } = await this.#open(command, timeoutMs);
    return channelOf(channel, status, receiver, (listener) => this.onGone(listener));
  }

  #open(
    command: string,
    timeoutMs: number,
  ): Promise<{ readonly channel: ClientChannel; readonly status: ExitStatus }> {
    return new Promise((resolve, reject) => {
      let late = false;
      this.#client.exec(command, (error, channel) => {
        clearTimeout(timer);
        if (error) {
          if (this.#gone === undefined) this.#sessions.refused();
          return reject(error);
        }
        channel.on("close", () => this.#sessions.free());
        if (late) channel.resume().close(); // a channel closes only after all its output is read
        // The exit status of a short command may arrive together with the message that it was started.
        else resolve({ channel, status: new ExitStatus(channel) });
      });
      this.#sessions.take();
      const timer = setTimeout(() => {
        late = true;
        reject(new Error(`no answer within ${Math.round(timeoutMs / 1000)} s`));
      }, timeoutMs);
    });
  }

  /** Opens a TCP connection from the server to another host. */
  forward(host: string, port: number): Promise<Duplex> {
    return this.#ssh.forwardOut("127.0.0.1", 0, host, port);
  }

  async close(): Promise<void> {
    const closed = Promise.withResolvers<void>();
    this.onGone(() => closed.resolve());
    this.#client.end();
    await within(DISCONNECT_MS, closed.promise);
    this.#sock.destroy();
  }
}

/** Opens a connection, through `via` if that is given. The endpoint's timeout covers all phases. */
export async function connect(
  endpoint: SshEndpoint,
  via: BuiltIn | undefined,
  resources: SharedResources,
): Promise<BuiltIn | Trouble> {
  let types = resources.hosts.types(endpoint);
  for (;;) {
    const result = await attempt(endpoint, via, resources, types);
    if (!("askFor" in result)) return result;
    types = result.askFor; // `askFor` has all known key types, so there is at most one retry
  }
}

async function attempt(
  endpoint: SshEndpoint,
  via: BuiltIn | undefined,
  resources: SharedResources,
  types: readonly string[],
): Promise<BuiltIn | Trouble | { readonly askFor: readonly string[] }> {
  const progress: { phase: ConnectPhase; sock?: Duplex; over: boolean } = {
    phase: "connecting",
    over: false,
  };
  let refusal: Trouble | { readonly askFor: readonly string[] } | undefined;
  const attempted = login(endpoint, resources.keys);
  const open = async () => {
    let sock: Duplex;
    if (via !== undefined) sock = await via.forward(endpoint.host, endpoint.port);
    else if (endpoint.proxy !== undefined) sock = await startProxy(endpoint.proxy, resources.warden);
    else sock = openSocket(endpoint);
    progress.sock = sock;
    if (progress.over) sock.destroy();
    const ssh = new NodeSSH();
    const connecting = ssh.connect({
      sock,
      username: endpoint.user,
      readyTimeout: 0,
      keepaliveInterval: resources.keepaliveMs,
      keepaliveCountMax: 2,
      algorithms: {
        serverHostKey: hostKeyAlgorithms(types),
        kex: KEY_EXCHANGES,
        // The bundle contains no compression (scripts/compile/bundle.ts), and every server supports "none".
        compress: ["none"],
      },
      hostVerifier: (key: Uint8Array) => {
        const judgement = resources.hosts.judge(endpoint, key, types);
        if (judgement === "known") return true;
        refusal = judgement;
        return false;
      },
      authHandler: attempted.authHandler,
    });
    const client = ssh.connection;
    if (client === null) throw new Error("the connection was not started");
    client.on("connect", () => progress.phase = "agreeing on keys");
    client.on("handshake", () => {
      progress.phase = "logging in";
      skipHostKeyProofs(client);
    });
    const connection = new BuiltIn(endpoint.name, ssh, client, sock);
    await connecting;
    return connection;
  };
  try {
    return await pTimeout(open(), {
      milliseconds: endpoint.connectTimeoutMs,
      message: `no answer within ${endpoint.connectTimeoutMs / 1000} s`,
      signal: resources.signal,
    });
  } catch (error) {
    const thrown = resources.signal.aborted ? new Error("it was closed") : error;
    progress.over = true;
    progress.sock?.destroy();
    if (refusal !== undefined) return refusal;
    if (progress.phase === "logging in" && isRefusal(thrown)) return attempted.refused(messageOf(thrown));
    return progress.sock instanceof ProxySocket && !progress.sock.answered
      ? proxyTrouble(endpoint, progress.sock, thrown)
      : explain(endpoint, progress.phase, thrown);
  }
}

/**
 * After each login, OpenSSH announces all its host keys, and ssh2 requests a proof for each. That costs a signature on the host
 * and a verification here, and nothing uses the result. ssh2 requests proofs only from servers that it identifies as OpenSSH.
 */
function skipHostKeyProofs(client: Client): void {
  Reflect.set(client, "_remoteVer", "");
}

/** ssh2 never disables Nagle's algorithm, with which a command on an open connection takes 90 ms instead of 5 ms. */
function openSocket({ host, port }: SshEndpoint): Duplex {
  const sock = tcpConnect({ host, port });
  sock.setNoDelay(true);
  return withCombinedWrites(sock);
}

/**
 * Combines the writes of one turn of the event loop. ssh2 writes each packet in three parts. Without Nagle's algorithm, each part
 * would cost a system call and a TCP packet.
 */
function withCombinedWrites(sock: Duplex): Duplex {
  const { write } = sock;
  return Object.assign(sock, {
    write(...given: readonly unknown[]): boolean {
      if (sock.writableCorked === 0) {
        sock.cork();
        queueMicrotask(() => sock.uncork());
      }
      return Reflect.apply(write, sock, given);
    },
  });
}
