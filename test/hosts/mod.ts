/**
 * Real hosts for tests, the demo and the benchmark: systemd, sshd, etcd, an address and a disk each, in namespaces of one
 * machine.
 *
 * ```ts ignore
 * await using lab = await labUp({ name: "demo", hosts: 3 });
 * await lab.ssh("root@n1", "systemctl start etcd");
 * await lab.isolate("n1");
 * ```
 *
 * @module
 */
import { buildBase, type System } from "./base.ts";
import { type Claim, cleanUp, onExit, own, sweep } from "./cleanup.ts";
import { Faults } from "./faults.ts";
import { Host, type HostOptions, laterOf } from "./host.ts";
import { buildLater } from "./later.ts";
import { addressOf, joinSubnets, netUp, plug } from "./net.ts";
import { checkName, CLIENTS, MGMT, type Place, placeOf } from "./place.ts";
import {
  attached,
  endAll,
  type Finished,
  run,
  type Running,
  type RunOptions,
  sh,
  spawn,
  type SpawnOptions,
} from "./process.ts";
import { PROFILES } from "./profiles.ts";
import { provideSystem, type Release } from "./release.ts";
import { pauseInstallations, provide, setup } from "./setup.ts";

export { etcdArchive } from "./build.ts";
export type { OnOptions } from "./host.ts";
export { cached } from "./later.ts";
export { debianPackages, repacked } from "./packages.ts";
export { installTls, type Tls } from "./tls.ts";
export {
  byTls,
  loggedIn,
  SMALL_JVM,
  TLS_CLASSES,
  zkMode,
  zkServe,
  zkShell,
  zkShellWith,
  zkWord,
} from "./znodes.ts";
export {
  type EtcdVersion,
  etcdVersion,
  type KafkaVersion,
  laterEtcd,
  laterZooKeeper,
  type ZooKeeperVersion,
} from "./versions.ts";
export type { Ended } from "./process.ts";
export { until } from "./process.ts";
export type { Finished, HostOptions, Running, RunOptions, SpawnOptions };

export interface LabOptions extends HostOptions {
  /**
   * The name of the lab. If another running lab has this name, a number is appended. The remains of a killed
   * lab are removed first.
   */
  readonly name: string;
  /** The number of hosts, which are named n1, n2, …, or a list of their names. */
  readonly hosts: number | readonly string[];
  /** The lab stays up when this process exits. @default false */
  readonly keep?: boolean;
  /**
   * Builds the hosts from another Debian release, with that release's etcd. @default this machine's own
   * release
   */
  readonly base?: Release;
  /** Gives the hosts Debian's Ceph monitor and its tools, without starting anything. @default false */
  readonly ceph?: boolean;
}

export interface LabHost {
  readonly name: string;
  readonly address: string;
}

/**
 * How many hosts boot at the same time. More would only slow each other down, until systemd's own timeouts
 * expire.
 */
const AT_ONCE = 12;

const live = new Set<Lab>();
let watching = false;

/**
 * Boots the hosts, and returns when every sshd answers. If a host fails to boot, it removes the lab and
 * throws.
 */
export async function labUp(options: LabOptions): Promise<Lab> {
  if (options.base !== undefined && (options.zookeeper ?? options.kafka) !== undefined) {
    throw new TypeError(`Hosts of ${options.base} have no ZooKeeper or Kafka: leave out one of the two`);
  }
  if (options.base !== undefined && options.profile !== undefined) {
    throw new TypeError(`Hosts of ${options.base} have no profile: leave out one of the two`);
  }
  await setup(options.etcd, options.zookeeper, options.kafka);
  const ceph = options.ceph ?? false;
  const system = { folder: await provideSystem(options.base, ceph), ceph };
  const names = typeof options.hosts === "number"
    ? Array.from({ length: options.hosts }, (_, i) => `n${i + 1}`)
    : options.hosts;
  // Register the cleanup before anything is created, so that an early signal leaves nothing behind.
  if (!watching) {
    onExit(() => {
      if (live.size > 0) endAll();
      live.forEach((one) => one.end());
    });
  }
  watching = true;
  sweep();
  const { place, held } = await ownFreeName(options);
  const lab = new Lab(place, held, options, system);
  live.add(lab);
  try {
    cleanUp(place);
    await lab.start(names);
    if (options.keep) lab.leave();
    return lab;
  } catch (error) {
    await lab.down();
    throw error;
  }
}

async function ownFreeName({ name, keep }: LabOptions): Promise<{ place: Place; held: Claim }> {
  for (let number = 1;; number++) {
    const place = placeOf(number === 1 ? name : `${name.slice(0, 10)}-${number}`);
    const held = await own(place);
    if (held !== undefined) return { place, held };
    // A kept lab is never renamed, because later commands find it by the name that they are given.
    if (keep) throw new Error(`Lab "${name}" is in use by another process: end it or take another name`);
  }
}

