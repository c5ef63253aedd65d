/**
 * The paths and names that a lab uses on this machine. All are derived from the lab's name.
 *
 * @module
 */

/** The folder of running labs, with one subfolder and one lock file for each lab. */
export const RUN = "/run/quorate-lab";
/** The cache of unpacked packages, which outlives the labs. */
export const CACHE = "/var/cache/quorate-lab";
/** The name that stands for the management side wherever a host name is expected. */
export const MGMT = "mgmt";
/** The name that stands for the clients' side of the network. No host can have this name. */
export const CLIENTS = ".clients";

export interface Place {
  readonly name: string;
  /** The lab's tmpfs, with the prepared layer, the SSH client's files, and a folder for each host. */
  readonly root: string;
  readonly client: string;
  /** The file on which the lab's owner holds a flock for as long as it lives. */
  readonly lock: string;
  /** A file that exists if the lab should outlive the process that started it. */
  readonly kept: string;
  readonly cgroup: string;
  /**
   * The first three bytes of the lab's addresses. Labs have separate networks, so two labs can use the same
   * addresses.
   */
  readonly subnet: string;
  /** The same for the hosts that do not fit into the first subnet. */
  readonly secondSubnet: string;
  /** The namespace with the bridge. */
  readonly bridge: string;
  netns(host: string): string;
  disk(host: string): string;
}

const VALID = /^[a-z][a-z0-9-]{0,12}$/;

export function placeOf(name: string): Place {
  checkName("lab", name);
  const root = `${RUN}/${name}`;
  const byte = [...name].reduce((sum, c) => (sum * 31 + c.charCodeAt(0)) % 251, 7);
  return {
    name,
    root,
    client: `${root}/client`,
    lock: `${root}.lock`,
    kept: `${root}/kept`,
    cgroup: `${cgroupRoot()}/quorate-lab/${name}`,
    subnet: `10.90.${byte}`,
    secondSubnet: `10.91.${byte}`,
    bridge: `ql.${name}..br`,
    netns: (host) => `ql.${name}.${host}`,
    disk: (host) => `${root}/hosts/${host}`,
  };
}

/**
 * Throws if the name is invalid. A name has at most 13 characters, because a host's name is also used for its
 * bridge port.
 */
export function checkName(kind: "lab" | "host", name: string): void {
  if (!VALID.test(name) || name === MGMT) {
    throw new TypeError(
      `Cannot name a ${kind} "${name}": it must match ${VALID.source} and not be "${MGMT}"`,
    );
  }
}

/** The root of the cgroup v2 hierarchy, which has a separate mount point on a hybrid machine. */
export function cgroupRoot(): string {
  for (const root of ["/sys/fs/cgroup/unified", "/sys/fs/cgroup"]) {
    if (exists(`${root}/cgroup.procs`)) return root;
  }
  throw new Error("The lab needs cgroup v2: mount it, e.g. `mount -t cgroup2 none /sys/fs/cgroup/unified`");
}

export function exists(path: string): boolean {
  try {
    Deno.lstatSync(path);
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    throw error;
  }
}
