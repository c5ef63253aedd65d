/**
 * The table of latent conditions, which are faults that already exist when the events begin. Each entry
 * verifies that its condition holds, and throws otherwise. Its removal must also work on a host that has
 * rebooted or got a new disk since.
 *
 * @module
 */
import assert from "node:assert/strict";
import { cached, type Lab, laterEtcd, laterZooKeeper } from "../hosts/mod.ts";
import { sh } from "../hosts/process.ts";
import { provide } from "../hosts/setup.ts";
import { change, removedBy } from "./host_scripts.ts";
import { mistakes } from "./operator_mistakes.ts";
import { type Scene, Skip, type Table, type Value } from "./types.ts";

const DAY_S = 86_400;

const peersOf = (scene: Scene, host: string): readonly string[] =>
  scene.members().filter((name) => name !== host);

// Disks

/** A small disk, because the filler file on a tmpfs takes up memory. */
const SMALL_DISK = { diskMiB: 1024 };

/** Fills the file system of `path`, except for `leftMiB`. Returns the path of the filler. */
async function fill(scene: Scene, host: string, path: string, leftMiB: number): Promise<string> {
  const mount = await scene.lab.must(host, `findmnt -n -o TARGET -T ${path}`);
  // The mount point may be a data directory. A filler outside lost+found would then be a second fault, and
  // would move with the data.
  const folder = mount === "/" ? "/var/log" : `${mount}/lost+found`;
  const filler = `${folder}/old.log`;
  const free = `$(($(stat -f -c '%a * %S' ${mount})))`;
  removedBy(scene, host, `rm -f ${filler}`, { mayStop: true });
  const size = `$((${free} - ${Math.max(leftMiB, 1)} * 1048576))`;
  await scene.lab.must(host, `mkdir -p -m 700 ${folder} && fallocate -l ${size} ${filler}`);
  // A flush releases the blocks that ext4 has reserved for pending writes.
  if (leftMiB === 0) {
    await scene.lab.on(host, `for _ in 1 2 3; do cat /dev/zero >>${filler}; sync -f ${mount}; done`);
  }
  await scene.lab.flush(host);
  const left = Number(await scene.lab.must(host, `echo ${free}`));
  assert.ok(left < (leftMiB + 1) * 2 ** 20, `${mount} on ${host} still has ${left} bytes free`);
  return filler;
}

/** Whether the host's disk has failed. Only `Lab.cutPower` mounts it again, as every real boot does. */
export const isReadOnly = async (lab: Lab, host: string): Promise<boolean> =>
  /Read-only/.test((await lab.on(host, "touch /var/log/probe")).stderr);

const dataOf = ({ cluster }: Scene, host: string): string => cluster.dataDirs(host).at(-1) ?? "/";

/** Writes more data than any service has preallocated for its database. */
const load = (scene: Scene, host: string, kib = 4096): Promise<void> =>
  scene.cluster.load(peersOf(scene, host)[0] ?? host, kib);

