/**
 * Kafka's controllers, as an operator has installed them from Apache's tarball. The client changes metadata.
 *
 * @module
 */
import { type Lab, labUp, until } from "../hosts/mod.ts";
import { THREE } from "../drivers/driver.ts";
import { type KafkaAccess, KafkaDriver } from "../drivers/kafka.ts";
import { events } from "./events.ts";
import * as setUps from "./kafka_set_ups.ts";
import type { Cluster, Scenario, Service, Table } from "./types.ts";

const LOSES_DATA = /^(wipe|reinstall-host|lose-host|killed-in-repair|stale-disk-image)@/;

/**
 * The events for Kafka. Quorate has no backups of Kafka and cannot recover a lost majority, so a scenario
 * loses at most one disk.
 */
const withinLimits: Table = Object.fromEntries(
  Object.entries(events).map(([name, value]) => [name, {
    ...value,
    fits: (scenario: Scenario) =>
      name !== "backup" && name !== "restore" &&
      [scenario.condition, ...scenario.events].filter((one) => LOSES_DATA.test(one)).length < 2,
  }]),
);

export const kafka: Service = {
  // Kafka has its own sequence, because a share would change what every seed draws for the other services.
  share: 0,
  dimensions: setUps.dimensions,
  events: withinLimits,
  traits: () => [],
  async up(needs, setUp) {
    const lab = await labUp({
      ...needs,
      kafka: setUp.version === "3.9" ? "3.9" : "4.4",
      ...setUp.disks === "data" && { disks: [setUps.DATA_DISK] },
    });
    const env = await setUps.install(lab, setUp);
    return new Quorum(lab, setUp, { spawn: await lab.clientSide(), env, data: setUps.DATA });
  },
};

class Quorum extends KafkaDriver implements Cluster {
  readonly name = "kafka-kraft";
  readonly process = "java";
  readonly user = "kafka";
  /** A JVM starts in seconds, and a broker is fenced after 9 s. */
  readonly slowness = 2;
  readonly initOptions = [];
  readonly settings = {
    valid: [["options", "settings", "num.io.threads"], "3"],
    fatal: [["options", "settings", "num.io.threads"], "many"],
  } as const;

  constructor(lab: Lab, readonly setUp: Scenario["setUp"], access: KafkaAccess) {
    super(lab, access);
  }

  unit = (): string => setUps.UNIT;
  dataDirs = (): readonly string[] => [setUps.DATA];
  files = (): readonly string[] => [setUps.PROPERTIES];

  async start(): Promise<void> {
    await Promise.all(THREE.map((host) => this.lab.must(host, setUps.firstStart(this.lab, this.setUp))));
    for (const host of THREE) {
      await until(`${host} serves`, async () => await this.ask(host) !== undefined, 180_000);
    }
    if (this.setUp.roles === "combined") await this.createTopic(this.address("n1"));
    await this.lab.flush(...this.lab.hosts.map(({ name }) => name));
  }
}
