/** Real OpenSSH servers on loopback, each with files, keys and a port of its own. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { connect } from "node:net";
import { userInfo } from "node:os";
import { sshFleet, type SshFleetOptions } from "../../src/ssh/fleet.ts";
import type { LocalEnvironment } from "../../src/ssh/config/endpoint.ts";
import type { SshSettings } from "../../src/ssh/config/settings.ts";
import type { Fleet, Reply, Trouble } from "../../src/model/io/fleet.ts";

const SSHD = "/usr/sbin/sshd";
/** Without root, sshd can log in only the user that runs it. */
export const USER = userInfo().username;
export type KeyType = "ed25519" | "ecdsa" | "rsa";

export type Client = "built-in" | "openssh";

/** The timeout for everything that is expected to finish. Only a failing test waits this long. */
export const timeoutMs = 60_000;

/** A server of the test's own, and a fleet whose node `n` is that server. The fleet connects on first use. */
interface Server {
  readonly client: Client;
  readonly sshd: Sshd;
  readonly fleet: Fleet & AsyncDisposable;
}

type ServerOptions = Omit<NonNullable<Parameters<typeof startSshd>[0]>, "client"> & {
  readonly fleet?: SshFleetOptions;
  readonly sanitizeResources?: false;
};

/** With several clients, the runs are concurrent, because most of their time is spent waiting. */
const testsOf = (...clients: readonly Client[]) => ({
  test(name: string, body: (server: Server) => Promise<void>, options: ServerOptions = {}): void {
    Deno.test(name, options.sanitizeResources === false ? { sanitizeResources: false } : {}, async () => {
      const ends = await Promise.allSettled(clients.map(async (client) => {
        await using sshd = await startSshd({ ...options, client });
        await using fleet = sshd.fleet({}, options.fleet);
        await body({ client, sshd, fleet });
      }));
      const failed = ends.flatMap((end, i) =>
        end.status === "rejected" ? [new Error(`by the client ${clients[i]}`, { cause: end.reason })] : []
      );
      if (failed.length > 0) throw failed.length === 1 ? failed[0] : new AggregateError(failed);
    });
  },
});

export const bothClients = testsOf("built-in", "openssh");
export const builtIn = testsOf("built-in");
export const openSsh = testsOf("openssh");

export interface Sshd extends AsyncDisposable {
  readonly port: number;
  readonly directory: string;
  /** A private key that may log in. */
  readonly key: string;
  /** known_hosts with all host keys of this server. */
  readonly knownHosts: string;
  /** `[127.0.0.1]:PORT TYPE KEY` of one host key. */
  hostKeyLine(type: KeyType): Promise<string>;
  /** The SSH settings that connect to this server. */
  readonly ssh: SshSettings;
  /** A fleet whose node `n` is this server. */
  fleet(settings?: SshSettings, options?: SshFleetOptions): Fleet & AsyncDisposable;
  /** Makes the server read its config and key files again. */
  reload(): Promise<void>;
  /** The processes that serve one connection each. */
  sessions(): number[];
  /** Sends a signal to the processes in `sessions()`. The default is SIGKILL. */
  signalSessions(signal?: Deno.Signal): void;
  stop(): Promise<void>;
}

/** A local environment that uses none of the machine's own SSH files, and no agent. */
export const bare = (home: string): LocalEnvironment => ({
  home,
  localUser: USER,
  agent: undefined,
  options: () => Promise.resolve({}),
});

