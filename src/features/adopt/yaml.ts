/**
 * Config files of services that are YAML or JSON.
 *
 * @module
 */
import { type Document, parse } from "yaml";

/** Parses such a file, with integers as bigints. Undefined if it is neither YAML nor JSON, and null if it is empty. */
export function readYaml(text: string): unknown {
  try {
    // Go's YAML libraries read `yes` and `on` as booleans, as YAML 1.1 does.
    return parse(text, { version: "1.1", intAsBigInt: true, logLevel: "error" });
  } catch {
    return undefined;
  }
}

/** The library pads the brackets of lists and maps alike; the manual pads only those of maps. */
export const documentText = (document: Document): string =>
  document.toString({ lineWidth: 0 }).replaceAll(/^( {4}(?:members|spares): )\[ (.*) \]$/gm, "$1[$2]");
