/**
 * What each setting of Kafka 3.9 and 4.x means for Quorate. A dynamic setting that the cluster stores has the name of its property.
 * A finalized feature is `feature.NAME`, and a Java property is `-DNAME`.
 *
 * The names and defaults are those of Apache Kafka's config definitions. test/lab/kafka_table_test.ts compares them with each release.
 *
 * @module
 */
import { type GivenSettings, settingsTable } from "quorate";
import { activeControllerRows } from "./rows/active_controller.ts";
import { brokerRows } from "./rows/broker.ts";
import { serverRows } from "./rows/server.ts";
import { quorumRows } from "./rows/quorum.ts";
import type { Trait } from "./rows/row.ts";

export const kafkaKraftSettings = settingsTable<Trait>([
  ...quorumRows,
  ...activeControllerRows,
  ...serverRows,
  ...brokerRows,
]);

export const namesWith = (trait: Trait): readonly string[] =>
  kafkaKraftSettings.rows.flatMap(({ names, traits }) => traits?.includes(trait) ? names : []);

/** The settings that must be equal on all controllers. */
export const EQUAL_NAMES: readonly string[] = kafkaKraftSettings.rows
  .flatMap(({ names, kind }) => kind === "equal" ? names : []);

/** The given value of a setting, or else its default. */
export function valueIn(given: GivenSettings, name: string): string {
  const row = kafkaKraftSettings.rowOf(name);
  return given[name]?.value ?? (row?.kind === "equal" ? row.default : "");
}

const patternOf = (names: readonly string[]): string => names.join("|").replaceAll(".", "\\.");

/** The shell function that gives the node two of these lists, as regular expressions. */
export const keysShell = `kafka_table_keys() {
\tkafka_checked_keys='${patternOf(namesWith("checked"))}'
\tkafka_equal_keys='${patternOf(EQUAL_NAMES)}'
}
`;
