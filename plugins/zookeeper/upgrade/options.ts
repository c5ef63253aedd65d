/**
 * Where another version of ZooKeeper comes from, as the config says it.
 *
 * @module
 */
import type { OptionsSpec } from "quorate";

const VERSION = "^v?3\\.[0-9]+\\.[0-9]+$";
/** A line of sha256sum. */
const FILE = "[0-9a-fA-F]{64} +\\*?[^\\s~*][^\\n]*\\.(?:deb|rpm)";

export const upgradeOptions = {
  archives: {
    kind: "map",
    doc:
      "For upgrades: .deb or .rpm packages on the management node. Each key is a version, and its value is the output of sha256sum for the package files.",
    keys: VERSION,
    example: "3.9.6",
    values: `^${FILE}(?:\\n${FILE})*\\n?$`,
    valueExample: "the output of `sha256sum /srv/libzookeeper-java_3.9.6-1_all.deb`",
  },
  installCommands: {
    kind: "map",
    doc:
      "Your own install command for each version, as an alternative to archives. The command runs on the node and installs ZooKeeper's jars in `classPath`. " +
      "The command must replace the files (`install`, `mv`), not write into them (`cp`): the running server still reads them.",
    keys: VERSION,
    example: "3.9.6",
  },
} as const satisfies OptionsSpec;
