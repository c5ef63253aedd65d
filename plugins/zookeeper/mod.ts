/**
 * The ZooKeeper plugin.
 *
 * @module
 */
import {
  allObjections,
  bySetUp,
  definePlugin,
  initScriptSupervisor,
  type ServiceView,
  sh,
  type Tri,
} from "quorate";
import { listedAddresses } from "./address.ts";
import { adoptZooKeeper } from "./adopt/adopt.ts";
import { zookeeperCertificates } from "./certs/files.ts";
import { namesOfMember, namesToJoin, namesToRestart } from "./certs/name_tests.ts";
import {
  givenName,
  quorumPortShell,
  rareFunctions,
  zookeeperAskPeers,
  zookeeperCheck,
} from "./check/check.ts";
import { zookeeperComparison } from "./check/comparison.ts";
import { fatalLine } from "./check/damage.ts";
import { derive, idToJoin } from "./late_values.ts";
import { lateShell } from "./runbook.ts";
import { damageTestsOf } from "./check/damage_tests.ts";
import { configuredSettings, firstSettings, isElsewhere, zookeeperDrift } from "./settings/drift.ts";
import { portsForbid, zookeeperForbids } from "./forbids.ts";
import { zookeeperForecast } from "./settings/forecast.ts";
import { zookeeperEffective, zookeeperSettingsTest } from "./settings/inspection.ts";
import { askFlags, withGivenSettings } from "./settings/given.ts";
import { zookeeperJoiner } from "./settings/joiner.ts";
import { zookeeperSettings } from "./settings/table.ts";
import { DEFAULT_TICK_MS } from "./settings/table/equal.ts";
import { boundAsFound } from "./settings/like_peers.ts";
import { zookeeperWrites } from "./settings/steps.ts";
import { numbersForbid } from "./settings/numbers.ts";
import { adoptContainers, orInContainer } from "./container/mod.ts";
import { isStatic, peerAddress } from "./options.ts";
import { launch } from "./launch.ts";
import dynamicPlaybook from "./playbook.ts";
import staticPlaybook from "./static/playbook.ts";
import { readPeers } from "./check/peers.ts";
import { readZooKeeper } from "./check/read.ts";
import { withStandalonePosition } from "./check/standalone.ts";
import { withPackageDefault } from "./check/package_default.ts";
import { flawOfStoredData } from "./history/restart.ts";
import { withForcedSnapshotsNotice } from "./settings/forced_snapshots.ts";
import { logSearch } from "./check/position.ts";
import { restartPreflightOf } from "./preflight/preflight.ts";
import { confNeededBy } from "./static/conf_word.ts";
import { liftsLimit } from "./limiting_settings.ts";
import { standaloneOffNeededBy } from "./standalone_mode.ts";
import { withPause } from "./static/pause.ts";
import { listText, listToJoin } from "./static/server_list.ts";
import { cannotRestore, readSnapshot } from "./recovery/snapshot.ts";
import backupShell from "./tasks/backup.sh" with { type: "text" };
import { withPurgeNotice, zookeeperBackup } from "./tasks/backup.ts";
import { WORDS as COMMAND_WHITELIST } from "./manual_advice.ts";
import { shellOf } from "./shell.ts";
import { zookeeperOptions } from "./options_spec.ts";
import { zookeeperSurvey } from "./recovery/survey.ts";
import { unverifiedForbids } from "./recovery/verified_releases.ts";
import { unsettled } from "./upgrade/interrupted.ts";
import { unprovenForbids, upgradesOf } from "./upgrade/path.ts";
import { installBeforeJoin } from "./upgrade/steps.ts";
import { joinNeeds, memberNeeds, readinessShell } from "./readiness/needs.ts";
import { detailsOf, type ZooKeeperDetails } from "./details.ts";
import { zookeeperConsequences } from "./recovery/clients.ts";
import { zookeeperLoad } from "./recovery/load.ts";
import { zookeeperOutlook } from "./readiness/outlook.ts";

export { zookeeperPhases, zookeeperTable } from "./operations.ts";
export { staticPhases, staticTable } from "./static/operations.ts";
export type { ZooKeeperOptions } from "./options.ts";

/** The built-in playbook, for dynamic and static ensembles. */
export const zookeeperPlaybook = bySetUp(dynamicPlaybook, staticPlaybook);

