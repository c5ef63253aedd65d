/**
 * Where another version of Ceph comes from, as the config says it.
 *
 * @module
 */
import type { OptionsSpec } from "quorate";

const VERSION = "^v?[1-9][0-9]\\.2\\.[0-9]+$";
/** A line of sha256sum. */
const FILE = "[0-9a-fA-F]{64} +\\*?[^\\s~*][^\\n]*\\.(?:deb|rpm)";

export const upgradeOptions = {
  archives: {
    kind: "map",
    doc:
      "For upgrades: .deb or .rpm packages on the management node. Each key is a version, and its value is the output of sha256sum for the package files. " +
      "List every Ceph package that is installed on the nodes.",
    keys: VERSION,
    example: "18.2.7",
    values: `^${FILE}(?:\\n${FILE})*\\n?$`,
    valueExample: "the output of `sha256sum /srv/ceph-18.2.7/*.deb`",
  },
  installCommands: {
    kind: "map",
    doc:
      "Your own install command for each version, as an alternative to archives. The command runs on the node and installs Ceph.",
    keys: VERSION,
    example: "18.2.7",
  },
} as const satisfies OptionsSpec;
