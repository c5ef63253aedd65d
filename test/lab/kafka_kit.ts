/**
 * Real hosts with Kafka's controllers.
 *
 * @module
 */
import { type KafkaVersion, type Lab, labUp } from "../../lab/mod.ts";
import { type KafkaAccess, KafkaDriver } from "../drivers/kafka.ts";
import { Managed } from "./managed.ts";

/** n1 has the node id 3001, and so on. */
export const kafkaOptions = { ids: Object.fromEntries([1, 2, 3, 4, 5].map((n) => [`n${n}`, `300${n}`])) };

export class Controllers extends Managed {
  readonly service = "metadata";
  protected readonly plugin = "kafka-kraft";
  protected readonly defaults = kafkaOptions;
  readonly unit = "kafka-controller";
  readonly data = "/var/lib/kafka-controller/data";
  readonly properties = "/etc/kafka/controller.properties";
  protected readonly files = `stat -c '%n %Y %s' ${this.properties}; ls -d ${this.data}*`;
  readonly driver: KafkaDriver;

  constructor(lab: Lab, access: Partial<KafkaAccess> = {}) {
    super(lab);
    this.driver = new KafkaDriver(lab, { data: this.data, firstNodeId: 3001, ...access });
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
