/**
 * Parses the config files of services that use YAML or JSON.
 *
 * @module
 */
import { type Document, parse, parseDocument } from "yaml";
import { END_LINE } from "../../model/policy/cut_off_config.ts";

/** Parses a config file, with integers as bigints. Undefined if it is neither YAML nor JSON, and null if it is empty. */
export function readYaml(text: string): unknown {
  try {
    // Go's YAML libraries read `yes` and `on` as booleans, as YAML 1.1 does.
    return parse(text, { version: "1.1", intAsBigInt: true, logLevel: "error" });
  } catch {
    return undefined;
  }
}

const END_LINES = new RegExp(`^${END_LINE}[ \\t]*(\\r?\\n|$)`, "gm");

/** Parses a config of Quorate for an edit. It leaves out `# end`, which an added key would follow or indent. */
export const documentOf = (text: string): Document => parseDocument(text.replaceAll(END_LINES, ""));

/**
 * Serializes an edited config in the style of the manual, which pads the braces of maps, but not the brackets of lists. It
 * ends with `# end` if the `original` text had that line.
 */
export function documentText(document: Document, original: string): string {
  const text = document.toString({ lineWidth: 0 })
    .replaceAll(/^( {4}(?:members|spares): )\[ (.*) \]$/gm, "$1[$2]");
  return original.search(END_LINES) < 0 ? text : `${text}\n${END_LINE}\n`;
}