/** A running lab. Its methods that take a host name throw if there is no such host. */
export class Lab extends Faults implements AsyncDisposable {
  readonly name: string;
  /**
   * A temporary folder with `known_hosts` and with `id_ed25519`, the login key for every user on every host.
   * Tests may add their own files.
   */
  readonly dir: string;
  readonly #held: Claim;
  readonly #defaults: HostOptions;
  readonly #system: System;
  /** The hosts that `addApart` has added. */
  readonly #apart = new Set<string>();

  /** @ignore `labUp` makes labs. */
  constructor(place: Place, held: Claim, defaults: HostOptions, system: System) {
    super(place);
    this.name = place.name;
    this.dir = place.client;
    this.#held = held;
    this.#defaults = defaults;
    this.#system = system;
  }

  /** The root folder of the Debian system that the hosts are built from. */
  get systemFolder(): string {
    return this.#system.folder;
  }

  /** The hosts, in the order in which they were added. */
  get hosts(): readonly LabHost[] {
    return [...this.all.values()].filter(({ name }) => !this.#apart.has(name)).map(({ name, address }) => ({
      name,
      address,
    }));
  }

  /** The address of a host. Any other name is returned as it is. */
  address(host: string): string {
    return this.all.get(host)?.address ?? host;
  }

  /** @ignore */
  async start(names: readonly string[]): Promise<void> {
    const { root, client, subnet } = this.place;
    await sh(
      `mkdir -p $1; mount -t tmpfs -o mode=755,size=8g quorate-lab $1
      # Shared, so that hosts, whose mount namespaces are copies, see what is unmounted later.
      mount --make-shared $1
      mkdir -p $2; ssh-keygen -q -t ed25519 -N "" -C quorate-lab -f $2/id_ed25519; : >$2/known_hosts
      printf '127.0.0.1 localhost\\n::1 localhost\\n%s.1 ${MGMT}\\n' $3 >$1/hosts.txt
      # Another lab that ends at this moment takes the folder away while it is empty.
      for _ in 1 2 3 4 5; do mkdir -p /etc/netns/$4 2>/dev/null && break; done
      ln -s $1/hosts.txt /etc/netns/$4/hosts`,
      [root, client, subnet, this.place.netns(MGMT)],
    );
    {
      using _ = await pauseInstallations();
      await allOf([netUp(this.place), buildBase(this.place, `${client}/id_ed25519.pub`, this.#system)]);
    }
    await this.#add(names, this.#defaults);
  }

  /** Boots one more host. `options` override the lab's options. */
  async add(name: string, options: HostOptions = {}): Promise<LabHost> {
    const [host] = await this.#add([name], { ...this.#defaults, ...options });
    if (!host) throw new Error(`${name} was not added`);
    return { name, address: host.address };
  }

  /**
   * Boots a host on the same network that `hosts` does not list, and that `reset` leaves alone. Returns a
   * view of this lab in which `hosts` has only that host.
   */
  async addApart(name: string, options: HostOptions = {}): Promise<Lab> {
    this.#apart.add(name);
    const hosts = [await this.add(name, options)];
    return new Proxy(this, {
      get(lab, key) {
        const value = key === "hosts" ? hosts : Reflect.get(lab, key);
        // Bind methods to the real lab, because its private fields do not exist on the proxy.
        return typeof value === "function" ? value.bind(lab) : value;
      },
    });
  }

  async #add(names: readonly string[], options: HostOptions): Promise<readonly Host[]> {
    const first = this.all.size;
    const hosts = names.map((name, i) =>
      new Host(this.place, name, addressOf(this.place, first + i), options, this.#system.folder)
    );
    for (const host of hosts) {
      checkName("host", host.name);
      if (this.all.has(host.name)) throw new TypeError(`Cannot add host "${host.name}": the lab has one`);
      this.all.set(host.name, host);
    }
    if ((options.zookeeper ?? options.etcd ?? options.kafka) !== undefined) {
      await setup(options.etcd, options.zookeeper, options.kafka);
    }
    if (options.blockDisk) await provide({ e2fsprogs: "formats the hosts' disks" });
    if (options.profile !== undefined) await PROFILES[options.profile].provide();
    await options.layer?.provide();
    for (const what of laterOf(options)) await buildLater(this.place, what);
    const lines = hosts.map(({ address, names }) => `${address} ${names.join(" ")}\n`).join("");
    await Deno.writeTextFile(`${this.place.root}/hosts.txt`, lines, { append: true });
    await atMost(AT_ONCE, hosts, async (host) => {
      const key = await host.makeKey();
      await Deno.writeTextFile(`${this.dir}/known_hosts`, `${host.names.join()},${host.address} ${key}`, {
        append: true,
      });
      await Promise.all([plug(this.place, host.name, host.address), host.makeDisk()]);
      await host.boot();
    });
    await joinSubnets(this.place, [...this.all.keys()]);
    return hosts;
  }

  /** Runs a program on the management side, where Quorate runs, and waits until it exits. */
  exec(argv: readonly string[], options: RunOptions = {}): Promise<Finished> {
    return run(this.#managed(argv), options);
  }

  /** Like `exec`, but throws if the program fails. Returns its standard output. */
  async mustExec(argv: readonly string[], options: RunOptions = {}): Promise<string> {
    const { code, stdout, stderr } = await this.exec(argv, options);
    if (code !== 0) throw new Error(`${argv[0]} exited with ${code}: ${stderr}`);
    return stdout;
  }

  /** Starts a program on the management side; the pid is the program's own. It ends with the lab at the latest. */
  spawn(argv: readonly string[], options: SpawnOptions = {}): Running {
    return spawn(this.#managed(argv), options);
  }

  /**
   * Adds a network namespace for the service's clients, at the address `.2`, and returns a `spawn` that runs
   * programs there. A cut between a host and the management side does not affect the clients. Call it only
   * once.
   */
  async clientSide(): Promise<Lab["spawn"]> {
    await plug(this.place, CLIENTS, `${this.place.subnet}.2`);
    await sh("mkdir /etc/netns/$2; ln -s $1/hosts.txt /etc/netns/$2/hosts", [
      this.place.root,
      this.place.netns(CLIENTS),
    ]);
    return (argv, options) => spawn(["ip", "netns", "exec", this.place.netns(CLIENTS), ...argv], options);
  }

  /**
   * Runs a program on the management side with the terminal or streams of this process, and returns its exit
   * code.
   */
  attached(argv: readonly string[], stdin: "inherit" | "null" = "null"): Promise<number> {
    return attached(this.#managed(argv), { stdin });
  }

  /** Runs a command over OpenSSH from the management side, e.g. to "ops@n1", with the host's key verified. */
  ssh(to: string, command: string, options: RunOptions = {}): Promise<Finished> {
    return this.exec(this.#overSsh(to, command), options);
  }

  /**
   * Like `ssh`, but returns at once. The command is a process of the host, so it freezes and dies with the
   * host. The pid belongs to the local SSH client, so killing it only closes the connection.
   */
  sshSpawn(to: string, command: string, options: SpawnOptions = {}): Running {
    return this.spawn(this.#overSsh(to, command), options);
  }

  #overSsh(to: string, command: string): string[] {
    const files = ["-i", `${this.dir}/id_ed25519`, "-o", `UserKnownHostsFile=${this.dir}/known_hosts`];
    const strict = ["-o", "StrictHostKeyChecking=yes", "-o", "BatchMode=yes", "-o", "ConnectTimeout=5"];
    return ["ssh", "-F", "none", ...files, ...strict, to, command];
  }

  // Wraps a command so that it runs on the management side. `ip netns exec` execs the program, so the pid is
  // the program's own.
  #managed(argv: readonly string[]): string[] {
    return ["ip", "netns", "exec", this.place.netns(MGMT), ...argv];
  }

  /**
   * Resets every host to its first boot on a fresh disk, heals the network, and kills all programs on the
   * management side. Added hosts are kept.
   */
  async reset(): Promise<void> {
    await sh('ip netns pids "$1" | xargs -r kill -9 || true', [this.place.netns(MGMT)]);
    await this.heal();
    await atMost(AT_ONCE, this.hosts, ({ name }) => this.freshDisk(name));
  }

  /** Removes the hosts, and kills every process on the management side. A second call does nothing. */
  down(): Promise<void> {
    this.end();
    return Promise.resolve();
  }

  /** @ignore The synchronous form of `down`, for listeners that cannot wait. */
  end(): void {
    if (!live.has(this)) return;
    cleanUp(this.place);
    this.#letGo();
  }

  /** @ignore */
  leave(): void {
    Deno.writeTextFileSync(this.place.kept, "");
    this.#letGo();
  }

  #letGo(): void {
    live.delete(this);
    this.#held.release();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.down();
  }
}

async function atMost<T>(
  count: number,
  items: readonly T[],
  work: (item: T) => Promise<void>,
): Promise<void> {
  const queue = [...items];
  const worker = async () => {
    for (let item = queue.shift(); item !== undefined; item = queue.shift()) await work(item);
  };
  await allOf(Array.from({ length: Math.min(count, items.length) }, worker));
}

/**
 * Like `Promise.all`, but a failure waits for the other promises, so that they create nothing after the
 * cleanup has begun.
 */
async function allOf(work: readonly Promise<unknown>[]): Promise<void> {
  const failed = (await Promise.allSettled(work)).find((end) => end.status === "rejected");
  if (failed) throw failed.reason;
}
