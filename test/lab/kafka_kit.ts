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

  meta(host: string, key: string): Promise<string> {
    return this.driver.meta(host, key);
  }
  override memberId(host: string): Promise<string> {
    return this.driver.memberId(host);
  }
}
