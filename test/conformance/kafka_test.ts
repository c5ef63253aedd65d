/** Kafka's controllers on real hosts. */
import { combinedKafka, kafkaAdapter } from "./adapters/kafka.ts";
import { conformsOnHosts } from "./real_hosts.ts";

conformsOnHosts({
  usual: { adapter: kafkaAdapter("4.4"), plays: "repairWiped" },
  inTurn: [kafkaAdapter("4.4"), combinedKafka("4.4"), kafkaAdapter("3.9"), combinedKafka("3.9")],
});
