/**
 * How Quorate recognizes ZooKeeper in units and processes.
 *
 * @module
 */
import type { Launch } from "quorate";
import directories from "./launch.sh" with { type: "text" };

export const launch: Launch = {
  names: "zoo|zk",
  command: "QuorumPeerMain |^[^ ]*(zkServer[.]sh( --config [^ ]+)? start|zookeeper-server-start)",
  marker: "org.apache.zookeeper.server.",
  openFile: "version-2/log.*",
  directories,
};
