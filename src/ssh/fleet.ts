/**
 * Implements the engine's `Fleet` over SSH.
 *
 * @module
 */
import { hostname } from "node:os";
import {
  findEndpoint,
  type LocalEnvironment,
  readSurroundings,
  type SshEndpoint,
} from "./config/endpoint.ts";
import { overPipes, type Spawn, uploadFile } from "./openssh/large_files.ts";
import { fetchFile } from "./session/download.ts";
import { type Limit, limit } from "./limit.ts";
import { ConnectionPool, type OnFallback, type PooledConnection } from "./pool_and_jump_hosts.ts";
import { takeLock } from "./session/lock_session.ts";
import { type ExecSettings, runScript } from "./session/exec.ts";
import { withSystemLog } from "./session/system_log.ts";
import { isTrouble, shellWord, unreachable } from "./trouble.ts";
import type { Connection } from "./client.ts";
import type { Dialog, Fleet, Reply, RunOptions, Session, SessionReply, Trouble } from "../model/io/fleet.ts";
import type { SshTarget } from "./config/settings.ts";
import type { AnswerReader } from "./session/reply_frames.ts";
import { together } from "./session/together.ts";

/** The settings that all nodes of a fleet share. */
export interface SshFleetOptions {
  /** @default {32} How many connections are opened at a time. */
  readonly maxConnecting?: number;
  /** The name of this manager in the nodes' lock files. @default {"host:pid since TIME"} */
  readonly holder?: string;
  /** The most bytes of output that are kept of one script. More output is an error. @default {8388608} */
  readonly maxOutput?: number;
  /** The interval of keepalives. A peer counts as dead after three. @default {5000} */
  readonly keepaliveMs?: number;
  /** The files and the environment variables from which endpoints are resolved. @default {readSurroundings()} */
  readonly surroundings?: LocalEnvironment;
  /** Called with a host, and the reason why the system's `ssh` connects to it and not the built-in client. */
  readonly onFallback?: OnFallback;
  /**
   * For a short command that only reads. It waits for an unreachable host only once, and sends the simultaneous scripts
   * of a node together. @default {false}
   */
  readonly triesOnce?: boolean;
}

/** The concurrent scripts and transfers on one node. The other sessions of a connection are left for locks. */
const RUNS_AT_A_TIME = 4;
/**
 * A script that runs longer than this is waiting for its service. It gives up its slot, so that it delays no script of
 * another service.
 */
const SLOW_RUN_MS = 1_000;
/** How many connections one command tries, because a pooled connection may have broken unnoticed. */
const TRIES = 4;
/** For how long a command looks for a connection with a free session. */
const SEARCH_MS = 30_000;

interface Node {
  readonly target: SshTarget;
  readonly connections: PooledConnection[];
  readonly runs: Limit;
  endpoint: Promise<SshEndpoint | Trouble> | undefined;
  /** With `triesOnce`: why the connection to this node has failed. */
  unreached?: Trouble;
  runTogether?: ReturnType<typeof together>;
}

/**
 * Creates a fleet that connects to each host at its first use, and keeps the connections until `close`. Its methods reject
 * with a RangeError for an unknown node, and with any error that a sink throws.
 */
export function sshFleet(targets: readonly SshTarget[], options: SshFleetOptions = {}): Fleet {
  return new SshFleet(targets, options);
}

class SshFleet implements Fleet {
  readonly #nodes: ReadonlyMap<string, Node>;
  readonly #pool: ConnectionPool;
  readonly #end = new AbortController();
  readonly #maxOutput: number;
  readonly #holder: string;
  /** The last session of each lock, by node and path. */
  readonly #lockSessions = new Map<string, Session>();
  readonly #triesOnce: boolean;
  readonly #givenSurroundings: LocalEnvironment | undefined;
  #cachedSurroundings: LocalEnvironment | undefined;

