/**
 * Set-ups of ZooKeeper.
 *
 * @module
 */
import { parseDocument } from "yaml";
import { installContainers } from "../hosts/containers.ts";
import { debianPackages, installTls, type Lab, type OnOptions, type ZooKeeperVersion } from "../hosts/mod.ts";
import { beginZooKeeper, FIRST, TheirZooKeeper } from "../lab/adopt_zookeeper.ts";
import { connect, filled, type Fleet, type SetUp, write } from "./files.ts";

export interface ZooKeeperFleet extends Fleet {
  readonly zookeeper: ZooKeeperVersion;
  /** The owner of the data. @default "zookeeper" */
  readonly user?: string;
  /** Additional options that the operator passes to `init`, as `NAME=VALUE`. */
  readonly options?: readonly string[];
  /** The settings that the operator adds under `settings:`, as `init` advises. */
  readonly settings?: Readonly<Record<string, string>>;
  /** @default 2181 */
  readonly clientPort?: number;
  /**
   * If clients need TLS: a PEM file with the key, the certificate and the CA. `prepare` and `network` create
   * it.
   */
  readonly clientPem?: string;
  /** If clients must log in: a JAAS file, which `network` creates. */
  readonly clientJaas?: string;
  /**
   * If true, certificates are installed in `/etc/etcd/tls` on the hosts, and in `tls` in the operator's
   * folder (see test/hosts/tls.ts).
   */
  readonly tls?: boolean;
  /** A further package of Debian, which is unpacked on the hosts. */
  readonly package?: string;
}

const onAll = (lab: Lab, script: string, options: OnOptions = {}): Promise<unknown> =>
  Promise.all(lab.hosts.map(({ name }) => lab.must(name, script, options)));

/** The lab hides this program. Without it, a package that has only an init script gets no unit. */
const SYSV_GENERATOR = "/usr/lib/systemd/system-generators/systemd-sysv-generator";

async function unpackOnAll(lab: Lab, name: string): Promise<void> {
  await onAll(lab, `cat >${SYSV_GENERATOR} && chmod 755 ${SYSV_GENERATOR}`, {
    stdin: await Deno.readFile(SYSV_GENERATOR),
  });
  const [, file = ""] = (await debianPackages(`${lab.dir}/packages`, name)).trim().split(/ +/);
  await onAll(lab, "cat >/tmp/more.deb && dpkg -x /tmp/more.deb /", { stdin: await Deno.readFile(file) });
}

export async function setUpZooKeeper(name: string, fleet: ZooKeeperFleet, hosts = 5): Promise<SetUp> {
  const { at = "@ADDRESS@", user = "zookeeper", options = [], settings } = fleet;
  const site = await TheirZooKeeper.up(`f${name.replaceAll("-", "").slice(-7)}`, hosts, {
    zookeeper: fleet.zookeeper,
    at: (lab, host) => filled(at, host, lab),
    ...(fleet.clientPort === undefined ? {} : { clientPort: fleet.clientPort }),
    ...(fleet.clientPem === undefined ? {} : { clientPem: fleet.clientPem }),
    ...(fleet.clientJaas === undefined ? {} : { clientJaas: fleet.clientJaas }),
  });
  try {
    if (fleet.tls) await installTls(site.lab);
    await connect(site, fleet);
    if (fleet.container !== undefined) {
      await installContainers(site.lab, fleet.container, "zookeeper");
      await onAll(site.lab, "rm /usr/bin/java /usr/share/java/zookeeper*.jar");
    }
    if (fleet.package !== undefined) await unpackOnAll(site.lab, fleet.package);
    await write(site.lab, name, fleet, user);
  } catch (error) {
    await site.lab.down();
    throw error;
  }
  return {
    site,
    begin: () => beginZooKeeper(site, fleet.unit),
    adoption: { ...FIRST, more: options.flatMap((o) => ["--option", o]) },
    follow: async () => {
      if (settings === undefined) return;
      const config = parseDocument(await Deno.readTextFile(site.config));
      for (const [key, value] of Object.entries(settings)) {
        config.setIn(["services", site.plugin, "options", "settings", key], value);
      }
      await Deno.writeTextFile(site.config, config.toString({ lineWidth: 0 }));
      await site.apply();
    },
  };
}
