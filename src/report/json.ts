/**
 * JSON and YAML for programs. 64-bit numbers are written as text, because most readers would round them.
 *
 * @module
 */
import type { Event } from "../model/runs/event.ts";

const safe = (_key: string, value: unknown): unknown => typeof value === "bigint" ? value.toString() : value;

/** Formats a document as indented JSON, with a final newline. */
export const jsonText = (value: unknown): string => JSON.stringify(value, safe, 2) + "\n";

/** Formats an event as one line of JSON. */
export const ndjson = (event: Event): string => JSON.stringify(event, safe) + "\n";

/** Formats a document as YAML. The YAML library is loaded only here. */
export async function yamlText(value: unknown): Promise<string> {
  const { stringify } = await import("yaml");
  return stringify(JSON.parse(JSON.stringify(value, safe)), { lineWidth: 0 });
}
