/**
 * One test host, with its disk, its boot and its processes.
 *
 * @module
 */
import { layers } from "./base.ts";
import {
  dropUnflushed,
  failBlockDisk,
  formatBlockDisk,
  leaveRoom,
  remountBlockDisk,
  restoreImage,
  saveImage,
} from "./block_disk.ts";
import { cached, type Later } from "./later.ts";
import { exists, type Place } from "./place.ts";
import { type Finished, run, sh, until } from "./process.ts";
import { type Profile, PROFILES } from "./profiles.ts";
import {
  type EtcdVersion,
  type KafkaVersion,
  laterEtcd,
  laterKafka,
  laterZooKeeper,
  type ZooKeeperVersion,
} from "./versions.ts";

export interface HostOptions {
  /** @default "3.4" */
  readonly etcd?: EtcdVersion;
  /** Installs this version of ZooKeeper, with Debian's Java. @default none */
  readonly zookeeper?: ZooKeeperVersion;
  /** Kafka is in /opt/kafka, with its commands on the PATH, and without a unit or a user. @default none */
  readonly kafka?: KafkaVersion;
  /** Further programs, such as those of an example. @default none */
  readonly layer?: Later;
  /** The host has the shell and tools of another distribution, and only `ops` can become root over SSH. @default none */
  readonly profile?: Profile;
  /**
   * Debian's default single-member cluster was started once, as the package's installation does. The value is
   * its current state.
   */
  readonly pristine?: "stopped" | "running";
  /** The host has only etcd's binaries and its user, without a unit or an environment file. */
  readonly bareBinary?: boolean;
  /** Root may change the host's own network (CAP_NET_ADMIN), as Docker does. @default false */
  readonly netAdmin?: boolean;
  /** The disk's size in MiB. etcd preallocates 122 MiB for each data directory. @default 2048 */
  readonly diskMiB?: number;
  /** The disk is ext4 on a loop device instead of a tmpfs, so that `cutPower` can drop unflushed writes. @default false */
  readonly blockDisk?: boolean;
  /** Mount points of further disks, of the same kind and size. Unlike a test's own tmpfs, they survive a reboot. */
  readonly disks?: readonly string[];
  /** A directory of this machine that holds the further `disks`, so that they are not in memory. The lab empties them when it ends. */
  readonly realDisksIn?: string;
  /** Go programs use one thread, as on a host with one CPU. Where many hosts share few cores, that costs less. @default false */
  readonly oneCpu?: boolean;
  /** The host also has the DNS name `NAME.DOMAIN`. @default none */
  readonly domain?: string;
}

/** The layers that replace this machine's own packages on a host with these options. */
export const laterOf = ({ etcd, zookeeper, kafka, profile, layer }: HostOptions): readonly Later[] =>
  [laterEtcd(etcd), laterZooKeeper(zookeeper), laterKafka(kafka), profile && PROFILES[profile], layer].filter(
    (
      later,
    ) => later !== undefined,
  );

export interface OnOptions {
  /** @default 60000 */
  readonly timeoutMs?: number;
  readonly stdin?: string | Uint8Array;
}

/**
 * The script that boots a host, in its own mount namespace. It mounts a fresh cgroup v2, because systemd
 * would treat a hybrid hierarchy as v1, and a private folder for nspawn's locks. The cgroups `loop` (this
 * script) and `box` (the container) are siblings, so one `cgroup.kill` ends both. Exit status 133 means that
 * the host has rebooted.
 */
const BOOT = `
  cgroup=$1 disk=$2 lower=$3 name=$4 netns=$5 hosts=$6
  mkdir -p $cgroup/loop $cgroup/box
  echo $$ >$cgroup/loop/cgroup.procs
  below=\${cgroup#"$7"}
  umount -R /sys/fs/cgroup
  mount -t cgroup2 none /sys/fs/cgroup
  mkdir -p /run/systemd/nspawn
  mount -t tmpfs -o size=1m quorate-lab-nspawn /run/systemd/nspawn
  mount -t overlay -o lowerdir=$lower,upperdir=$disk/up,workdir=$disk/work quorate-lab $disk/root
  code=133
  while [ $code = 133 ]; do
    code=0
    ( echo $BASHPID >/sys/fs/cgroup$below/box/cgroup.procs
      SYSTEMD_SECCOMP=0 exec systemd-nspawn -q -D $disk/root -M $name --register=no --keep-unit --network-namespace-path=/run/netns/$netns \
        --bind-ro=$hosts:/etc/hosts --resolv-conf=off --timezone=off --link-journal=no --console=pipe $8 --boot ) || code=$?
  done
  exit $code`;

