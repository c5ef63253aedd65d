/**
 * What backups, repairs, recoveries and joins of ZooKeeper need on a node.
 *
 * @module
 */
import { type Command, memberOn, type Need, type NodeFacts, sh, type TestOn } from "quorate";
import classPath from "../adopt/class_path.sh" with { type: "text" };
import { isStatic, type ZooKeeperOptions } from "../options.ts";
import { usesTls } from "../settings/quorum_tls.ts";
import tests from "./tests.sh" with { type: "text" };

export const readinessShell: string = `${classPath}\n${tests}`;

/** These start a temporary server from the jars in the options. */
const REPLAYS = ["verify", "recover", "restore"] as const;

const need = (id: string, neededFor: Need["neededFor"], test: Command): Need => ({ id, neededFor, test });

/** The needs of a healthy member. */
export function memberNeeds(service: string, options: ZooKeeperOptions): TestOn<"member"> {
  const loads = sh`zk_needs_server ${options.java} ${options.classPath}`;
  const agents = agentsIn(options);
  const folders = options.dataLogDir === undefined
    ? [options.dataDir]
    : [options.dataDir, options.dataLogDir];
  const client = [
    service,
    options.clientPort,
    options.java,
    options.classPath,
    ...options.auth === undefined ? [] : [options.auth],
  ];
  return ({ name }, seen) => {
    const isOtherVersion = !options.container &&
      seen.nodes[name]?.installed !== memberOn(seen, name)?.version;
    return [
      need("jars", REPLAYS, loads),
      ...isOtherVersion
        ? [
          {
            ...need("own-jars", REPLAYS, sh`zk_needs_own_jars ${options.classPath}`),
            ofRunningMember: true,
          } as const,
        ]
        : [],
      ...agents.length > 0 ? [need("agents", REPLAYS, sh`zk_needs_agents ${agents}`)] : [],
      need("tar", ["backup"], sh`zk_needs_tar`),
      need("awk", ["recover"], sh`quorate_needs_programs '' awk`),
      need("recovery-room", ["recover"], sh`zk_needs_room`),
      need("own-files", ["repair"], sh`zk_needs_own_files ${folders}`),
      ...isStatic(options) ? [] : [
        need(
          "config-folder",
          ["repair", "replace"],
          sh`zk_needs_folder ${options.config.replace(/\/[^/]*$/, "")}`,
        ),
      ],
      need(
        "write-permission",
        ["replace"],
        sh`zk_near ${client} && zk_needs_write ${isStatic(options) ? "/quorate" : "/zookeeper/config"}`,
      ),
    ];
  };
}

/** The needs of a node that joins. The rules report a missing Java. */
export function joinNeeds(options: ZooKeeperOptions, facts: NodeFacts | undefined): readonly Need[] {
  const joinNeed = (id: string, test: Command): Need => ({
    ...need(id, ["replace", "repair"], test),
    atBootstrap: true,
  });
  const files = (id: string, option: string, path: string | undefined): readonly Need[] =>
    path === undefined
      ? []
      : [joinNeed(id, sh`quorate_needs_files ${`copy ${path} (options.${option}) from a member`} ${path}`)];
  // A unit that Quorate writes starts ZooKeeper from the options. Any other may have a class path of its own.
  const hasNoUnit = facts?.unit.load === "not-found";
  const agents = agentsIn(options);
  const loads = sh`zk_needs_loading ${options.java} ${options.classPath}`;
  const jars = hasNoUnit ? joinNeed("jars", loads) : need("jars", ["replace"], loads);
  const settings = { ...facts?.settings, ...options.settings };
  const stores = options.container || options.tls?.issue !== undefined || !usesTls(settings)
    ? []
    : ["keyStore", "trustStore"].flatMap((store) => settings[`ssl.quorum.${store}.location`] ?? [])
      .filter((path) => path.startsWith("/"));
  return [
    joinNeed("start", sh`zk_needs_start ${[options.clientPort, options.quorumPort, options.electionPort]}`),
    ...options.container ? [] : [
      joinNeed("installed", sh`zk_needs_jar ${options.classPath}`),
      joinNeed("data-dir", sh`quorate_needs_data_dir ${options.user} version-2`),
    ],
    ...facts?.missing.includes(options.java) ? [] : [jars],
    ...hasNoUnit && (options.clientTls || usesTls(options.settings))
      ? [joinNeed("netty", sh`zk_needs_netty ${options.classPath}`)]
      : [],
    ...hasNoUnit && agents.length > 0 ? [joinNeed("agents", sh`zk_needs_agents ${agents}`)] : [],
    ...files("auth", "auth", options.auth),
    ...files("login", "clientSasl", options.clientSasl),
    ...stores.length === 0
      ? []
      : [joinNeed("certificates", sh`quorate_needs_files ${NO_STORES} ${[...new Set(stores)]}`)],
  ];
}

const NO_STORES = "install the key store and the trust store of this server";

const agentsIn = ({ jvm }: ZooKeeperOptions): readonly string[] =>
  jvm.split(" ").flatMap((flag) => /^-javaagent:(\/[^=]+)/.exec(flag)?.[1] ?? []);
