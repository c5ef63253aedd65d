/**
 * How Quorate recognizes Kafka in units and processes.
 *
 * @module
 */
import type { Launch } from "quorate";
import directories from "./launch.sh" with { type: "text" };

export const launch: Launch = {
  names: "kafka|kraft",
  command: " kafka[.]Kafka |^[^ ]*kafka-server-start([.]sh)? ",
  marker: "kafka.Kafka",
  directories,
};