/**
 * Starts the boot script in a cgroup of the lab, and only then detaches it. The script outlives the host's
 * own cgroup, so that it can report how the boot ended.
 */
const ENTER = 'mkdir -p "$1"; echo $$ >"$1/cgroup.procs"; shift; exec setsid -f "$@"';
const AROUND = `
  log=$1 ended=$2; shift 2
  exec >$log 2>&1 </dev/null
  code=0; unshare -m --propagation slave bash -euc "$@" || code=$?
  echo $code >$ended`;

/** The boot timeout. A host usually boots in one second, but can take a hundred on a busy machine. */
const BOOT_S = 180;

/**
 * A script that waits for sshd. It runs in the host's network namespace, so network cuts do not affect it. It
 * has its own timeout, so it exits even if its caller has gone.
 */
const AWAIT_SSHD = `
  until ( exec 3<>/dev/tcp/127.0.0.1/22 && read -t 1 -u 3 line && [[ $line == SSH-* ]] ) 2>/dev/null; do
    if [ -e "$1" ]; then echo "the boot ended with exit $(cat "$1")"; exit 1; fi
    [ $SECONDS -le ${BOOT_S} ] || exit 1
    sleep 0.1
  done`;

const EMPTY_TMPFS = `mkdir -p $1
  if mountpoint -q $1; then find $1 -mindepth 1 -delete; mount -o remount,size=$2m $1
  else mount -t tmpfs -o size=$2m,mode=755 quorate-lab-disk $1; fi`;

const EMPTY_REAL_DISK = `source=$2/$(basename $1); mkdir -p $1 "$source"
  if mountpoint -q $1; then find $1 -mindepth 1 -delete; else mount --bind "$source" $1; fi`;

const PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

export class Host {
  readonly #place: Place;
  readonly #cgroup: string;
  readonly #disk: string;
  /** The path of a file that appears when the current boot has ended. */
  #ended = "";
  /** Without a domain, this is the host's name. */
  dnsName: string;

  /** `system` is the root folder of the Debian system that the host is built from. */
  constructor(
    place: Place,
    readonly name: string,
    public address: string,
    readonly options: HostOptions,
    readonly system = "/",
  ) {
    this.#place = place;
    this.#cgroup = `${place.cgroup}/${name}`;
    this.#disk = place.disk(name);
    this.dnsName = options.domain === undefined ? name : `${name}.${options.domain}`;
  }

  /** The names that resolve to the host, the canonical one first. */
  get names(): readonly string[] {
    return [...new Set([this.dnsName, this.name])];
  }

  /**
   * The mount points of the host's disks on this machine: first the root disk, and then those of
   * `options.disks`.
   */
  get #disks(): readonly string[] {
    return [this.#disk, ...(this.options.disks ?? []).map((_, i) => `${this.#disk}.${i}`)];
  }

  /** Runs `action` on each disk. Throws unless the disks are block disks. */
  async #eachBlockDisk(what: string, action: (disk: string) => Promise<unknown>): Promise<void> {
    if (!this.options.blockDisk) {
      throw new TypeError(`Cannot ${what} of ${this.name}: start the lab with blockDisk: true`);
    }
    await Promise.all(this.#disks.map(action));
  }

  /** Creates the host key, which the host keeps permanently, and returns the public key. */
  makeKey(): Promise<string> {
    const key = `${this.#place.root}/keys/${this.name}`;
    return sh(
      'mkdir -p "$(dirname "$1")"; ssh-keygen -q -t ed25519 -N "" -C "$2" -f "$1"; cut -d" " -f1,2 "$1.pub"',
      [key, this.name],
    );
  }