const disks: Table = {
  // This needs the full-size disk, because on a small disk the log that RocksDB releases at a stop would free
  // several percent.
  "disk-nearly-full": {
    aimed: true,
    happen: async (scene, host) => void await fill(scene, host, dataOf(scene, host), 30),
  },
  // Fills the system disk, which holds Quorate's marks. The data is there too, unless the set-up has a
  // separate data disk.
  "disk-full": {
    aimed: true,
    lab: SMALL_DISK,
    async happen(scene, host) {
      await fill(scene, host, "/", 0);
      await load(scene, host);
    },
  },
  // Fills the disk of the data or its log. Like a disk that fills slowly, it has a free block now and then.
  "data-disk-filling": {
    aimed: true,
    lab: SMALL_DISK,
    async happen(scene, host) {
      const filler = await fill(scene, host, dataOf(scene, host), 0);
      await load(scene, host, 512);
      await scene.lab.must(host, `truncate -s -4096 ${filler}`);
      await load(scene, host, 512);
    },
  },
  // Keeps the log's disk full. A ZooKeeper server then leaves and rejoins every few seconds.
  "log-disk-full": {
    aimed: true,
    lab: SMALL_DISK,
    async happen(scene, host) {
      await fill(scene, host, dataOf(scene, host), 0);
      await load(scene, host);
    },
  },
  "disk-read-only": {
    aimed: true,
    lab: { blockDisk: true },
    async happen(scene, host) {
      const { lab } = scene;
      const remove = async () => {
        if (!await isReadOnly(lab, host)) return;
        await lab.cutPower(host);
        await lab.boot(host);
      };
      scene.fault({ hosts: [host], remove });
      await lab.failDisks(host);
      assert.ok(await isReadOnly(lab, host), `the disk of ${host} is still writable`);
    },
  },
  // Each flush of the server takes 300 ms. A throttle of the device would need a cgroup controller that hosts do not have.
  "slow-disk": {
    aimed: true,
    fits: ({ setUp }) => setUp.version !== "18.2" && setUp.start !== "script",
    prepare: () => provide({ strace: "delays the flushes of a server" }),
    async happen(scene, host) {
      const flushes = "fsync,fdatasync";
      const unit = `[Service]
ExecStart=/bin/sh -c 'exec strace -f -o /run/slow-disk -e trace=${flushes} -e inject=${flushes}:delay_enter=300ms -p $$(pgrep -xo ${scene.cluster.process})'
Restart=always
RestartSec=2
[Install]
WantedBy=multi-user.target`;
      removedBy(scene, host, "systemctl disable -q --now slow-disk || :");
      await scene.lab.must(host, "cat >/etc/systemd/system/slow-disk.service", { stdin: unit });
      await change(scene, host, "systemctl enable -q --now slow-disk");
      await scene.lab.awaits(host, "grep -q DELAYED /run/slow-disk");
    },
  },
  // A virtual machine is rolled back, together with Quorate's marks.
  "stale-disk-image": {
    aimed: true,
    lab: { blockDisk: true },
    async happen(scene, host) {
      const { lab } = scene;
      scene.fault({ hosts: [host], losesData: true });
      await lab.saveImage(host);
      await change(scene, host, "touch /var/log/after-image");
      assert.ok(await scene.writesContinue(), "no write was acknowledged after the image");
      await lab.bootFromImage(host);
      await lab.must(host, "[ ! -e /var/log/after-image ]");
    },
  },
};

// Certificates

/**
 * A condition with certificates that expire in `seconds`. With "misplaced", one host gets the certificate of
 * another host. `Cluster.reissue` verifies the date.
 */
const certificates = (seconds: number, where: "one" | "all" | "misplaced"): Value => ({
  ...(where !== "all" && { aimed: true }),
  needs: ["certificates"],
  async happen(scene, host) {
    const hosts = where === "all" ? scene.members() : [host];
    const owner = where === "misplaced" ? peersOf(scene, host)[0] : undefined;
    const reissue = async (name: string, lifetime: number, owner?: string) => {
      assert.ok(scene.cluster.reissue);
      await scene.cluster.reissue(name, lifetime, owner);
      await scene.lab.flush(name);
    };
    const invocation = (name: string) => `systemctl show -p InvocationID ${scene.cluster.unit(name)}`;
    // One fault for each host, because a host that is gone for good must not keep the others from their renewal.
    for (const name of hosts) {
      const first = await scene.lab.must(name, invocation(name));
      const remove = async () => {
        await reissue(name, 365 * DAY_S);
        // ZooKeeper keeps using the certificate that it has started with, so docs/certificates.md asks for a
        // restart.
        if (scene.scenario.service !== "zookeeper") return;
        const restart = `systemctl try-restart ${scene.cluster.unit(name)}`;
        await scene.lab.on(name, `[ "$(${invocation(name)})" = ${first} ] || ${restart}`, {
          timeoutMs: 200_000,
        });
      };
      scene.fault({
        hosts: [name],
        remove,
        ...seconds > 0 && { strikesAt: Date.now() + (seconds - 1) * 1000 },
      });
    }
    for (const name of hosts) await reissue(name, seconds, owner);
  },
});

// Clocks

