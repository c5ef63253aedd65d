/**
 * Provides the Debian system that the hosts are built from. It is this machine's own system, or another
 * release that is unpacked once for each machine and runs only on the hosts.
 *
 * @module
 */
import { cached, ONE_AT_A_TIME } from "./later.ts";
import { exists } from "./place.ts";
import { sh } from "./process.ts";
import { provide } from "./setup.ts";

/** Debian 13, and Debian 14 while it is in testing. */
export type Release = "trixie" | "forky";

export const isRelease = (text: string): text is Release => text === "trixie" || text === "forky";

/** The packages that a host needs, and that release's etcd. */
const PACKAGES = ["systemd", "systemd-sysv", "dbus", "libpam-systemd", "openssh-server", "sudo", "iproute2"]
  .concat("procps", "openssl", "etcd-server", "etcd-client");

/**
 * Ceph's packages are listed individually, because Debian 13's `ceph-mon` needs `ceph-base` but does not
 * depend on it.
 */
const CEPH: Readonly<Record<string, string>> = {
  "ceph-mon": "the hosts' Ceph monitor, its unit and its user",
  "ceph-base": "monmaptool, and plugins that the monitor loads",
  "ceph-common": "the hosts' ceph",
};

const UNPACK = `${ONE_AT_A_TIME}
  to=$1 release=$2 packages=$3
  if [ -e $to ]; then exit 0; fi
  rm -rf $to.part; mkdir -p $to.part
  # The script of sid serves every release, also one that this debootstrap does not know by name.
  debootstrap --variant=minbase --include=$packages $release $to.part http://deb.debian.org/debian sid >$to.log 2>&1 ||
    { tail -n 20 $to.log >&2; exit 1; }
  rm -rf $to.log $to.part/var/cache/apt/archives/*.deb $to.part/var/lib/apt/lists/*
  mv -T $to.part $to`;

/**
 * Returns the root folder of that release, or of this machine's own system. If the files cannot be fetched,
 * throws an error that says what to do.
 */
export async function provideSystem(release?: Release, ceph = false): Promise<string> {
  if (release === undefined) {
    if (ceph) await provide(CEPH);
    return "/";
  }
  const to = cached(ceph ? `${release}-ceph` : release);
  if (exists(to)) return to;
  const packages = [...PACKAGES, ...ceph ? Object.keys(CEPH) : []];
  await provide({ debootstrap: `unpacks Debian's ${release}, of which the hosts are made` });
  console.error(`lab: unpacking Debian's ${release} into ${to}, once (a minute)`);
  await sh(UNPACK, [to, release, packages.join(",")], { timeoutMs: 900_000 }).catch((error: Error) => {
    throw new Error(
      `Cannot unpack Debian's ${release}: put its files, with ${packages.join(" ")}, ` +
        `into ${to} by hand, then start again\n${error.message}`,
    );
  });
  return to;
}
