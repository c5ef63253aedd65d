/**
 * Parses the config files of services that use YAML or JSON.
 *
 * @module
 */
import { type Document, parse } from "yaml";

/** Parses a config file, with integers as bigints. Undefined if it is neither YAML nor JSON, and null if it is empty. */
export function readYaml(text: string): unknown {
  try {
    // Go's YAML libraries read `yes` and `on` as booleans, as YAML 1.1 does.
    return parse(text, { version: "1.1", intAsBigInt: true, logLevel: "error" });
  } catch {
    return undefined;
  }
}

/** Serializes a YAML document in the style of the manual, which pads the braces of maps, but not the brackets of lists. */
export const documentText = (document: Document): string =>
  document.toString({ lineWidth: 0 }).replaceAll(/^( {4}(?:members|spares): )\[ (.*) \]$/gm, "$1[$2]");
