/**
 * What backups, repairs, recoveries and joins of ZooKeeper need on a node.
 *
 * @module
 */
import { type Command, memberOn, type Need, type NodeFacts, sh, type TestOn } from "quorate";
import classPath from "../adopt/class_path.sh" with { type: "text" };
import { detailsOf } from "../details.ts";
import { isStatic, type ZooKeeperOptions } from "../options.ts";
import { usesTls } from "../settings/quorum_tls.ts";
import tests from "./tests.sh" with { type: "text" };

export const readinessShell: string = `${classPath}\n${tests}`;

/** These operations start a temporary server from the jars in the options. */
const REPLAYS = ["verify", "recover", "restore"] as const;

/** The last part of a path: `/zoo.cfg`. */
const FILE_NAME = /\/[^/]*$/;
/** Captures the jar in `-javaagent:/opt/exporter.jar=7000`. */
const AGENT_FLAG = /^-javaagent:(\/[^=]+)/;

const need = (id: string, neededFor: Need["neededFor"], test: Command): Need => ({ id, neededFor, test });

/** The readiness requirements of a healthy member. */
export function memberNeeds(service: string, options: ZooKeeperOptions): TestOn<"member"> {
  const { clientPort, java, classPath, dataDir, dataLogDir } = options;
  const agents = agentsIn(options);
  const dataFolders = dataLogDir === undefined ? [dataDir] : [dataDir, dataLogDir];
  const configFolder = options.config.replace(FILE_NAME, "");
  const membersZnode = isStatic(options) ? "/quorate" : "/zookeeper/config";
  const clientArguments = [service, clientPort, java, classPath];
  if (options.auth !== undefined) clientArguments.push(options.auth);

  return ({ name }, seen) => {
    const needs = [need("jars", REPLAYS, sh`zk_needs_server ${java} ${classPath}`)];
    const runsOtherVersion = seen.nodes[name]?.installed !== memberOn(seen, name)?.version;
    if (runsOtherVersion && !options.container) {
      needs.push({ ...need("own-jars", REPLAYS, sh`zk_needs_own_jars ${classPath}`), ofRunningMember: true });
    }
    if (agents.length > 0) needs.push(need("agents", REPLAYS, sh`zk_needs_agents ${agents}`));
    needs.push(
      need("tar", ["backup"], sh`zk_needs_tar`),
      need("awk", ["recover"], sh`quorate_needs_programs '' awk`),
      need("recovery-room", ["recover"], sh`zk_needs_room`),
      need("own-files", ["repair"], sh`zk_needs_own_files ${dataFolders}`),
    );
    if (!isStatic(options)) {
      needs.push(need("config-folder", ["repair", "replace"], sh`zk_needs_folder ${configFolder}`));
    }
    // Changes of the members go through a follower.
    if (detailsOf(seen.nodes[name]).takesNoClients) return needs;
    const writeTest = sh`zk_near ${clientArguments} && zk_needs_write ${membersZnode}`;
    needs.push(need("write-permission", ["replace"], writeTest));
    return needs;
  };
}

const joinNeed = (id: string, test: Command): Need => ({
  ...need(id, ["replace", "repair"], test),
  atBootstrap: true,
});

/** The readiness requirements of a joining node. A missing Java is reported by the rules instead. */
export function joinNeeds(options: ZooKeeperOptions, facts: NodeFacts | undefined): readonly Need[] {
  const ports = [options.clientPort, options.quorumPort, options.electionPort];
  const needs = [joinNeed("start", sh`zk_needs_start ${ports}`)];
  if (!options.container) {
    needs.push(
      joinNeed("installed", sh`zk_needs_jar ${options.classPath}`),
      joinNeed("data-dir", sh`quorate_needs_data_dir ${options.user} version-2`),
    );
  }
  needs.push(...javaNeeds(options, facts));
  if (options.auth !== undefined) needs.push(fileNeed("auth", "auth", options.auth));
  if (options.clientSasl !== undefined) needs.push(fileNeed("login", "clientSasl", options.clientSasl));
  const stores = requiredTlsStores(options, facts);
  if (stores.length > 0) needs.push(joinNeed("certificates", sh`quorate_needs_files ${NO_STORES} ${stores}`));
  return needs;
}

/**
 * The requirements for a unit that Quorate writes, which starts Java with the jars and flags of the options.
 * An existing unit may use other jars and flags.
 */
function javaNeeds(options: ZooKeeperOptions, facts: NodeFacts | undefined): readonly Need[] {
  const needs: Need[] = [];
  const writesUnit = facts?.unit.load === "not-found";
  const lacksJava = facts?.missing.includes(options.java);
  if (!lacksJava) {
    const loadTest = sh`zk_needs_loading ${options.java} ${options.classPath}`;
    needs.push(writesUnit ? joinNeed("jars", loadTest) : need("jars", ["replace"], loadTest));
  }
  if (!writesUnit) return needs;

  const hasTls = options.clientTls || usesTls(options.settings);
  if (hasTls) needs.push(joinNeed("netty", sh`zk_needs_netty ${options.classPath}`));
  const agents = agentsIn(options);
  if (agents.length > 0) needs.push(joinNeed("agents", sh`zk_needs_agents ${agents}`));
  return needs;
}

/** The file that an option names must exist on the joining node. */
function fileNeed(id: string, option: string, path: string): Need {
  const advice = `copy ${path} (options.${option}) from a member`;
  return joinNeed(id, sh`quorate_needs_files ${advice} ${path}`);
}

/** The key store and the trust store for TLS between the servers, if the operator has to put them on the host. */
function requiredTlsStores(options: ZooKeeperOptions, facts: NodeFacts | undefined): readonly string[] {
  const settings = { ...facts?.settings, ...options.settings };
  const isIssuedByQuorate = options.tls?.issue !== undefined;
  if (options.container || isIssuedByQuorate || !usesTls(settings)) return [];
  const paths = ["keyStore", "trustStore"].flatMap((store) => settings[`ssl.quorum.${store}.location`] ?? []);
  return [...new Set(paths)].filter((path) => path.startsWith("/"));
}

const NO_STORES = "install the key store and the trust store of this server";

const agentsIn = ({ jvm }: ZooKeeperOptions): readonly string[] =>
  jvm.split(" ").flatMap((flag) => AGENT_FLAG.exec(flag)?.[1] ?? []);
