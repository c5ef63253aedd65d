/**
 * The context from which the controllers' steps are built.
 *
 * @module
 */
import { type CaseContext, type HostNode, type PlanContext, planContext, type ServiceLayout } from "quorate";
import type { KafkaKraftOptions } from "./options.ts";

/** The options of one service, and the hosts that they are for. A custom playbook finds this as `options`. */
export interface Bound {
  readonly kafka: KafkaKraftOptions;
  readonly nodes: readonly HostNode[];
}

export type Context = PlanContext<KafkaKraftOptions>;

export const contextOf = (facts: CaseContext<Bound>): Context => planContext(facts, facts.options.kafka);

export const layout = ({ service, options: { unit, dataDir } }: Context): ServiceLayout => ({
  service,
  unit,
  dataDir,
  process: "java",
  called: "the controller",
  diskId: "kafka_disk_id",
});
