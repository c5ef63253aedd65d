/**
 * The faults that a test can inject on the hosts of a lab.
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
  /**
   * The hosts that `cut` has disconnected from the bridge. A host that is down is disconnected too, but is
   * reconnected when it boots.
   */
  readonly #unplugged = new Set<string>();
  /** The directions that are cut, each as "from>to". */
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

  /**
   * Runs a `sh` script as root on the host. It needs neither SSH nor the host's network. Throws on a timeout,
   * or if the host is down.
   */
  on(host: string, script: string, options: OnOptions = {}): Promise<Finished> {
    return this.#host(host).on(script, options);
  }

  /** Like `on`, but throws if the script fails. Returns its output without the last newline. */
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

  /** Runs `must` on all of these hosts in parallel. */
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

  /**
   * Replaces etcd's binaries as a package upgrade does, but without a restart. A running member keeps its old
   * binary.
   */
  installEtcd(host: string, version: EtcdVersion): Promise<void> {
    return this.#host(host).installEtcd(version);
  }

  /**
   * Kills the host. Its processes are gone, and its address does not even answer with a reset. No write is
   * lost; see `cutPower` for that.
   */
  async kill(host: string): Promise<void> {
    await this.#host(host).kill();
    await attach(this.place, host, false);
  }

  /**
   * Kills these hosts at once, and drops their unflushed writes. Needs `blockDisk`. Call `flush` first for
   * files that the test itself has written.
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

  /** Makes all disks of the host read-only, as after an I/O error, until `cutPower`. Needs `blockDisk`. */
  failDisks(host: string): Promise<void> {
    return this.#host(host).failDisks();
  }

  /** Takes an image of the running host's disks. Needs `blockDisk`. */
  saveImage(host: string): Promise<void> {
    return this.#host(host).saveImage();
  }

  /** Boots the host from the image of `saveImage`. Everything that it has written since is lost. */
  async bootFromImage(host: string): Promise<void> {
    await this.#host(host).restoreImage();
    await this.boot(host);
  }

  /**
   * Blocks new connections from the other hosts to this host. Its outgoing and existing connections still
   * work.
   */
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

  /** Freezes all processes of the host. Its kernel still acknowledges incoming packets. */
  freeze(host: string): Promise<void> {
    return this.#host(host).freeze(true);
  }

  thaw(host: string): Promise<void> {
    return this.#host(host).freeze(false);
  }

  /** Blocks all traffic from and to the host. */
  async cut(host: string): Promise<void> {
    this.#host(host);
    this.#unplugged.add(host);
    await attach(this.place, host, false);
  }

  /**
   * Blocks all traffic between the host and the other existing hosts. The management side still reaches it.
   */
  async isolate(host: string): Promise<void> {
    this.#host(host);
    const others = [...this.all.keys()].filter((other) => other !== host);
    await this.#silence(host, others);
    for (const other of others) await this.#silence(other, [host]);
  }

  /** Blocks all traffic between the management side and the host. The hosts still reach each other. */
  cutManagement(host: string): Promise<void> {
    return this.#pair(MGMT, host);
  }

  cutPair(a: string, b: string): Promise<void> {
    return this.#pair(a, b);
  }

  /** Drops all packets that `from` sends to `to`. */
  cutOneWay(from: string, to: string): Promise<void> {
    return this.#silence(from, [to]);
  }

  /** Undoes every network cut that involves this host, or all cuts if no host is given. */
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

  /**
   * Reboots the host with a new address, and returns that address. The host keeps its name, its disk and its
   * host key.
   */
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

  dnsName(host: string): string {
    return this.#host(host).dnsName;
  }

  /** Gives a host with a `domain` another DNS name. The former one no longer resolves. */
  async changeDnsName(name: string, dnsName: string): Promise<void> {
    const host = this.#host(name);
    // The hosts have mounted the first file, so it is written in place.
    for (const file of [`${this.place.root}/hosts.txt`, `${this.place.client}/known_hosts`]) {
      await Deno.writeTextFile(file, (await Deno.readTextFile(file)).replace(host.dnsName, dnsName));
    }
    host.dnsName = dnsName;
  }

  /** Reboots the host on an empty disk, with the same name, address and host key. */
  async freshDisk(host: string): Promise<void> {
    const one = this.#host(host);
    await one.kill();
    await one.makeDisk();
    await this.boot(host);
  }

  /** Fills the file system that holds `path`. Its existing files and its id stay the same. */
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

  /**
   * The mount point of the test's own tmpfs that holds `path`, or undefined if the path is on the host's
   * disk.
   */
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

  /**
   * Makes `path` read-only. A process can still write to files that it has already open, so restart the
   * process for this to take effect.
   */
  async readOnly(host: string, path: string): Promise<void> {
    await this.must(host, `mount --bind '${path}' '${path}' && mount -o remount,bind,ro '${path}'`);
  }

  /** Undoes `readOnly`. */
  async writable(host: string, path: string): Promise<void> {
    await this.must(host, `umount -l '${path}'`);
  }
}