export async function startSshd(
  { client = "built-in", hostKeys = ["ed25519"], config = () => [], before }: {
    readonly client?: Client;
    readonly hostKeys?: readonly KeyType[];
    readonly config?: (directory: string) => readonly string[];
    /** Creates files that the server reads at its start. The host keys already exist when it is called. */
    readonly before?: (directory: string) => Promise<void>;
  } = {},
): Promise<Sshd> {
  if (!exists(SSHD)) throw new Error(`these tests need ${SSHD}: apt-get install openssh-server`);
  if (Deno.uid() === 0) Deno.mkdirSync("/run/sshd", { recursive: true });
  const directory = await Deno.makeTempDir({ prefix: "quorate-sshd-" });
  const key = `${directory}/login`;
  await keygen(key, "ed25519");
  await Promise.all(hostKeys.map((type) => keygen(`${directory}/host_${type}`, type)));
  await before?.(directory);
  const port = freePort();
  await Deno.writeTextFile(
    `${directory}/sshd_config`,
    [
      ...config(directory), // the first value of a keyword wins
      `SetEnv HOME=${directory}`, // bash would read the machine's own .bashrc for every command
      `ListenAddress 127.0.0.1:${port}`,
      ...hostKeys.map((type) => `HostKey ${directory}/host_${type}`),
      `AuthorizedKeysFile ${directory}/login.pub ${directory}/authorized`,
      "KexAlgorithms curve25519-sha256", // the default algorithm costs each side 0.1 s
      "PidFile none",
      "StrictModes no",
      "UsePAM no",
      "PasswordAuthentication no",
      "KbdInteractiveAuthentication no",
      "PermitRootLogin yes",
      "",
    ].join("\n"),
  );
  const hostKeyLine = async (type: KeyType) => {
    const [kind, blob] = (await Deno.readTextFile(`${directory}/host_${type}.pub`)).split(" ");
    return `[127.0.0.1]:${port} ${kind} ${blob}`;
  };
  const knownHosts = `${directory}/known_hosts`;
  await Deno.writeTextFile(knownHosts, `${(await Promise.all(hostKeys.map(hostKeyLine))).join("\n")}\n`);
  const server = new Deno.Command(SSHD, {
    args: ["-D", "-E", `${directory}/log`, "-f", `${directory}/sshd_config`],
    stdin: "null",
    stdout: "null",
    stderr: "null",
  }).spawn();
  // Another test can take the port first, and its server would answer in place of this one.
  const log = () => exists(`${directory}/log`) ? Deno.readTextFileSync(`${directory}/log`) : "";
  await until(`sshd binds port ${port}`, () => /Server listening|Address already in use/.test(log()));
  if (!log().includes("Server listening")) {
    await server.status;
    await Deno.remove(directory, { recursive: true });
    return await startSshd({ client, hostKeys, config, ...before && { before } });
  }
  await until(`sshd answers on ${port}`, () => greets(port));
  const ssh: SshSettings = {
    client,
    port,
    identityFiles: [key],
    knownHosts: [knownHosts],
    connectTimeoutMs: timeoutMs,
  };
  let stopped: Promise<void> | undefined;
  const stop = () =>
    stopped ??= (async () => {
      for (const pid of [server.pid, ...descendants(server.pid)]) kill(pid, "SIGKILL");
      // Every process that was started through this server has this HOME.
      for (const pid of processesWith(`HOME=${directory}`)) kill(pid, "SIGKILL");
      await server.status;
      await Deno.remove(directory, { recursive: true });
    })();
  return {
    port,
    directory,
    key,
    knownHosts,
    hostKeyLine,
    ssh,
    fleet: (settings = {}, options = {}) =>
      fleetOf([{ name: "n", host: "127.0.0.1", ssh: { ...ssh, ...settings } }], {
        surroundings: bare(directory),
        ...options,
      }),
    async reload() {
      const listening = async () =>
        (await Deno.readTextFile(`${directory}/log`)).split("Server listening").length;
      const before = await listening();
      server.kill("SIGHUP");
      await until("sshd has started anew", async () => await listening() > before && await greets(port));
    },
    sessions: () => children(server.pid),
    signalSessions: (signal = "SIGKILL") =>
      children(server.pid).flatMap(withWorker).forEach((pid) => kill(pid, signal)),
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

/** Unless root has logged in, a child of the session's process serves the connection. */
const withWorker = (pid: number): readonly number[] => Deno.uid() === 0 ? [pid] : [pid, ...children(pid)];

/** Lets the key of the first server log in to all of them. Returns the settings that reach each one, given its port. */
export async function sharedLogin(first: Sshd, ...others: readonly Sshd[]): Promise<SshSettings> {
  for (const sshd of others) await Deno.copyFile(`${first.key}.pub`, `${sshd.directory}/authorized`);
  const known = `${first.directory}/all`;
  const { port: _, ...ssh } = first.ssh;
  const lines = await Promise.all([first, ...others].map((sshd) => sshd.hostKeyLine("ed25519")));
  await Deno.writeTextFile(known, `${lines.join("\n")}\n`);
  return { ...ssh, knownHosts: [known] };
}

/** Returns the reason why a new fleet cannot run a command on the server, or undefined if it can. */
export async function troubleWith(
  sshd: Sshd,
  settings: SshSettings,
  options?: SshFleetOptions,
): Promise<Trouble | undefined> {
  await using fleet = sshd.fleet(settings, options);
  const reply = await fleet.run("n", "true", { timeoutMs });
  assert.ok(reply.kind === "unreachable" || reply.kind === "exited", JSON.stringify(reply));
  return reply.kind === "unreachable" ? reply.trouble : undefined;
}

/** Starts manager.ts, and waits until it holds the lock. `options` are the options of its ssh_config. */
export async function startManager(sshd: Sshd, env = {}, options = {}): Promise<Deno.ChildProcess> {
  const { ssh, directory: home } = sshd;
  const manager = new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", "--no-check", new URL("manager.ts", import.meta.url).pathname],
    env: { ...env, MANAGER: JSON.stringify({ ssh, lock: lockIn(sshd), home, options }) },
    stdin: "null",
    stdout: "null",
  }).spawn();
  await until("the manager holds the lock", () => exists(`${home}/running`));
  return manager;
}

