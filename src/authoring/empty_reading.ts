/**
 * The reading of a node about which nothing is known.
 *
 * @module
 */
import type { NodeReading } from "../playbook/contract/plugin.ts";

export const NOTHING_KNOWN: NodeReading = {
  view: undefined,
  disk: "unknown",
  dataPath: undefined,
  settings: undefined,
  installed: undefined,
  notices: [],
};
