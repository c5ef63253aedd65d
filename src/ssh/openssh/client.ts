/**
 * Uses the system's `ssh` for hosts that node-ssh does not support. One master process for each host holds the connection, and
 * commands use its control socket (`mux.ts`).
 *
 * @module
 */
import pTimeout from "p-timeout";
import { Buffer } from "node:buffer";
import { agentKeys } from "../builtin/agent.ts";
import { readCertificate, readCertificateFile } from "../builtin/user_certificate.ts";
import type { Channel, Connection, OutputSink, Spawned } from "../client.ts";
import type { SshEndpoint } from "../config/endpoint.ts";
import type { Masters } from "./masters.ts";
import { Mux } from "./mux.ts";
import { commandArgs, masterArgs, masterConfig, type MasterFiles } from "./arguments.ts";
import { type Clues, OWN_FOLDER, troubleOf } from "./errors.ts";
import { messageOf } from "../trouble.ts";
import { SessionSlots } from "../max_sessions.ts";
import { stderrLines } from "../stderr.ts";
import type { Trouble } from "../../model/io/fleet.ts";
import type { Warden } from "../kill_children.ts";
import { within } from "../within.ts";

/** How much of the stderr of `ssh` is kept. */
const STDERR_LIMIT = 8_192;
/** How long to wait for the remaining output after the master has exited. */
const DRAIN_MS = 500;
/** How long the master may take to exit after its socket was closed. */
const EXIT_MS = 3_000;

/** Keeps error messages in English, so that they can be parsed. libc translates its messages, although OpenSSH does not. */
const ENGLISH = { LC_ALL: "C" };

/** Opens a connection, through `via` if that is given. The endpoint's timeout covers all phases. */
export async function connect(
  endpoint: SshEndpoint,
  via: OpenSsh | undefined,
  masters: Masters,
): Promise<OpenSsh | Trouble> {
  const { life, warden } = masters;
  const troubleFrom = async (said: string) =>
    troubleOf(endpoint, said, { via: via?.refusals, ...await cluesOf(endpoint) });
  let process: Deno.ChildProcess;
  let place: MasterFiles;
  try {
    place = await masters.place();
    const seconds = {
      connect: Math.ceil(endpoint.connectTimeoutMs / 1000),
      alive: Math.max(1, Math.round(life.keepaliveMs / 1000)),
    };
    const phrase = endpoint.passphrase() ?? "";
    const defaults = endpoint.identities.filter(({ from, path }) =>
      from === "default" && statOf(path)?.isFile
    );
    await Deno.writeTextFile(
      place.config,
      masterConfig(endpoint, masters.home, seconds, defaults.map(({ path }) => path), phrase !== ""),
      { mode: 0o600 },
    );
    process = await warden.start(
      masterArgs(endpoint, place, via?.place),
      { ...ENGLISH, ...(phrase === "" ? {} : await masters.passphrase(phrase, place)) },
    );
  } catch (thrown) {
    return { ...await troubleFrom(messageOf(thrown)), unblock: OWN_FOLDER };
  }
  const connection = new OpenSsh(endpoint.name, process, place, warden);
  const problem = await pTimeout(connection.ready, {
    milliseconds: endpoint.connectTimeoutMs,
    signal: life.signal,
    fallback: () => `no answer within ${endpoint.connectTimeoutMs / 1000} s`,
  }).catch(() => "it was closed");
  if (problem === undefined) return connection;
  await connection.close();
  return await troubleFrom([connection.said, problem].filter((text) => text !== "").join("\n"));
}

/** Collects further evidence about a failed login. */
async function cluesOf({ identities, agent, passphrase }: SshEndpoint): Promise<Clues> {
  const keys = agent === undefined ? undefined : await agentKeys(agent);
  const certificates = [
    ...identities.map(({ path }) => `${path}-cert.pub`).map((file) =>
      [file, readCertificateFile(file)] as const
    ),
    ...(keys ?? []).map(({ blob }) => ["of the agent", readCertificate(blob)] as const),
  ];
  return {
    expired: certificates.flatMap(([where, one]) =>
      one !== undefined && one.endsAt <= Date.now() ? [{ where, endsAt: one.endsAt }] : []
    ),
    emptyAgent: keys?.length === 0 ? agent : undefined,
    locked: passphrase() ? undefined : identities.find(({ path }) => isEncrypted(path))?.path,
  };
}