export const lockIn = (sshd: Sshd): string => `${sshd.directory}/locks/db.lock`;

/** An agent with keys. */
export async function startAgent(sshd: Sshd, keys: readonly string[]) {
  const socket = `${sshd.directory}/agent`;
  const agent = new Deno.Command("ssh-agent", { args: ["-D", "-a", socket], stdout: "null", stderr: "null" })
    .spawn();
  await until("the agent is there", () => exists(socket));
  for (const key of keys) await command("ssh-add", ["-q", key], { SSH_AUTH_SOCK: socket });
  return {
    socket,
    /** Locks the agent, so that it no longer lists its keys. */
    async lock() {
      const askpass = `${sshd.directory}/askpass`;
      await Deno.writeTextFile(askpass, "#!/bin/sh\necho secret\n", { mode: 0o755 });
      await command("ssh-add", ["-x"], {
        SSH_AUTH_SOCK: socket,
        SSH_ASKPASS: askpass,
        SSH_ASKPASS_REQUIRE: "force",
      });
    },
    async [Symbol.asyncDispose]() {
      kill(agent.pid, "SIGTERM");
      await agent.status;
    },
  };
}

/** A fleet that closes itself at the end of a block. */
export function fleetOf(
  targets: Parameters<typeof sshFleet>[0],
  options: SshFleetOptions,
): Fleet & AsyncDisposable {
  const fleet = sshFleet(targets, options);
  return Object.assign(fleet, { [Symbol.asyncDispose]: () => fleet.close() });
}

export async function keygen(path: string, type: KeyType, ...more: readonly string[]): Promise<void> {
  const passphrase = more.includes("-N") ? ["-a", "1"] : ["-N", ""];
  const size = type === "rsa" ? ["-b", "2048"] : []; // the default key size takes a second
  await command("ssh-keygen", ["-q", "-t", type, ...size, "-f", path, ...passphrase, ...more]);
}

export async function command(name: string, args: readonly string[], env = {}): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(name, { args: [...args], env, stdin: "null" })
    .output();
  if (!success) throw new Error(`${name} ${args.join(" ")}: ${new TextDecoder().decode(stderr)}`);
  return new TextDecoder().decode(stdout);
}

/** Waits for a condition. After the deadline, it fails with `what` in the message. */
export async function until(
  what: string,
  condition: () => boolean | Promise<boolean>,
  deadlineMs = timeoutMs,
): Promise<void> {
  const end = Date.now() + deadlineMs;
  while (!(await condition())) {
    if (Date.now() > end) throw new Error(`waited ${deadlineMs} ms in vain: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}

export function kill(pid: number, signal: Deno.Signal): void {
  try {
    Deno.kill(pid, signal);
  } catch {
    // The process has already exited.
  }
}

const processes = (): number[] =>
  [...Deno.readDirSync("/proc")].map((entry) => Number(entry.name)).filter((pid) => pid > 0);

/** The processes that have a variable with this value, as `NAME=VALUE`. */
export function processesWith(variable: string): number[] {
  return processes().filter((pid) => {
    try {
      return Deno.readTextFileSync(`/proc/${pid}/environ`).split("\0").includes(variable);
    } catch {
      return false; // the process has exited meanwhile
    }
  });
}

export function children(parent: number): number[] {
  return tasks(parent).flatMap((task) => {
    try {
      return Deno.readTextFileSync(`/proc/${parent}/task/${task}/children`).split(" ").map(Number);
    } catch {
      return []; // the process has exited meanwhile
    }
  }).filter((pid) => pid > 0 && !isZombie(pid));
}

function tasks(pid: number): string[] {
  try {
    return [...Deno.readDirSync(`/proc/${pid}/task`)].map(({ name }) => name);
  } catch {
    return [];
  }
}

function isZombie(pid: number): boolean {
  try {
    const stat = Deno.readTextFileSync(`/proc/${pid}/stat`);
    return stat.slice(stat.lastIndexOf(")") + 2).startsWith("Z");
  } catch {
    return true;
  }
}

export function descendants(parent: number): number[] {
  return children(parent).flatMap((pid) => [pid, ...descendants(pid)]);
}

export function exists(path: string): boolean {
  try {
    Deno.statSync(path);
    return true;
  } catch {
    return false;
  }
}

export const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

export function freePort(): number {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  return listener.addr.transport === "tcp" ? listener.addr.port : 0;
}

function greets(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: "127.0.0.1", port });
    socket.on("data", () => socket.destroy());
    socket.on("error", () => resolve(false));
    socket.on("close", () => resolve(socket.bytesRead > 0));
  });
}

/** Asserts that the script has exited, and returns its exit code and its output as text. */
export function exited(reply: Reply): { code: number; stdout: string; stderr: string } {
  assert.ok(reply.kind === "exited", JSON.stringify(reply));
  return { code: reply.code, stdout: text(reply.stdout), stderr: text(reply.stderr) };
}
