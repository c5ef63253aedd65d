/**
 * Real hosts with Kafka's controllers.
 *
 * @module
 */
import { type KafkaVersion, type Lab, labUp } from "../hosts/mod.ts";
import { type KafkaAccess, KafkaDriver } from "../drivers/kafka.ts";
import { Managed } from "./managed.ts";

/** n1 has the node id 3001, and so on. */
export const kafkaOptions = { ids: Object.fromEntries([1, 2, 3, 4, 5].map((n) => [`n${n}`, `300${n}`])) };

/** How clients reach the nodes, and where the nodes have their files. */
export interface Layout extends Partial<KafkaAccess> {
  readonly properties?: string;
}

export class Controllers extends Managed {
  readonly service = "metadata";
  protected readonly plugin = "kafka-kraft";
  protected readonly defaults = kafkaOptions;
  readonly unit = "kafka-controller";
  readonly data: string;
  readonly properties: string;
  override readonly settingsFile: string;
  protected readonly files: string;
  readonly driver: KafkaDriver;

  constructor(lab: Lab, layout: Layout = {}) {
    super(lab);
    this.data = layout.data ?? "/var/lib/kafka-controller/data";
    this.properties = this.settingsFile = layout.properties ?? "/etc/kafka/controller.properties";
    this.files = `stat -c '%n %Y %s' ${this.properties}; ls -d ${this.data}*`;
    this.driver = new KafkaDriver(lab, { firstNodeId: 3001, ...layout, data: this.data });
  }

  static async up(name: string, hosts: number, kafka: KafkaVersion): Promise<Controllers> {
    return new Controllers(await labUp({ name, hosts, kafka }));
  }

  /** The properties of a dedicated controller that finds its quorum at these hosts. */
  ownProperties(host: string, voters: readonly string[]): readonly string[] {
    return [
      "process.roles=controller",
      `node.id=${kafkaOptions.ids[host]}`,
      "controller.listener.names=CONTROLLER",
      `listeners=CONTROLLER://${this.address(host)}:9093`,
      `log.dirs=${this.data}`,
      `controller.quorum.bootstrap.servers=${voters.map((voter) => `${this.address(voter)}:9093`).join()}`,
    ];
  }

  /** Writes a host's properties and its unit, as an operator would. `flags` follow the file on the command line. */
  async install(host: string, lines: readonly string[], flags = ""): Promise<void> {
    const unit = `[Service]\nSuccessExitStatus=143\nEnvironment=KAFKA_HEAP_OPTS=-Xmx192m
ExecStart=/opt/kafka/bin/kafka-server-start.sh ${this.properties} ${flags}\n[Install]\nWantedBy=multi-user.target\n`;
    await this.lab.must(host, `mkdir -p /etc/kafka; cat >${this.properties}`, {
      stdin: `${lines.join("\n")}\n`,
    });
    const writeUnit = `cat >/etc/systemd/system/${this.unit}.service; systemctl daemon-reload`;
    await this.lab.must(host, writeUnit, { stdin: unit });
  }

  /** Builds a dynamic quorum without Quorate. Each file also gets the lines `more`. */
  async buildByHand(hosts: readonly string[], more: readonly string[]): Promise<void> {
    const founders = hosts.map((host) =>
      `${kafkaOptions.ids[host]}@${this.address(host)}:9093:directoryOfNode0000${host}A`
    );
    await Promise.all(hosts.map(async (host) => {
      await this.install(host, [...this.ownProperties(host, hosts), ...more]);
      const format = `kafka-storage.sh format -t quorumBuiltByOperatorA -c ${this.properties}`;
      await this.lab.must(
        host,
        `${format} --initial-controllers ${founders.join()} && systemctl enable --now ${this.unit}`,
        { timeoutMs: 180_000 },
      );
    }));
    await this.mustBe(...hosts);
  }

  meta(host: string, key: string): Promise<string> {
    return this.driver.meta(host, key);
  }
  override memberId(host: string): Promise<string> {
    return this.driver.memberId(host);
  }
}
