/**
 * What backups, repairs, recoveries and spares of ZooKeeper need on a node.
 *
 * @module
 */
import { type Command, memberOn, type Need, type ReadinessCapability, sh } from "quorate";
import classPath from "../adopt/class_path.sh" with { type: "text" };
import { isStatic, type ZooKeeperOptions } from "../options.ts";
import { zookeeperOutlook } from "./outlook.ts";
import tests from "./tests.sh" with { type: "text" };

export const readinessShell: string = `${classPath}\n${tests}`;

/** These start a temporary server from the jars in the options. */
const REPLAYS = ["verify", "recover", "restore"] as const;

const need = (id: string, neededFor: Need["neededFor"], test: Command): Need => ({ id, neededFor, test });

export function zookeeperReadiness(service: string, o: ZooKeeperOptions): ReadinessCapability {
  const loads = sh`zk_needs_server ${o.java} ${o.classPath}`;
  const agents = o.jvm.split(" ").flatMap((flag) => /^-javaagent:(\/[^=]+)/.exec(flag)?.[1] ?? []);
  const folders = o.dataLogDir === undefined ? [o.dataDir] : [o.dataDir, o.dataLogDir];
  const client = [service, o.clientPort, o.java, o.classPath, ...o.auth === undefined ? [] : [o.auth]];
  return {
    memberNeeds({ name }, seen) {
      const isOtherVersion = !o.container && seen.nodes[name]?.installed !== memberOn(seen, name)?.version;
      return [
        need("jars", REPLAYS, loads),
        ...isOtherVersion
          ? [
            {
              ...need("own-jars", REPLAYS, sh`zk_needs_own_jars ${o.classPath}`),
              ofRunningMember: true,
            } as const,
          ]
          : [],
        ...agents.length > 0 ? [need("agents", REPLAYS, sh`zk_needs_agents ${agents}`)] : [],
        need("tar", ["backup"], sh`zk_needs_tar`),
        need("awk", ["recover"], sh`quorate_needs_programs '' awk`),
        need("recovery-room", ["recover"], sh`zk_needs_room`),
        need("own-files", ["repair"], sh`zk_needs_own_files ${folders}`),
        ...isStatic(o) ? [] : [
          need(
            "config-folder",
            ["repair", "replace"],
            sh`zk_needs_folder ${o.config.replace(/\/[^/]*$/, "")}`,
          ),
        ],
        need(
          "write-permission",
          ["replace"],
          sh`zk_near ${client} && zk_needs_write ${isStatic(o) ? "/quorate" : "/zookeeper/config"}`,
        ),
      ];
    },
    outlook: (_node, facts) => zookeeperOutlook(o, facts),
    spareNeeds: ({ name }, seen) => [
      need("start", ["replace"], sh`zk_needs_start ${[o.clientPort, o.quorumPort, o.electionPort]}`),
      // The rules report a missing Java.
      ...seen.nodes[name]?.missing.length === 0 ? [need("jars", ["replace"], loads)] : [],
    ],
  };
}
