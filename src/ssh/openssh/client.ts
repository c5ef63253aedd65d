/**
 * The system's `ssh` as a client, for what node-ssh cannot do. One process for each host, the master, holds the connection.
 * Commands go over its control socket (`mux.ts`).
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { agentKeys } from "../builtin/agent.ts";
import { readCertificate, readCertificateFile } from "../builtin/user_certificate.ts";
import type { Channel, Connection, Spawned, Taker } from "../client.ts";
import type { Endpoint } from "../config/endpoint.ts";
import type { Masters } from "./masters.ts";
import { Mux } from "./mux.ts";
import { commandArgs, masterArgs, masterConfig, type Place } from "./arguments.ts";
import { type Clues, OWN_FOLDER, troubleOf } from "./errors.ts";
import { messageOf } from "../trouble.ts";
import { Seats } from "../max_sessions.ts";
import { stderrLines } from "../stderr.ts";
import type { Trouble } from "../../model/fleet.ts";
import type { Warden } from "../kill_children.ts";
import { within } from "../within.ts";

/** How much is kept of what `ssh` says. */
const SAID = 8_192;
/** How long the end of a command may come before the end of its connection is seen. */
const AFTERMATH_MS = 500;
/** How long a process whose socket was closed may take to end. */
const ENDING_MS = 3_000;

/** libc's messages are translated, those of OpenSSH are not. */
const ENGLISH = { LC_ALL: "C" };

/** Opens a connection, through another one if `via` is given. The endpoint's deadline covers all of it. */
export async function connect(
  endpoint: Endpoint,
  via: OpenSsh | undefined,
  masters: Masters,
): Promise<OpenSsh | Trouble> {
  const { life, warden } = masters;
  const cannot = async (said: string) =>
    troubleOf(endpoint, said, { via: via?.refusals, ...await cluesOf(endpoint) });
  let process: Deno.ChildProcess;
  let place: Place;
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
    return { ...await cannot(messageOf(thrown)), unblock: OWN_FOLDER };
  }
  const connection = new OpenSsh(endpoint.name, process, place, warden);
  const late = Promise.withResolvers<string>();
  const timer = setTimeout(
    late.resolve,
    endpoint.connectTimeoutMs,
    `no answer within ${endpoint.connectTimeoutMs / 1000} s`,
  );
  const stop = () => late.resolve("it was closed");
  life.signal.addEventListener("abort", stop);
  if (life.signal.aborted) stop();
  const problem = await Promise.race([connection.ready, late.promise]);
  clearTimeout(timer);
  life.signal.removeEventListener("abort", stop);
  if (problem === undefined) return connection;
  await connection.close();
  return await cannot([connection.said, problem].filter((text) => text !== "").join("\n"));
}

/** What else tells why a login fails. */
async function cluesOf({ identities, agent, passphrase }: Endpoint): Promise<Clues> {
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
    return false; // not there, or not ours to read
  }
}

/** A connection that a process of `ssh` holds. */
export class OpenSsh implements Connection {
  readonly name: string;
  readonly place: Place;
  /** Undefined once commands can come; else why they cannot. */
  readonly ready: Promise<string | undefined>;
  readonly #process: Deno.ChildProcess;
  readonly #warden: Warden;
  readonly #over: Promise<void>;
  #mux: Mux | undefined;
  /** How the process ended. */
  #code: number | undefined;
  #said = "";
  readonly #seats = new Seats();

  constructor(name: string, process: Deno.ChildProcess, place: Place, warden: Warden) {
    this.name = name;
    this.place = place;
    this.#process = process;
    this.#warden = warden;
    const ready = Promise.withResolvers<string | undefined>();
    this.ready = ready.promise;
    const heard = [
      listen(process.stdout, (text) => {
        if (text.includes("ready")) ready.resolve(undefined);
      }),
      listen(process.stderr, (text) => {
        this.#said = (this.#said + text).slice(-SAID);
      }),
      process.stdin.close().catch(() => {}),
    ];
    this.#over = process.status.then(async ({ code }) => {
      this.#code = code; // at once: what it started may keep its stderr open
      await within(AFTERMATH_MS, Promise.all(heard));
      ready.resolve(code === 127 ? "the OpenSSH client is not installed on this machine" : "");
    });
  }

  get gone(): string | undefined {
    if (this.#code === undefined) {
      // What runs over it goes on, but nothing new gets to it: a user's runtime folder goes when the user logs out.
      return statOf(this.place.socket) ? undefined : "its control socket was removed";
    }
    return stderrLines(this.#said).at(-1) ?? `ssh ended with exit code ${this.#code}`;
  }

  get full(): boolean {
    return this.#seats.full;
  }

  /** What the process said. */
  get said(): string {
    return this.#said;
  }

  /** The server's words about connections that it would not forward. */
  get refusals(): { readonly by: string; readonly said: string } {
    const lines = this.#said.split(/[\r\n]+/).filter((line) => /open failed/.test(line));
    return { by: this.name, said: lines.at(-1)?.replace(/^channel \d+: open failed: /, "") ?? "" };
  }

  async exec(command: string, taker: Taker, timeoutMs: number): Promise<Channel> {
    if (this.gone !== undefined) throw new Error(this.gone);
    if (this.#mux?.over !== false) this.#mux = new Mux(this.place.socket, () => this.#whyGone());
    this.#seats.take();
    const channel = this.#mux.exec(command, taker);
    channel.released.then((how) => how === "refused" ? this.#seats.refused() : this.#seats.free());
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

  /** A command ends together with its connection, but its process may be seen to end first. */
  async #whyGone(): Promise<string | undefined> {
    await within(ENDING_MS, this.#over);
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