/** Whether a private key needs a passphrase, in OpenSSH's form (PROTOCOL.key) or in PEM. */
function isEncrypted(path: string): boolean {
  try {
    const text = Deno.readTextFileSync(path);
    const [, body] = /BEGIN OPENSSH PRIVATE KEY-+\s+(\S+)/.exec(text) ?? [];
    if (body === undefined) return text.includes("ENCRYPTED");
    const start = "openssh-key-v1\0\0\0\0";
    const cipher = Buffer.from(body, "base64").subarray(start.length);
    return cipher.subarray(1, 5).toString("latin1") !== "none";
  } catch {
    return false; // the file is missing or unreadable
  }
}

/** A connection that an `ssh` master process holds. */
export class OpenSsh implements Connection {
  readonly name: string;
  readonly place: MasterFiles;
  /** Resolves to undefined when the master accepts commands, or else to the reason why it does not. */
  readonly ready: Promise<string | undefined>;
  readonly #process: Deno.ChildProcess;
  readonly #warden: Warden;
  readonly #over: Promise<void>;
  #mux: Mux | undefined;
  /** The exit code of the master. */
  #code: number | undefined;
  #errorOutput = "";
  readonly #sessions = new SessionSlots();

  constructor(name: string, process: Deno.ChildProcess, place: MasterFiles, warden: Warden) {
    this.name = name;
    this.place = place;
    this.#process = process;
    this.#warden = warden;
    const ready = Promise.withResolvers<string | undefined>();
    this.ready = ready.promise;
    const streams = [
      listen(process.stdout, (text) => {
        if (text.includes("ready")) ready.resolve(undefined);
      }),
      listen(process.stderr, (text) => {
        this.#errorOutput = (this.#errorOutput + text).slice(-STDERR_LIMIT);
      }),
      process.stdin.close().catch(() => {}),
    ];
    this.#over = process.status.then(async ({ code }) => {
      this.#code = code; // set before the wait below, because a child process may keep stderr open
      await within(DRAIN_MS, Promise.all(streams));
      ready.resolve(code === 127 ? "the OpenSSH client is not installed on this machine" : "");
    });
  }

  get gone(): string | undefined {
    if (this.#code === undefined) {
      // A user's runtime directory is removed at logout, and the control socket with it. Running commands then continue, but
      // no new one can start.
      return statOf(this.place.socket) ? undefined : "its control socket was removed";
    }
    return stderrLines(this.#errorOutput).at(-1) ?? `ssh ended with exit code ${this.#code}`;
  }

  get full(): boolean {
    return this.#sessions.full;
  }

  /** The end of the master's stderr. */
  get said(): string {
    return this.#errorOutput;
  }

  /** The server's last message about a connection that it refused to forward. */
  get refusals(): { readonly by: string; readonly said: string } {
    const lines = this.#errorOutput.split(/[\r\n]+/).filter((line) => /open failed/.test(line));
    return { by: this.name, said: lines.at(-1)?.replace(/^channel \d+: open failed: /, "") ?? "" };
  }

  async exec(command: string, receiver: OutputSink, timeoutMs: number): Promise<Channel> {
    const { gone } = this;
    if (gone !== undefined) throw new Error(gone);
    if (this.#mux?.over !== false) this.#mux = new Mux(this.place.socket, () => this.#whyGone());
    this.#sessions.take();
    const channel = this.#mux.exec(command, receiver);
    channel.released.then((how) => how === "refused" ? this.#sessions.refused() : this.#sessions.free());
    return await channel.begun(timeoutMs);
  }

  async spawn(command: string): Promise<Spawned> {
    const process = await this.#warden.start(commandArgs(this.place, command), ENGLISH);
    return { process, kill: () => this.#warden.end(process) };
  }

  async close(): Promise<void> {
    this.#warden.end(this.#process);
    await this.#over;
    this.#mux?.close();
  }

  /** A command ends together with its connection, but the exit of the master may be noticed later. */
  async #whyGone(): Promise<string | undefined> {
    await within(EXIT_MS, this.#over);
    return this.gone;
  }
}

async function listen(stream: ReadableStream<Uint8Array>, take: (text: string) => void): Promise<void> {
  const decoder = new TextDecoder();
  for await (const piece of stream) take(decoder.decode(piece, { stream: true }));
}

const statOf = (path: string): Deno.FileInfo | undefined => {
  try {
    return Deno.statSync(path);
  } catch {
    return undefined;
  }
};