/** An observer this many transactions behind catches up within the round trip that makes it a voter. */
const IN_SYNC_TRANSACTIONS = 1000n;

/**
 * An observer is in sync if it serves in the leader's epoch, and is only a few transactions behind. A server serves only
 * after the leader has synchronized it. Both zxids come from one observation.
 */
function caughtUp(learner: ServiceView, leader: ServiceView): Tri {
  if (learner.index === undefined || leader.index === undefined || learner.local === "unknown") {
    return "unknown";
  }
  const isNear = leader.index - learner.index <= IN_SYNC_TRANSACTIONS;
  const isServing = learner.local === "yes" && learner.linearizable === "yes";
  return isServing && learner.term === leader.term && isNear ? "yes" : "no";
}

/**
 * Manages ensembles of ZooKeeper 3.5 and later: dynamic ones (`reconfigEnabled`), and static ones, whose servers are
 * listed in zoo.cfg.
 */
export const zookeeper = definePlugin({
  name: "zookeeper",
  options: zookeeperOptions,
  playbook: zookeeperPlaybook,
  adopt: adoptContainers(adoptZooKeeper),
  readSnapshot,
  optionsInForce: (options, inForce) => ({ ...options, settings: inForce.settings(options.settings) }),
  settingsInFiles: ({ configureMembers, settings, config }) =>
    configureMembers ? { settings, files: sh`${config}` } : undefined,
  unsupportedOptions: ({ options, nodes, optionsOn }) => {
    const all = optionsOn === undefined ? [options] : nodes.map((n) => optionsOn(n.name));
    return portsForbid(all) ??
      all.map((ofNode) => numbersForbid(ofNode)).find((found) => found !== undefined);
  },
  backup: zookeeperBackup,
  describe: orInContainer(({ name, options, nodes, optionsOn }) => ({
    facts: { zookeeper: options, nodes },
    unit: options.unit,
    dataDir: options.dataDir,
    logDir: options.dataLogDir,
    // Snapshots or logs. The files of the epochs do not count: a server writes them on an empty disk too.
    dataPattern: /^version-2\/(log|snapshot)\./,
    dataFiles: { data: "version-2/[sl]*.*", log: "version-2/log.*" },
    process: "java",
    testsWrites: true,
    // A new leader serves once a majority has synchronized with it, which may take initLimit ticks.
    electionMs: ({ initLimit, tickTime = DEFAULT_TICK_MS }) => Number(initLimit) * Number(tickTime),
    launch,
    ...(options.initScript ? { supervisor: initScriptSupervisor(options.user) } : {}),
    programs: [
      "bash",
      "gzip",
      "od",
      "sha1sum",
      "tar",
      options.java,
      ...(options.clientTls ? ["openssl"] : []),
      ...(options.clientSasl === undefined ? [] : ["awk", "dd", "md5sum", "mkfifo"]),
    ],
    shell: `${shellOf(options)}\n${backupShell}\n${readinessShell}\n${quorumPortShell(options)}`,
    ...givenName(options) !== "" && { prelude: () => givenName(options) },
    rareFunctions: [...rareFunctions(options), "zk_unit_properties"],
    check: (node) => zookeeperCheck(options, node) + askFlags(options),
    read: (asks, node) =>
      withForcedSnapshotsNotice(
        withGivenSettings(
          withPackageDefault(
            withPurgeNotice(withStandalonePosition(readZooKeeper(asks, options, nodes, node), asks)),
            asks,
          ),
          asks,
          options,
        ),
        options,
      ),
    claims: (member, node) => member.peerUrls.includes(peerAddress(node, options)),
    forbids: (change, seen) =>
      (optionsOn && portsForbid(nodes.map((n) => optionsOn(n.name)))) ??
        allObjections([
          unverifiedForbids(change, seen),
          unprovenForbids(change, seen),
          zookeeperForbids(options, nodes, change, seen),
        ]),
    derived: (key, seen) => derive(key, seen, boundAsFound(options, seen), nodes),
    certificates: zookeeperCertificates(name, options),
    membership: {
      // 3.6 added digests to snapshots and transactions, and a second version of the election protocol.
      admitsOlder: ([major, minor]) => major === 3 && minor >= 6 ? "yes" : "unknown",
      askPeers: (members) => zookeeperAskPeers(members),
      readPeers,
      caughtUp,
      diskId: "zk_disk_id",
      // In containers, Quorate never changes the server list, so it assigns no new ids.
      ...!options.container &&
        { newIds: () => "onJoin" as const },
      installerIds: {
        of: (member) => member.id,
        toJoin: (_, seen, replaced) => idToJoin(seen, replaced, options, nodes),
      },
    },
    configuration: {
      settingsTable: zookeeperSettings,
      configured: () => configuredSettings(options),
      joiner: (node, seen) => zookeeperJoiner(node, { seen, nodes, options }),
      forecast: (start) => zookeeperForecast(options, start),
      writes: (change, node, seen) =>
        zookeeperWrites(change, node, { seen, nodes, options: boundAsFound(options, seen) }),
      effective: zookeeperEffective(options),
      settingsFile: { path: options.config, listsMembers: isStatic(options) },
      leaderPorts: () => [options.quorumPort],
      sampleSettings: () => firstSettings(options),
      sampleDetails: (members): ZooKeeperDetails => {
        const list = isStatic(options) ? listText(members) : undefined;
        const highest = String(Math.max(0, ...members.map((m) => Number(m.id))));
        return { highest, listVersion: "1", servers: list, running: list, written: list };
      },
      drift: (facts, node, member, seen) => {
        const list = listToJoin(seen, member);
        const drift = withPause(zookeeperDrift(options, facts, seen, list), member, { seen, nodes, options });
        // A server that has to join with the leader's list serves no clients, so its restart stops nothing.
        const mayStop = drift.shared && list !== listText(seen.members);
        // A list change can begin only when every server reports its list through `conf`, including a server
        // that is to leave.
        const needsConf = isStatic(options) && member.health === "healthy" &&
          COMMAND_WHITELIST in drift.settings &&
          detailsOf(facts).running === undefined;
        const firstStart = unsettled(facts, member);
        return {
          ...drift,
          ...(Object.keys(firstStart).length > 0 ? { firstStart, awaited: true } : {}),
          ...(mayStop ? { mayStop } : {}),
          ...(needsConf || liftsLimit(drift.settings, member) ? { shared: true } : {}),
          ...(isElsewhere(options, nodes, node, member) ? { peerUrl: peerAddress(node, options) } : {}),
        };
      },
      neededFirst: (
        change,
        seen,
      ) => [...confNeededBy(options, change, seen), ...standaloneOffNeededBy(options, change, seen)],
      outdated: (facts) => isStatic(options) && detailsOf(facts).restartDue !== undefined,
    },
    inspection: {
      // Only the leader listens on the quorum port.
      ports: () => [
        { port: options.quorumPort, use: "peer", onlyLeader: true },
        { port: options.electionPort, use: "peer" },
        { port: options.clientPort, use: "client" },
      ],
      listedAt: listedAddresses,
      comparison: zookeeperComparison(options),
      fatalLine,
      logSearch,
      flawOfStoredData,
      // Only an elected leader raises the epoch.
      elections: {
        wonLine: "LEADING - LEADER ELECTION TOOK",
        lostLine: "PeerState set to LOOKING|New election[.] My id",
        searchLine: "Notification time ?out|Cannot open channel to",
        lacksPreVote: () => false,
      },
    },
    upgrade: {
      exchanged: (facts) => detailsOf(facts).age !== undefined,
      upgrades: upgradesOf(name, options, nodes),
      joinerVersion: {
        install: (node, version) => installBeforeJoin(node, version, { service: name, options }),
      },
    },
    nodeTests: [
      { when: "member", on: memberNeeds(name, options) },
      { when: "member", on: namesOfMember(options) },
      { when: "join", on: (node, seen) => joinNeeds(options, seen.nodes[node.name]) },
      { when: "join", on: namesToJoin(options) },
      { when: "settings", ...zookeeperSettingsTest(options) },
      { when: "restart", on: restartPreflightOf(name, options) },
      { when: "restart", on: namesToRestart(options) },
      { when: "rebuild", on: damageTestsOf(options) },
      { when: "audit", on: (_node, _seen, facts) => zookeeperOutlook(options, facts) },
    ],
    recovery: {
      survey: { ...zookeeperSurvey(options, nodes), load: zookeeperLoad(name, options) },
      cannotRestore,
      consequences: zookeeperConsequences,
    },
    runbook: { lateShell: (late, seen) => lateShell(late, seen, nodes, boundAsFound(options, seen)) },
  })),
});
