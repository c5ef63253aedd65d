/**
 * Installs what the lab needs on this machine, and starts none of it.
 *
 * @module
 */
import { ONE_AT_A_TIME } from "./later.ts";
import { CACHE, exists } from "./place.ts";
import { must, run, sh } from "./process.ts";
import {
  type EtcdVersion,
  type KafkaVersion,
  laterEtcd,
  laterKafka,
  laterZooKeeper,
  type ZooKeeperVersion,
} from "./versions.ts";

/**
 * The Debian packages that the lab needs, each with its purpose. The hosts see this machine's files, so their
 * packages are included.
 */
const PACKAGES: Readonly<Record<string, string>> = {
  "systemd-container": "systemd-nspawn boots the hosts",
  "iproute2": "network namespaces",
  "openssh-server": "the hosts' sshd",
  "openssh-client": "keys",
  "openssl": "certificates",
  "sudo": "the hosts' ops user",
  "dbus": "the hosts' systemctl",
  "etcd-server": "the hosts' etcd, its unit and its user",
  "etcd-client": "the hosts' etcdctl",
  "python3-minimal": "the service of examples/metad",
  "libpython3-stdlib": "its HTTP",
};

/**
 * The packages for hosts that run ZooKeeper. With Java they take a third of a gigabyte, so they are installed
 * only when needed.
 */
const ZOOKEEPER: Readonly<Record<string, string>> = {
  "zookeeper": "the hosts' ZooKeeper, its user and its shell; it brings no unit, so nothing is started",
  "openjdk-17-jre-headless": "ZooKeeper's Java",
};

const KAFKA: Readonly<Record<string, string>> = {
  "maven": "fetches Kafka's jars",
  "openjdk-17-jre-headless": "Kafka's Java",
};

const INOTIFY = 4096;

/**
 * Prepares this machine for hosts with these services. On a failure, throws an error that says what to do.
 */
export async function setup(
  etcd: EtcdVersion = "3.4",
  zookeeper?: ZooKeeperVersion,
  kafka?: KafkaVersion,
): Promise<void> {
  if (Deno.build.os !== "linux") throw new Error("The lab needs Linux (namespaces, mounts, cgroups)");
  if (Deno.uid() !== 0) throw new Error("The lab needs root (namespaces, mounts, cgroups): run it with sudo");
  if (!exists("/usr/bin/apt-get")) {
    throw new Error("The lab needs Debian 12 (apt-get): its hosts are made of it");
  }
  await provide({
    ...PACKAGES,
    ...(zookeeper === undefined ? {} : ZOOKEEPER),
    ...(zookeeper === "3.10" ? { maven: "fetches ZooKeeper's jars" } : {}),
    ...(kafka === undefined ? {} : KAFKA),
  });
  allowInotify();
  const later = laterEtcd(etcd);
  if (later === undefined) await checkOwnEtcd();
  else await later.provide();
  await laterZooKeeper(zookeeper)?.provide();
  await laterKafka(kafka)?.provide();
}

/**
 * Installs the missing Debian packages, and reports that. `wanted` maps each package to its purpose. Throws
 * if the installation fails.
 */
export async function provide(wanted: Readonly<Record<string, string>>): Promise<void> {
  const packages = await missingOf(Object.keys(wanted));
  if (packages.length === 0) return;
  say(`lab: installing on this machine, without starting anything:`);
  for (const name of packages) say(`  ${name}: ${wanted[name]}`);
  await install(packages);
  const still = await missingOf(packages);
  if (still.length > 0) {
    throw new Error(`Still not installed: ${still.join(" ")}: install by hand, then start again`);
  }
}

async function missingOf(packages: readonly string[]): Promise<string[]> {
  using _ = await pauseInstallations();
  const { stdout } = await run(["dpkg-query", "-W", "-f=${Package} ${db:Status-Status}\n", ...packages]);
  const there = new Set(stdout.split("\n"));
  return packages.filter((name) => !there.has(`${name} installed`));
}

/**
 * Unpacks one program from a Debian package into the cache, without installing the package, which may include
 * a daemon.
 */
export async function unpacked(name: string, from: string): Promise<string> {
  const to = `${CACHE}/${name}`;
  if (exists(to)) return to;
  say(`lab: fetching ${name} of Debian's ${from} into ${CACHE}`);
  const script = `${ONE_AT_A_TIME}
    if [ -e $1 ]; then exit 0; fi
    work=$(mktemp -d); trap 'rm -rf $work' EXIT
    cd $work
    apt-get download -qq $2 || { apt-get update -qq; apt-get download -qq $2; }
    dpkg -x $2_*.deb tree
    mkdir -p "$(dirname $1)"; cp tree/usr/bin/$3 $1.part; mv $1.part $1`;
  await sh(script, [to, from, name], { timeoutMs: 300_000 });
  return to;
}

const INSTALLING = "/run/lock/quorate-lab-install";

/**
 * Waits for a running installation, and delays new ones until the result is disposed. Hosts are made of this machine's files, so a
 * lab must not copy its users and folders while dpkg changes them.
 */
export async function pauseInstallations(): Promise<Disposable> {
  const file = await Deno.open(INSTALLING, { create: true, write: true });
  await file.lock(false);
  return file;
}

/**
 * Installs packages. A `policy-rc.d` that exits with 101 keeps them from starting their services on this
 * machine.
 */
async function install(packages: readonly string[]): Promise<void> {
  const script = `exec 9>${INSTALLING}; flock 9
    policy=/usr/sbin/policy-rc.d
    if [ -e $policy ]; then mv $policy $policy.quorate-lab; fi
    trap 'rm -f $policy; if [ -e $policy.quorate-lab ]; then mv $policy.quorate-lab $policy; fi' EXIT
    printf '#!/bin/sh\\nexit 101\\n' >$policy
    chmod 755 $policy
    export DEBIAN_FRONTEND=noninteractive
    apt-get install -qq -y --no-install-recommends -o DPkg::Lock::Timeout=300 "$@" ||
      { apt-get update -qq && apt-get install -qq -y --no-install-recommends -o DPkg::Lock::Timeout=300 "$@"; }`;
  await sh(script, packages, { timeoutMs: 900_000 }).catch((error: Error) => {
    throw new Error(
      `Cannot install ${packages.join(" ")}: do it by hand, then start again\n${error.message}`,
    );
  });
}

/**
 * Raises the limit of inotify instances. A host's systemd uses about five, so 24 hosts would exhaust root's
 * usual limit of 128.
 */
function allowInotify(): void {
  const file = "/proc/sys/fs/inotify/max_user_instances";
  if (Number(Deno.readTextFileSync(file)) >= INOTIFY) return;
  say(`lab: raising ${file} to ${INOTIFY} until this machine's next boot, for the hosts' systemd`);
  Deno.writeTextFileSync(file, `${INOTIFY}`);
}

async function checkOwnEtcd(): Promise<void> {
  const version = await must(["etcd", "--version"]);
  if (!version.startsWith("etcd Version: 3.4.")) {
    throw new Error(`Hosts with etcd 3.4 need Debian 12's etcd-server; here is ${version.split("\n")[0]}`);
  }
}

const say = (line: string) => console.error(line);
