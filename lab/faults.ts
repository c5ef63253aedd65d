/**
 * What may happen to hosts.
 *
 * @module
 */
import type { Host, OnOptions } from "./host.ts";
import { attach, dropConnections, forget, limit, silence, unsilence } from "./net.ts";
import { archiveOfMissing } from "./packages.ts";
import { MGMT, type Place } from "./place.ts";
import { type Finished, sh, until } from "./process.ts";
import { provide } from "./setup.ts";
import type { EtcdVersion } from "./versions.ts";

export class Faults {
  protected readonly place: Place;
  protected readonly all = new Map<string, Host>();
  /** Cut off at the bridge by `cut`; a host that is down is off as well, and back when it boots. */
  readonly #unplugged = new Set<string>();
  /** Directions that are cut: "from>to". */
  readonly #silent = new Set<string>();

  constructor(place: Place) {
    this.place = place;
  }

  #host(name: string): Host {
    const host = this.all.get(name);
    if (!host) {
      throw new TypeError(`No host "${name}" in lab "${this.place.name}": ${[...this.all.keys()].join(" ")}`);
    }
    return host;
  }

  /** Runs a `sh` script as root on the host without SSH, whatever its network; throws when it is late or down. */
  on(host: string, script: string, options: OnOptions = {}): Promise<Finished> {
    return this.#host(host).on(script, options);
  }

  /** As `on`, and throws where the script fails; gives what it printed, without the last newline. */
  async must(host: string, script: string, options: OnOptions = {}): Promise<string> {
    const { code, stdout, stderr } = await this.on(host, script, options);
    if (code !== 0) throw new Error(`${host}: ${script}: exit ${code}\n${stderr}`);
    return stdout.replace(/\n$/, "");
  }

  /** Waits until a script succeeds on the host. */
  awaits(host: string, script: string, timeoutMs?: number): Promise<void> {
    return until(`${host}: ${script}`, async () => (await this.on(host, script)).code === 0, timeoutMs);
  }

  /** Installs a script in /usr/local/bin, where it hides the program of this name. */
  async shadow(host: string, program: string, script: string): Promise<void> {
    await this.must(host, `cd /usr/local/bin && cat >${program} && chmod 755 ${program}`, { stdin: script });
  }

  /** As `must`, on these hosts at once. */
  each(hosts: readonly string[], script: string): Promise<string[]> {
    return Promise.all(hosts.map((host) => this.must(host, script)));
  }

  /** Unpacks Debian's packages and their dependencies on these hosts. The packages' scripts do not run. */
  async unpack(hosts: readonly string[], packages: readonly string[]): Promise<void> {
    const archive = await archiveOfMissing(this.place.root, packages);
    const extract =
      "tar -C / -x --keep-directory-symlink --no-overwrite-dir && ldconfig && systemctl daemon-reload";
    for (const host of hosts) {
      const inside = [...await this.#host(host).enter(), "sh", "-c", extract];
      await sh('exec <"$1"; shift; "$@"', [archive, ...inside], { timeoutMs: 120_000 });
    }
    await Deno.remove(archive);
  }

  /** An upgrade of the package, without its restart: the programs are others, and a member that runs goes on. */
  installEtcd(host: string, version: EtcdVersion): Promise<void> {
    return this.#host(host).installEtcd(version);
  }

  /** Its processes are gone and nothing answers at its address, not even with a reset. It loses no write: see `cutPower`. */
  async kill(host: string): Promise<void> {
    await this.#host(host).kill();
    await attach(this.place, host, false);
  }

  /**
   * As `kill` for these hosts at once, and they lose what was not flushed. Needs `blockDisk`. Call `flush` after the files that a
   * test has written itself.
   */
  async cutPower(...hosts: readonly string[]): Promise<void> {
    // A host that is still connected would see the others fail, and react.
    await Promise.all(hosts.map((host) => attach(this.place, host, false)));
    await Promise.all(hosts.map((host) => this.#host(host).cutPower()));
  }

  /** Makes all writes of these hosts durable. */
  async flush(...hosts: readonly string[]): Promise<void> {
    await Promise.all(hosts.map((host) => this.#host(host).flush()));
  }

  /** All disks of the host are read-only, as after an I/O error, until `cutPower`. Needs `blockDisk`. */
  failDisks(host: string): Promise<void> {
    return this.#host(host).failDisks();
  }

  /** Takes an image of the running host's disks. Needs `blockDisk`. */
  saveImage(host: string): Promise<void> {
    return this.#host(host).saveImage();
  }

  /** Boots the host from that image: whatever it has written since is gone. */
  async bootFromImage(host: string): Promise<void> {
    await this.#host(host).restoreImage();
    await this.boot(host);
  }

  /** The other hosts cannot open a connection to this one. Its own connections, and existing ones, still work. */
  async blockInbound(host: string, blocked: boolean): Promise<void> {
    const others = [...this.all.values()].filter((other) => other !== this.#host(host));
    await provide({ iptables: "blocks connections between hosts" });
    await dropConnections(this.place, host, blocked ? others.map(({ address }) => address) : []);
  }

  /** Whether the host has processes, frozen or not. */
  isUp(host: string): boolean {
    return this.#host(host).up();
  }

  /** Limits what the host sends and receives to `kbit` kbit/s, with a queue of 400 ms. Without `kbit`, removes the limit. */
  async limitLink(host: string, kbit?: number): Promise<void> {
    this.#host(host);
    await limit(this.place, host, kbit);
  }

  /** Boots a host that is down, with the disk it had; returns when its sshd answers. */
  async boot(host: string): Promise<void> {
    if (!this.#unplugged.has(host)) await this.#plugIn(host);
    await this.#host(host).boot();
  }

  /** An orderly reboot; returns when sshd answers again. */
  reboot(host: string): Promise<void> {
    return this.#host(host).reboot();
  }

  /** No process of the host runs; its kernel still acknowledges what arrives. */
  freeze(host: string): Promise<void> {
    return this.#host(host).freeze(true);
  }

  thaw(host: string): Promise<void> {
    return this.#host(host).freeze(false);
  }

  /** Nothing passes from or to the host. */
  async cut(host: string): Promise<void> {
    this.#host(host);
    this.#unplugged.add(host);
    await attach(this.place, host, false);
  }

  /** Nothing passes between the host and the other hosts of now; the management side still reaches it. */
  async isolate(host: string): Promise<void> {
    this.#host(host);
    const others = [...this.all.keys()].filter((other) => other !== host);
    await this.#silence(host, others);
    for (const other of others) await this.#silence(other, [host]);
  }

  /** Nothing passes between the management side and the host; the hosts still see each other. */
  cutManagement(host: string): Promise<void> {
    return this.#pair(MGMT, host);
  }

  cutPair(a: string, b: string): Promise<void> {
    return this.#pair(a, b);
  }

  /** Nothing that `from` sends reaches `to`. */
  cutOneWay(from: string, to: string): Promise<void> {
    return this.#silence(from, [to]);
  }

  /** Undoes every cut that this host is part of; all of them without a name. */
  async heal(host?: string): Promise<void> {
    if (host !== undefined) this.#host(host);
    const mine = (name: string) => host === undefined || name === host;
    for (const edge of this.#silent) {
      const [from = "", to = ""] = edge.split(">");
      if (!mine(from) && !mine(to)) continue;
      await unsilence(this.place, from, [this.#address(to)]);
      this.#silent.delete(edge);
    }
    for (const name of [...this.#unplugged].filter(mine)) {
      this.#unplugged.delete(name);
      if (this.#host(name).up()) await this.#plugIn(name);
    }
  }

  async #plugIn(host: string): Promise<void> {
    await attach(this.place, host, true);
    await forget(this.place, MGMT, this.#address(host));
  }

  async #pair(a: string, b: string): Promise<void> {
    await this.#silence(a, [b]);
    await this.#silence(b, [a]);
  }

  async #silence(from: string, to: readonly string[]): Promise<void> {
    this.#address(from);
    await silence(this.place, from, to.map((name) => this.#address(name)));
    for (const name of to) this.#silent.add(`${from}>${name}`);
  }

  #address(name: string): string {
    return name === MGMT ? `${this.place.subnet}.1` : this.#host(name).address;
  }

  /** Empties a folder of a host that is up, hidden files too; the folder stays. */
  async wipe(host: string, path: string): Promise<void> {
    await this.must(host, `cd '${path}' && find . -mindepth 1 -delete`);
  }

  /** The host boots with another address, which is returned. It keeps its name, its disk and its host key. */
  async renumber(name: string): Promise<string> {
    const host = this.#host(name);
    const former = host.address;
    const address = former.replace(/\d+$/, (last) => `${Number(last) + 100}`);
    await host.kill();
    await sh(
      `netns=$1 former=$2 address=$3; shift 3
      ip -n $netns address del $former/24 dev eth0
      ip -n $netns address add $address/24 dev eth0
      # The hosts have mounted one of these files, so it must keep its inode.
      for file; do edited=$(sed "s/$former /$address /" $file); echo "$edited" >$file; done`,
      [
        this.place.netns(name),
        former,
        address,
        `${this.place.root}/hosts.txt`,
        `${this.place.client}/known_hosts`,
      ],
    );
    host.address = address;
    await this.boot(name);
    return address;
  }

  /** The host comes back on an empty disk, with the same name, address and host key. */
  async freshDisk(host: string): Promise<void> {
    const one = this.#host(host);
    await one.kill();
    await one.makeDisk();
    await this.boot(host);
  }

  /** No byte more fits on the file system that holds `path`; what is there stays, and its identity too. */
  async fillDisk(host: string, path = "/"): Promise<void> {
    const mount = await this.#ownMount(host, path);
    if (mount === undefined) return this.#host(host).room("none");
    await this.must(
      host,
      `mount -o remount,size=$(($(df -k --output=used '${mount}' | tail -n 1)))k '${mount}'`,
    );
  }

  /** Undoes `fillDisk`. */
  async freeDisk(host: string, path = "/"): Promise<void> {
    const mount = await this.#ownMount(host, path);
    const size = this.#host(host).options.diskMiB ?? 2048;
    if (mount === undefined) return this.#host(host).room(size);
    await this.must(host, `mount -o remount,size=${size}m '${mount}'`);
  }

  /** Where a tmpfs that a test mounted holds the path; undefined where the host's disk does. */
  async #ownMount(host: string, path: string): Promise<string | undefined> {
    const [type, target] = (await this.must(host, `findmnt -n -o FSTYPE,TARGET -T '${path}'`)).trim().split(
      /\s+/,
    );
    if (type === "overlay") return undefined;
    if (type === "tmpfs") return target;
    throw new TypeError(
      `Cannot fill ${path} of ${host}: it is on ${type}, not on the host's disk or a tmpfs`,
    );
  }

  /** Writes below `path` fail; what a process has open already it may still write, so restart it to feel this. */
  async readOnly(host: string, path: string): Promise<void> {
    await this.must(host, `mount --bind '${path}' '${path}' && mount -o remount,bind,ro '${path}'`);
  }

  /** Undoes `readOnly`. */
  async writable(host: string, path: string): Promise<void> {
    await this.must(host, `umount -l '${path}'`);
  }
}
