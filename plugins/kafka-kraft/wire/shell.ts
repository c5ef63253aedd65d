/**
 * Builds the shell code that sends Kafka requests from a node, with the messages and byte offsets that its
 * callers use.
 *
 * @module
 */
import { quote } from "quorate";
import pipe from "./pipe.sh" with { type: "text" };
import { positions } from "./positions.ts";
import { requests } from "./requests.ts";

const variables = Object.entries({ ...requests, ...positions }).map(([name, value]) => `${name}="${value}"`);

export const wireShell = `kafka_wire() {\n\tkafka_variables=${quote(variables.join("\n"))}\n}\n${pipe}`;
