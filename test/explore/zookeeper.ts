/**
 * ZooKeeper ensembles that were built without Quorate, with ZooKeeper's Java library as the client.
 *
 * @module
 */
import { type Lab, labUp, until } from "../hosts/mod.ts";
import { THREE } from "../drivers/driver.ts";
import { shareClasses } from "../drivers/clients/java.ts";
import { type ZooKeeperAccess, ZooKeeperDriver } from "../drivers/zookeeper.ts";
import { crashLoop } from "./events.ts";
import type { Cluster, Service, Setting } from "./types.ts";
import * as setUps from "./zookeeper_set_ups.ts";

export const zookeeper: Service = {
  share: 11,
  dimensions: setUps.dimensions,
  events: { "crash-loop": crashLoop },
  // The lab builds one image, and Quorate does not change the members of containers.
  allows: ({ layout, version, membership, security }) =>
    layout !== "container" || (version === "3.8" && membership === "static" && security === "none"),
  traits: (setUp) => [
    ...(setUps.hasCertificates(setUp) ? ["certificates"] as const : []),
    ...(setUps.canUpgrade(setUp) ? ["upgrade"] as const : []),
    ...(setUp.layout === "container" ? ["container"] as const : []),
  ],
  async up(needs, setUp) {
    const places = setUps.placesOf(setUp);
    const lab = await labUp({
      ...needs,
      zookeeper: setUp.version === "3.9" ? "3.9" : "3.8",
      disks: places.disks,
    });
    await setUps.install(lab, setUp, places);
    if (setUp.layout !== "container") await shareClasses(lab);
    const { flags, port } = setUps.clientOf(lab, setUp);
    const access = { spawn: await lab.clientSide(), port, flags, isDynamic: setUp.membership === "dynamic" };
    return new Ensemble(lab, places, access);
  },
};

class Ensemble extends ZooKeeperDriver implements Cluster {
  readonly name = "zookeeper";
  readonly process = "java";
  readonly user: string;
  /** A leader and a follower give up on each other only after `syncLimit`, which is 10 s. */
  readonly slowness = 2;
  readonly initOptions: readonly string[];
  readonly settings = {
    valid: [["options", "settings", "maxClientCnxns"], "100"],
    fatal: [["options", "settings", "metricsProvider.className"], "com.example.Missing"],
  } as const;

  constructor(lab: Lab, readonly places: setUps.Places, access: ZooKeeperAccess) {
    super(lab, access);
    this.user = places.user;
    this.initOptions = access.isDynamic ? ["--option", `auth=${setUps.AUTH}`] : [];
  }

  unit = (): string => this.places.described.unit;
  dataDirs = (): readonly string[] => [this.places.described.dataDir, this.places.logDir ?? []].flat();
  files = (): readonly string[] => [this.places.config.replace(/[^/]*$/, ""), "/opt/zookeeper/logs/"];

  async start(): Promise<void> {
    await this.lab.each(
      THREE,
      `systemctl enable -q --no-reload ${this.unit()} && systemctl start ${this.unit()}`,
    );
    for (const host of THREE) {
      const serves = async () => {
        if (await this.ask(host) !== undefined) return true;
        return await new Promise<boolean>((resolve) => setTimeout(resolve, 300, false));
      };
      await until(`${host} serves`, serves, 180_000);
    }
    await this.lab.flush(...this.lab.hosts.map(({ name }) => name));
  }

  /** A static server that does not allow `conf` reports its list nowhere, so the list is read from its files. */
  protected override async describe(host: string): Promise<string | undefined> {
    const description = await super.describe(host) ?? await this.#describeSilentLeader(host);
    if (description === undefined || /server\.\d+=/.test(description)) return description;
    const { config } = this.places;
    const read = `cat ${config} $(sed -n 's/^dynamicConfigFile=//p' ${config})`;
    return `${description}\n${(await this.lab.on(host, read).catch(() => undefined))?.stdout ?? ""}`;
  }

  /** The hosts of the followers, if this host has a leader that takes no clients (`leaderServes=no`). */
  async #followersOfSilentLeader(host: string): Promise<readonly string[]> {
    const script =
      `pid=$(pgrep -xo java) && grep -qa leaderServes=no ${this.places.config} /proc/$pid/cmdline \
      /proc/$pid/environ && ss -Htn state established 'sport = :2888'`;
    const connections = (await this.lab.on(host, script).catch(() => undefined))?.stdout ?? "";
    return this.lab.hosts.filter(({ name, address }) => name !== host && connections.match(`${address}\\b`))
      .map(({ name }) => name);
  }

  /** Such a leader counts as serving while one of its followers serves. */
  async #describeSilentLeader(host: string): Promise<string | undefined> {
    const [follower] = await this.#followersOfSilentLeader(host);
    return follower && (await super.describe(follower))?.replace(/^Mode: \w+/, "Mode: leader");
  }

  override async keys(host: string): Promise<ReadonlySet<string> | undefined> {
    const [follower = host] = await this.#followersOfSilentLeader(host);
    return await super.keys(follower);
  }

  upgrade(): Promise<readonly Setting[]> {
    const commands = Object.values(setUps.RELEASES).map((
      release,
    ) => [release, setUps.installCommand(release)]);
    return Promise.resolve([["options.installCommands", Object.fromEntries(commands)], ["version", "3.9"]]);
  }

  reissue(host: string, seconds: number, owner = host): Promise<void> {
    return setUps.issue(this.lab, host, seconds, owner);
  }
}