const OFFSET = "/etc/clock-offset";
const LIBRARY = "/usr/local/lib/faketime.so";
/** With the tcmalloc of Debian 13, libfaketime crashes ceph-mon before `main`. These libraries put the standard allocator first. */
const WITHOUT_TCMALLOC = ":libstdc++.so.6:libc.so.6";
const fakeTime = (process: string): string =>
  `LD_PRELOAD=${LIBRARY}${process === "ceph-mon" ? WITHOUT_TCMALLOC : ""} ` +
  `FAKETIME_TIMESTAMP_FILE=${OFFSET} FAKETIME_CACHE_DURATION=1 ` +
  "FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 FAKETIME_DISABLE_SHM=1 NO_FAKE_STAT=1";

/**
 * All hosts share the machine's clock, so libfaketime gives `date` and the server another time. It cannot do that for Go, which
 * does not ask libc, nor in a container. There only the scripts on the host see the skew.
 */
const clock = (seconds: number): Value => ({
  aimed: true,
  prepare: () => provide({ libfaketime: "gives a host's programs another time" }),
  async happen(scene, host) {
    const { lab, cluster } = scene;
    const library = (await sh("ls /usr/lib/*/faketime/libfaketimeMT.so.1")).trim();
    removedBy(scene, host, `echo +0 >${OFFSET}.new && mv ${OFFSET}.new ${OFFSET}`);
    await lab.must(host, `cat >${LIBRARY}`, { stdin: await Deno.readFile(library) });
    await lab.shadow(host, "date", `#!/bin/sh\n${fakeTime("date")} exec /usr/bin/date "$@"\n`);
    const skew = await change(
      scene,
      host,
      `printf '%+d\\n' ${seconds} >${OFFSET}; echo $(($(date +%s) - $(/usr/bin/date +%s)))`,
    );
    assert.ok(Math.abs(Number(skew) - seconds) < 10, `the clock of ${host} is off by ${skew} s`);
    if (cluster.process === "etcd" || scene.scenario.setUp.layout === "container") return;
    const unit = cluster.unit(host);
    const folder = `/etc/systemd/system/${unit}.d`;
    const environment = fakeTime(cluster.process);
    await change(
      scene,
      host,
      `mkdir -p ${folder}; printf '[Service]\\nEnvironment=%s\\n' '${environment}' >${folder}/clock.conf
      systemctl daemon-reload; systemctl restart ${unit}`,
    );
    // A server that crashes at its start has loaded the library too, but never listens.
    await lab.awaits(
      host,
      `pid=$(pgrep -xo ${cluster.process}) && grep -q ${LIBRARY} /proc/$pid/maps && ss -Hltnp | grep -q "pid=$pid,"`,
    );
    await scene.writesContinue();
  },
});

// Networks

const connects = async ({ lab }: Scene, from: string, to: string, seconds: number): Promise<boolean> =>
  (await lab.on(from, `timeout ${seconds} bash -c ': </dev/tcp/${to}/22'`)).code === 0;

const networks: Table = {
  "slow-link": {
    aimed: true,
    async happen(scene, host) {
      const { lab } = scene;
      scene.fault({ hosts: [host], remove: () => lab.limitLink(host) });
      await lab.limitLink(host, 1000);
      const began = performance.now();
      await lab.ssh(`root@${host}`, "head -c 150000 /dev/urandom");
      assert.ok(performance.now() - began > 1000, `the link of ${host} is faster than its limit`);
    },
  },
  // The host receives packets from the other members, but its own packets do not reach them.
  "one-way-network": {
    aimed: true,
    async happen(scene, host) {
      const peers = peersOf(scene, host);
      scene.fault({ hosts: [host], remove: () => scene.lab.heal(host) });
      for (const peer of peers) await scene.lab.cutOneWay(host, peer);
      assert.ok(!await connects(scene, host, peers[0] ?? "", 1), `${host} still reaches its peers`);
    },
  },
  // A new firewall rule, which has no effect until a peer has to connect again.
  "inbound-blocked": {
    aimed: true,
    async happen(scene, host) {
      const [peer = ""] = peersOf(scene, host);
      scene.fault({ hosts: [host], remove: () => scene.lab.blockInbound(host, false) });
      await scene.lab.blockInbound(host, true);
      assert.deepEqual([await connects(scene, peer, host, 1), await connects(scene, host, peer, 20)], [
        false,
        true,
      ]);
    },
  },
};

