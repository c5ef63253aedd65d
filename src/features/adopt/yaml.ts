/**
 * Config files of services that are YAML or JSON.
 *
 * @module
 */
import { parse } from "yaml";

/** What such a file holds, whole numbers as bigints; undefined where it is neither. An empty one holds null. */
export function readYaml(text: string): unknown {
  try {
    // Go's YAML libraries take `yes` and `on` for switches, as YAML 1.1 does.
    return parse(text, { version: "1.1", intAsBigInt: true, logLevel: "error" });
  } catch {
    return undefined;
  }
}