  /** Gives the host an empty disk. Its name, machine id and host key stay the same. The host must be down. */
  async makeDisk(): Promise<void> {
    const { diskMiB = 2048, blockDisk = false, realDisksIn } = this.options;
    await Promise.all(
      this.#disks.map((disk) => {
        if (realDisksIn !== undefined && disk !== this.#disk) return sh(EMPTY_REAL_DISK, [disk, realDisksIn]);
        return blockDisk ? formatBlockDisk(disk, diskMiB) : sh(EMPTY_TMPFS, [disk, `${diskMiB}`]);
      }),
    );
    await sh(
      `disk=$1 name=$2 key=$3 bare=$4
      mkdir -p $disk/{up,work,root} $disk/up/etc/ssh
      echo $name >$disk/up/etc/hostname
      printf %s "$name" | md5sum | cut -c1-32 >$disk/up/etc/machine-id
      install -m 600 $key $disk/up/etc/ssh/ssh_host_ed25519_key
      if [ $5 = true ]; then
        mkdir -p $disk/up/etc/systemd/system.conf.d
        printf '[Manager]\\nDefaultEnvironment=GOMAXPROCS=1\\n' >$disk/up/etc/systemd/system.conf.d/one-cpu.conf
        { cat $6; echo SetEnv GOMAXPROCS=1; } >$disk/up/etc/ssh/sshd_config
      fi
      if [ $bare = true ]; then
        mkdir -p $disk/up/etc/{default,init.d} $disk/up/usr/lib/systemd/system
        for path in etc/default/etcd etc/init.d/etcd usr/lib/systemd/system/etcd.service; do mknod $disk/up/$path c 0 0; done
      fi`,
      [
        this.#disk,
        this.name,
        `${this.#place.root}/keys/${this.name}`,
        `${this.options.bareBinary ?? false}`,
        `${this.options.oneCpu ?? false}`,
        `${this.#place.root}/base/etc/ssh/sshd_config`,
      ],
    );
  }

  /**
   * Boots the host, and returns once sshd answers. If that takes over 180 s, throws with the last lines of
   * the console.
   */
  async boot(): Promise<void> {
    if (this.up()) throw new Error(`${this.name} is up: kill it before it is booted`);
    const { root } = this.#place;
    const log = `${root}/${this.name}.log`;
    this.#ended = `${root}/${this.name}.${crypto.randomUUID()}`;
    const lower = layers(this.#place, laterOf(this.options), this.system);
    const flags = (this.options.disks ?? []).map((path, i) => `--bind=${this.#disks[i + 1]}:${path}`)
      .concat(this.options.netAdmin ? ["--capability=CAP_NET_ADMIN"] : []);
    const args = [this.#cgroup, this.#disk, lower, this.name]
      .concat(this.#place.netns(this.name), `${root}/hosts.txt`, cgroupMount(this.#place))
      .concat(flags.join(" "));
    const around = ["bash", "-c", AROUND, "lab", log, this.#ended, BOOT, "boot", ...args];
    await sh(ENTER, [`${this.#place.cgroup}/_boots`, ...around]);
    try {
      await this.#greets();
    } catch (error) {
      const said = (await Deno.readTextFile(log)).trimEnd().split("\n").slice(-15).join("\n");
      throw new Error(`${this.name} did not come up; its console ends with\n${said}`, { cause: error });
    }
    if (this.options.pristine) await this.#startOnce();
    // Flush, because the first mount writes the id of the overlay, by which Quorate recognizes the file
    // system.
    if (this.options.blockDisk) await this.flush();
  }

  async #greets(): Promise<void> {
    const argv = ["ip", "netns", "exec", this.#place.netns(this.name), "timeout", `${BOOT_S}`];
    const { code, stdout } = await run([...argv, "bash", "-c", AWAIT_SSHD, "lab", this.#ended], {
      timeoutMs: (BOOT_S + 10) * 1000,
    });
    if (code !== 0) {
      throw new Error(`${this.name}: ${stdout.trim() || `sshd did not answer within ${BOOT_S} s`}`);
    }
  }

  async #startOnce(): Promise<void> {
    const marker = "/var/lib/etcd/default/member";
    const last = this.options.pristine === "running" ? "" : "&& systemctl stop etcd";
    const { code, stderr } = await this.on(`[ -e ${marker} ] || { systemctl start etcd ${last}; }`);
    if (code !== 0) throw new Error(`${this.name}: Debian's default etcd did not start: ${stderr}`);
  }

  /**
   * Replaces etcd's binaries on this host with another version. A running member keeps its old binary until
   * it restarts.
   */
  async installEtcd(version: EtcdVersion): Promise<void> {
    const later = laterEtcd(version);
    await later?.provide();
    await sh(
      `from=$1 to=/proc/$2/root/usr/bin
      for program in etcd etcdctl etcdutl; do
        rm -f $to/$program
        if [ -e $from/$program ]; then cp $from/$program $to/; fi
      done`,
      [later === undefined ? "/usr/bin" : cached(later.name), `${await this.#leader()}`],
    );
  }

  /** Writes the page cache to the disk, as the kernel does within half a minute. */
  async flush(): Promise<void> {
    await sh('sync -f "$@"', this.#disks);
  }

  /** Kills every process, and drops the writes that were not flushed. Throws unless the host has a `blockDisk`. */
  async cutPower(): Promise<void> {
    // The disks stop first, because the exit of the last process unmounts the overlay, which flushes it.
    if (this.options.blockDisk && this.up()) await this.freeze(true);
    await this.#eachBlockDisk("cut the power", dropUnflushed);
    await this.kill();
    await Promise.all(this.#disks.map(remountBlockDisk));
  }

  /** The disks report an error, and the kernel makes them read-only until the next `cutPower`. */
  failDisks(): Promise<void> {
    return this.#eachBlockDisk("fail the disks", failBlockDisk);
  }

  /** Takes an image of the disks, as a hypervisor does of a running machine. */
  async saveImage(): Promise<void> {
    await this.freeze(true);
    await this.#eachBlockDisk("take an image", saveImage).finally(() => this.freeze(false));
  }

  /** Kills the host, and replaces its disks with the image of `saveImage`. */
  async restoreImage(): Promise<void> {
    await this.kill();
    await this.#eachBlockDisk("restore the image", restoreImage);
  }

  /** Kills all processes of the host at once. The page cache survives, so no write is lost. */
  async kill(): Promise<void> {
    if (!exists(this.#cgroup)) return;
    await Deno.writeTextFile(`${this.#cgroup}/cgroup.kill`, "1");
    await until(`${this.name}'s processes are gone`, () => !this.up());
    await Deno.writeTextFile(`${this.#cgroup}/cgroup.freeze`, "0");
  }

  up(): boolean {
    return exists(this.#cgroup) && event(this.#cgroup, "populated") === "1";
  }

  async freeze(frozen: boolean): Promise<void> {
    await Deno.writeTextFile(`${this.#cgroup}/cgroup.freeze`, frozen ? "1" : "0");
    const want = frozen ? "1" : "0";
    await until(
      `${this.name} is ${frozen ? "frozen" : "thawed"}`,
      () => event(this.#cgroup, "frozen") === want,
    );
  }

  async reboot(): Promise<void> {
    const before = await this.#leader();
    await this.on("systemctl reboot");
    await until(`${this.name} shuts down`, () => !exists(`/proc/${before}`), BOOT_S * 1000);
    await until(`${this.name} starts again`, () => this.#findLeader() !== undefined);
    await this.#greets();
  }

  /** Runs a `sh` script as root inside the host, without using its network or sshd. Throws on a timeout. */
  async on(script: string, options: OnOptions = {}): Promise<Finished> {
    const timeoutMs = options.timeoutMs ?? 60_000;
    const done = await run(
      ["timeout", "-s", "KILL", `${timeoutMs / 1000}`, ...await this.enter(), "sh", "-c", script],
      { timeoutMs: timeoutMs + 5_000, ...(options.stdin !== undefined && { stdin: options.stdin }) },
    );
    if (done.code === 137) throw new Error(`${this.name}: no end within ${timeoutMs} ms: ${script}`);
    return done;
  }

  /** Returns the command prefix that runs a program as root inside the host. */
  async enter(): Promise<string[]> {
    const env = ["/usr/bin/env", "-i", `PATH=${PATH}`, "HOME=/root", "LANG=C.UTF-8", "TERM=xterm"];
    return ["nsenter", "-t", `${await this.#leader()}`, "-m", "-u", "-i", "-n", "-p", "--", ...env];
  }

  /** The pid of the host's init process, as seen from this machine. */
  async #leader(): Promise<number> {
    if (!this.up()) throw new Error(`${this.name} is down: boot it first`);
    await until(`${this.name} has a PID 1`, () => this.#findLeader() !== undefined);
    return this.#findLeader() ?? 0;
  }

  #findLeader(): number | undefined {
    for (const part of ["box/payload/init.scope", "box/init.scope"]) {
      for (const pid of read(`${this.#cgroup}/${part}/cgroup.procs`).split("\n")) {
        if (/^NSpid:.*\t1$/m.test(pid && read(`/proc/${pid}/status`))) return Number(pid);
      }
    }
  }

  /** Resizes the host's disk to `size` MiB. With "none", no free space is left. */
  async room(size: number | "none"): Promise<void> {
    if (this.options.blockDisk) return await leaveRoom(this.#disk, size);
    await sh(
      `disk=$1 size=$2
      # Whoever writes meanwhile makes the disk larger than was read: read again.
      for try in 1 2 3 4 5 6 7 8 9 10; do
        if [ $2 = none ]; then size=$(df -k --output=used $disk | tail -n 1)k; fi
        if mount -o remount,size=\${size// } $disk; then exit 0; fi
      done; exit 1`,
      [this.#disk, size === "none" ? size : `${size}m`],
    );
  }
}

const cgroupMount = (place: Place): string =>
  place.cgroup.slice(0, place.cgroup.lastIndexOf("/quorate-lab/"));

function event(cgroup: string, name: string): string | undefined {
  return new RegExp(`^${name} (.*)$`, "m").exec(read(`${cgroup}/cgroup.events`))?.[1];
}

/**
 * Reads a file, or returns "" if it does not exist, because processes and cgroups can disappear at any time.
 */
function read(path: string): string {
  try {
    return Deno.readTextFileSync(path);
  } catch {
    return "";
  }
}
