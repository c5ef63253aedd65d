/**
 * Clones of machines, and a count of the connections that reach the original cluster.
 *
 * @module
 */
import { provide } from "../../hosts/setup.ts";
import { must } from "../../hosts/process.ts";
import { Monitors } from "../ceph_kit.ts";
import { Controllers } from "../kafka_kit.ts";
import type { Managed } from "../managed.ts";

const SETTINGS = ["/etc/default/etcd", "/etc/zookeeper/quorate", "/etc/kafka", "/etc/ceph"];

/** The host `to` gets the data, the settings and the marks of `from`, and keeps its own address and machine id. */
export async function clone(
  site: Managed,
  from: string,
  to: string,
  morePaths: readonly string[] = [],
): Promise<void> {
  const { lab } = site;
  const paths = [
    site.dataOn(from),
    ...SETTINGS,
    ...morePaths,
    "/etc/systemd/system",
    `$(systemctl show -p FragmentPath --value ${site.unitOn(from)})`,
    "/var/lib/quorate",
    "/etc/passwd",
    "/etc/group",
  ];
  // The files must be from one moment, as in a hypervisor's snapshot.
  const unit = site.unitOn(from);
  const image = await lab.must(
    from,
    `systemctl kill -s STOP ${unit}
    tar -cS $(realpath -m ${paths.join(" ")}) 2>/dev/null | gzip -1 | base64
    systemctl kill -s CONT ${unit}`,
  );
  await lab.must(to, "base64 -d | tar -xzp --numeric-owner -C /", { stdin: image });
  // A copy of a whole disk keeps the id of its file system, so make the latch match the clone's disk.
  await lab.must(to, 'sed -i "s/^fsId=.*/fsId=$(stat -f -c %i /var/lib)/" /var/lib/quorate/*/latch');
  await lab.must(to, "systemctl daemon-reload");
  // Quorate never changes the listeners in an existing file of Kafka, so the clone's provisioning has to.
  if (site instanceof Controllers) {
    await lab.must(
      to,
      `sed -i /listeners=/s/${site.address(from)}:/${site.address(to)}:/g ${site.properties}`,
    );
  }
}

/** The keys of `site.note` on a clone, whose member has the name of `original`. */
export async function notedOnClone(
  site: Managed,
  host: string,
  original: string,
): Promise<ReadonlySet<string>> {
  if (!(site instanceof Monitors)) return await site.noted(host);
  // The driver expects the monitor's key in a directory that is named after the host.
  await site.lab.must(host, `ln -s ${site.dataOn(original)} ${site.dataOn(host)}`);
  try {
    return await site.noted(host);
  } finally {
    await site.lab.must(host, `rm ${site.dataOn(host)}`);
  }
}

/** Starts counting the connections from `sources` to `hosts`. Returns a function that reads the count. */
export async function countConnections(
  site: Managed,
  sources: readonly string[],
  hosts: readonly string[],
): Promise<() => Promise<number>> {
  await provide({ iptables: "counts connections between hosts" });
  const firewall = (host: string, ...words: readonly string[]): Promise<string> =>
    must(["ip", "netns", "exec", `ql.${site.lab.name}.${host}`, "iptables", "-w", ...words]);
  const addresses = sources.map((source) => site.address(source)).join();
  for (const host of hosts) await firewall(host, "-A", "INPUT", "-s", addresses, "-p", "tcp", "--syn");
  return async () => {
    const tables = await Promise.all(hosts.map((host) => firewall(host, "-nvxL", "INPUT")));
    return (tables.join("").match(/^ *\d+/gm) ?? []).reduce((sum, packets) => sum + Number(packets), 0);
  };
}