  constructor(targets: readonly SshTarget[], options: SshFleetOptions) {
    this.#nodes = new Map(targets.map((target) => [target.name, {
      target,
      connections: [],
      runs: limit(RUNS_AT_A_TIME, SLOW_RUN_MS),
      endpoint: undefined,
    }]));
    const lifetime = { keepaliveMs: options.keepaliveMs ?? 5_000, signal: this.#end.signal };
    this.#pool = new ConnectionPool(
      limit(options.maxConnecting ?? 32),
      lifetime,
      () => this.#surroundings().home,
      options.onFallback ?? (() => {}),
    );
    this.#maxOutput = options.maxOutput ?? 8 * 1024 * 1024;
    this.#holder = options.holder ?? `${hostname()}:${Deno.pid} since ${new Date().toISOString()}`;
    this.#triesOnce = options.triesOnce ?? false;
    this.#cachedSurroundings = this.#givenSurroundings = options.surroundings;
  }

  async run(
    name: string,
    script: string,
    { timeoutMs, isIdle, isRepeatable, log }: RunOptions,
  ): Promise<Reply> {
    const node = this.#node(name);
    const ms = Math.max(1, timeoutMs);
    if (this.#triesOnce && !isIdle && log === undefined) {
      node.runTogether ??= together((...args) => node.runs(() => this.#send(node, ...args)), this.#maxOutput);
      return await node.runTogether(script, ms);
    }
    const run = () => this.#send(node, withSystemLog(script, log), ms, [], isRepeatable);
    return await (isIdle ? run() : node.runs(run));
  }

  async #send(
    node: Node,
    script: string,
    ms: number,
    parts?: readonly AnswerReader[],
    isRepeatable?: boolean,
  ): Promise<Reply> {
    return asReply(
      await this.#withConnection(
        node,
        (connection, settings) => runScript(connection, script, ms, settings, isRepeatable, parts),
      ),
    );
  }

  async lock(name: string, lockPath: string): Promise<SessionReply> {
    const taken = await this.#withConnection(
      this.#node(name),
      (connection, settings) => takeLock(connection, name, lockPath, this.#holder, settings),
    );
    if (isTrouble(taken)) return { kind: "failed", reply: unreachable(taken) };
    const key = `${name} ${lockPath}`;
    if (taken.kind === "held") this.#lockSessions.set(key, taken.session);
    return taken.kind === "busy" && this.#lockSessions.get(key)?.held
      ? { ...taken, isInUseHere: true }
      : taken;
  }

  async converse(name: string, script: string): Promise<Dialog | undefined> {
    const { openDialog } = await import("./session/dialog.ts");
    const dialog = await this.#withConnection(
      this.#node(name),
      (connection, settings) => openDialog(connection, script, settings),
    );
    return isTrouble(dialog) ? undefined : dialog;
  }

  async fetch(
    name: string,
    path: string,
    sink: (piece: Uint8Array) => void | Promise<void>,
    { timeoutMs, isLarge = false }: { readonly timeoutMs: number; readonly isLarge?: boolean },
  ): Promise<Reply> {
    const node = this.#node(name);
    const ms = Math.max(1, timeoutMs);
    const over = (connection: Connection, settings: ExecSettings) =>
      fetchFile(connection, path, sink, ms, settings);
    const piped = isLarge
      ? await this.#transfer(
        node,
        (spawn, settings, connection) => over(overPipes(connection, spawn), settings),
      )
      : undefined;
    return piped ?? asReply(await node.runs(() => this.#withConnection(node, over)));
  }

  async sizeOf(name: string, path: string): Promise<number | undefined> {
    const reply = await this.run(name, `wc -c <${shellWord(path)}`, {
      timeoutMs: SEARCH_MS,
      isRepeatable: true,
    });
    const bytes = reply.kind === "exited" ? parseInt(new TextDecoder().decode(reply.stdout)) : NaN;
    return Number.isNaN(bytes) ? undefined : bytes;
  }

  async upload(
    name: string,
    path: string,
    pieces: AsyncIterable<Uint8Array>,
    { timeoutMs }: { readonly timeoutMs: number },
  ): Promise<Reply | undefined> {
    if (path.includes("\n")) return undefined;
    return await this.#transfer(
      this.#node(name),
      (spawn, { become }) => uploadFile(spawn, path, pieces, timeoutMs, become),
    );
  }

  /** Runs a transfer through processes of the system's `ssh`. Undefined if that is not possible; then nothing was transferred. */
  async #transfer(
    node: Node,
    work: (spawn: Spawn, settings: ExecSettings, connection: Connection) => Promise<Reply | Trouble>,
  ): Promise<Reply | undefined> {
    const result = await node.runs(() =>
      this.#withConnection(node, async (kept, settings, endpoint) => {
        // A further login might need another touch of a security key.
        const connection = kept.spawn === undefined ? await this.#pool.forTransfer(endpoint) : kept;
        try {
          const spawn = connection?.spawn?.bind(connection);
          return { reply: connection && spawn && await work(spawn, settings, connection) };
        } finally {
          if (connection !== kept) await connection?.close();
        }
      })
    );
    return isTrouble(result) || result.reply === undefined || isTrouble(result.reply)
      ? undefined
      : result.reply;
  }

  renew(): void {
    for (const node of this.#nodes.values()) if (node.connections.length === 0) node.endpoint = undefined;
    this.#cachedSurroundings = this.#givenSurroundings;
    this.#pool.renew();
  }

  async close(): Promise<void> {
    this.#end.abort();
    const connections = [...this.#nodes.values()].flatMap((node) => node.connections);
    await Promise.all(connections.map((pooled) => pooled.close()));
    await this.#pool.close();
  }

  #surroundings(): LocalEnvironment {
    return this.#cachedSurroundings ??= readSurroundings();
  }

  #node(name: string): Node {
    const node = this.#nodes.get(name);
    if (node === undefined) throw new RangeError(`Cannot reach "${name}": it is not a node of this fleet`);
    return node;
  }

  /** Runs `work` on a connection to the node. `work` may return a `Trouble` only if it has sent nothing, so a retry is safe. */
  async #withConnection<T extends object>(
    node: Node,
    work: (connection: Connection, settings: ExecSettings, endpoint: SshEndpoint) => Promise<T | Trouble>,
  ): Promise<T | Trouble> {
    const { name, host, ssh } = node.target;
    node.endpoint ??= findEndpoint(host, ssh, this.#surroundings());
    const endpoint = await node.endpoint;
    if (isTrouble(endpoint)) return endpoint;
    const settings = {
      become: ssh.become === "sudo" && endpoint.user !== "root",
      maxOutput: this.#maxOutput,
    };
    const deadline = performance.now() + SEARCH_MS;
    for (let broken = 0;;) {
      if (this.#end.signal.aborted) return closed(name);
      if (node.unreached !== undefined) return node.unreached;
      const pooled = this.#freeConnection(node, endpoint);
      const kept = pooled.current !== undefined;
      const connection = await pooled.connection();
      if (isTrouble(connection)) {
        const isDown = connection.code === "unreachable" && node.connections.length === 1;
        if (this.#triesOnce && isDown) node.unreached = connection;
        return connection;
      }
      const result = await work(connection, settings, endpoint);
      if (!isTrouble(result) || result.code !== "unreachable") return result;
      if (connection.gone === undefined) {
        // Other commands have taken the last sessions of this connection. Fewer commands will compete for the next
        // connection.
        const mayUseAnother = connection.full && performance.now() < deadline;
        if (!mayUseAnother) return result;
      } else if (!kept || ++broken >= TRIES) return result;
    }
  }

  /** A node has one connection, and gets another only when all sessions are in use. */
  #freeConnection(node: Node, endpoint: SshEndpoint): PooledConnection {
    const found = node.connections.find((pooled) => pooled.current?.full !== true);
    if (found !== undefined) return found;
    const pooled = this.#pool.to(endpoint);
    node.connections.push(pooled);
    return pooled;
  }
}

const asReply = (result: Reply | Trouble): Reply => isTrouble(result) ? unreachable(result) : result;

const closed = (name: string): Trouble => ({
  code: "unreachable",
  detail: `${name} was not contacted, because the SSH connections are already closed`,
  unblock: "run the command again",
});