// Binaries

/** The server's binary, and for Java the jars of ZooKeeper. */
const BINARIES =
  `readlink /proc/$pid/fd/* | grep -E '/zookeeper(-jute)?(-[0-9.]+)?\\.jar$' || readlink /proc/$pid/exe`;

/** Replaces each binary by a rename, as a package manager does. The server keeps running the old binary. */
const binary = (content: (scene: Scene, file: string) => Promise<Uint8Array | string>): Value => ({
  aimed: true,
  fits: ({ setUp }) => setUp.layout !== "container",
  async happen(scene, host) {
    const files = [...new Set((await change(scene, host, BINARIES)).split("\n"))];
    if ((await scene.lab.on(host, `ls ${files.join(" ")}`)).code !== 0) {
      throw new Skip("the binary is not on the host");
    }
    const former = (file: string) => `/var/backups/${file.replaceAll("/", "_")}`;
    // An upgrade may have replaced or deleted the file since, or may need exactly this content.
    const isWanted = content === newer && scene.scenario.events.includes("upgrade");
    const putBack = (file: string) =>
      `if [ ${file} -ef ${former(file)}.new ]; then mv ${former(file)} ${file}; fi`;
    removedBy(scene, host, isWanted ? ":" : files.map(putBack).join(" && "));
    for (const file of files) {
      const replace = `set -e; cp -p ${file} ${
        former(file)
      }; cat >${file}.new; chmod --reference=${file} ${file}.new
        ln ${file}.new ${former(file)}.new; mv ${file}.new ${file}`;
      await scene.lab.must(host, replace, { stdin: await content(scene, file) });
      await change(scene, host, `! cmp -s ${file} ${former(file)}`);
    }
  },
});

/** Returns the same binary from the next minor version. */
async function newer({ scenario }: Scene, file: string): Promise<Uint8Array> {
  const later = scenario.service === "etcd" ? laterEtcd("3.5") : laterZooKeeper("3.9");
  assert.ok(later);
  await later.provide();
  const name = scenario.service === "etcd"
    ? "etcd"
    : file.includes("-jute")
    ? "zookeeper-jute.jar"
    : "zookeeper.jar";
  return await Deno.readFile(`${cached(later.name)}/${name}`);
}

export const conditions: Table = {
  ...disks,
  ...networks,
  ...mistakes,
  "certificate-expiring": certificates(30, "one"),
  "certificate-expired": certificates(-3600, "one"),
  "all-certificates-expired": certificates(-3600, "all"),
  // Source: https://github.com/kubernetes/kubernetes/issues/118216
  "certificate-of-other-host": {
    ...certificates(365 * DAY_S, "misplaced"),
    fits: ({ setUp }) => setUp.tls !== "shared-certificate",
  },
  "clock-behind": clock(-20),
  "clock-ahead": clock(600),
  "frozen-process": {
    aimed: true,
    // Not with a wrapper script, because `pgrep` would find the script instead of the server.
    fits: ({ setUp }) => setUp.start !== "script",
    async happen(scene, host) {
      const server = `$(pgrep -xo ${scene.cluster.process})`;
      removedBy(scene, host, `kill -CONT ${server} || :`);
      await scene.lab.must(host, `kill -STOP ${server}`);
      await scene.lab.awaits(host, `grep -q '^State:.T' /proc/${server}/status`);
    },
  },
  "dead-spare": {
    fourthHost: "spare",
    afterAdoption: true,
    async happen(scene) {
      scene.fault({ hosts: ["n4"], hostsDown: true, remove: () => scene.lab.boot("n4") });
      await scene.lab.kill("n4");
      assert.ok(!await connects(scene, "n1", "n4", 1), "the spare still answers");
    },
  },
  // An installation was interrupted by a crash.
  "binary-empty": binary(() => Promise.resolve("")),
  // An unattended upgrade, without a restart.
  "binary-newer": {
    ...binary(newer),
    fits: ({ setUp }) => setUp.layout !== "container" && ["3.4", "3.8"].includes(setUp.version ?? ""),
  },
};
