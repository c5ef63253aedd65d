/**
 * The plugin for Kafka's KRaft controllers.
 *
 * @module
 */
import { allObjections, definePlugin, type Observation, quote, sh, voters } from "quorate";
import { listedEndpoints } from "./advertised.ts";
import { adoptControllers } from "./adopt/adopt.ts";
import { namedControllers } from "./adopt/named_controllers.ts";
import installationShell from "./adopt/installation.sh" with { type: "text" };
import { afterStart, restartBeforeRemoval } from "./auto_join/removal.ts";
import { displacedByPredecessor, mayEvictSuccessor } from "./auto_join/succession.ts";
import brokerShell from "./broker/broker.sh" with { type: "text" };
import { judgeReplicas } from "./broker/replica_check.ts";
import { stopCheck } from "./broker/steps.ts";
import checkShell from "./check/check.sh" with { type: "text" };
import { askPeers, controllerCheck } from "./check/check.ts";
import { readPeers } from "./check/progress.ts";
import { readController } from "./check/read.ts";
import { logSearch } from "./check/position.ts";
import { controllerForbids, sameIds } from "./forbids.ts";
import { endpoint, nodeIdFor, nodeIdIn } from "./options.ts";
import { kafkaKraftOptions } from "./options_spec.ts";
import { launch } from "./launch.ts";
import kafkaKraftPlaybook from "./playbook.ts";
import protocolShell from "./protocol.sh" with { type: "text" };
import { controllerOutlook, joinNeeds, memberNeeds, readinessShell } from "./readiness/needs.ts";
import brokersShell from "./recovery/brokers.sh" with { type: "text" };
import { controllerConsequences } from "./recovery/brokers.ts";
import firstSnapshotShell from "./recovery/first_snapshot.sh" with { type: "text" };
import loadShell from "./recovery/load.sh" with { type: "text" };
import { controllerLoad } from "./recovery/recovery.ts";
import { damageTestsOf, fatalLine } from "./recovery/damage.ts";
import damageShell from "./recovery/damage_tests.sh" with { type: "text" };
import logDumpShell from "./recovery/log_dump.sh" with { type: "text" };
import recoveryShell from "./recovery/recovery.sh" with { type: "text" };
import votersBatchShell from "./recovery/voters_batch.sh" with { type: "text" };
import surveyShell from "./recovery/survey.sh" with { type: "text" };
import { controllerSurvey } from "./recovery/survey.ts";
import { controllerDrift, settingsCheck } from "./settings/drift.ts";
import { controllerEffective, controllerSettingsTest } from "./settings/inspection.ts";
import propertiesShell from "./settings/properties.sh" with { type: "text" };
import knownKeysShell from "./settings/known_keys.sh" with { type: "text" };
import { joinerOn } from "./settings/joiner.ts";
import { withShareable } from "./settings/like_peers.ts";
import { givenCheck } from "./settings/running.ts";
import { kafkaKraftSettings, keysShell } from "./settings/table.ts";
import { controllerWrites } from "./settings/steps.ts";
import settingsShell from "./settings/settings.sh" with { type: "text" };
import { protocolIn, securityShell } from "./security/security.ts";
import { completeId, isStatic } from "./static/ids.ts";
import stepsShell from "./steps.sh" with { type: "text" };
import featuresShell from "./upgrade/features.sh" with { type: "text" };
import { unlistedPrincipal } from "./security/cold_start.ts";
import { otherClasses } from "./settings/required.ts";
import { readsMetadata } from "./upgrade/features.ts";
import installShell from "./upgrade/install.sh" with { type: "text" };
import { upgradeOf } from "./upgrade/steps.ts";
import usersShell from "./users.sh" with { type: "text" };
import { AUTO_JOIN } from "./wire/requests.ts";
import { wireShell } from "./wire/shell.ts";

export { kafkaKraftPhases, kafkaKraftTable, kafkaKraftTasks } from "./operations.ts";
export { default as kafkaKraftPlaybook } from "./playbook.ts";
export type { KafkaKraftOptions } from "./options.ts";

const shell = [
  brokerShell,
  keysShell,
  checkShell,
  installationShell,
  protocolShell,
  settingsShell,
  knownKeysShell,
  readinessShell,
  damageShell,
  recoveryShell,
  logDumpShell,
  votersBatchShell,
  brokersShell,
  loadShell,
  firstSnapshotShell,
  surveyShell,
  stepsShell,
  usersShell,
  propertiesShell,
  featuresShell,
  installShell,
  wireShell,
].join("\n");

/** Manages the controllers of a KRaft quorum, in Kafka 3.9 and later. */
export const kafkaKraft = definePlugin({
  name: "kafka-kraft",
  options: kafkaKraftOptions,
  playbook: kafkaKraftPlaybook,
  adopt: adoptControllers,
  unsupportedOptions: ({ options }) => sameIds(options),
  optionsInForce: (options, inForce) => ({ ...options, settings: inForce.settings(options.settings) }),
  settingsInFiles: ({ settings, config }) => ({ settings, files: sh`${config}` }),
  describe: ({ name, options, nodes }) => ({
    facts: { kafka: options, nodes },
    unit: options.unit,
    dataDir: options.dataDir,
    // `format` creates no log, so the start guard also stops a unit that formats a wiped disk.
    dataPattern: /^meta\.properties$|\/\d+\.log$/,
    dataFiles: { data: "__cluster_metadata-0/*.log" },
    process: "java",
    testsWrites: true,
    // A voter first waits for its fetch to time out. Each of two rounds then takes up to two election timeouts.
    electionMs: (settings) =>
      Number(settings["controller.quorum.fetch.timeout.ms"] ?? 2000) +
      4 * Number(settings["controller.quorum.election.timeout.ms"] ?? 1000),
    launch,
    programs: ["bash", "gzip", "setpriv", "tar"],
    check: (node) => settingsCheck(options) + givenCheck(options) + controllerCheck(options, node),
    shell: `${shell}\n${securityShell(options)}`,
    read: (asks, node) => withShareable(readController(asks, node, options), asks),
    claims: ({ peerUrls }, { address, host }) =>
      [address, host].some((name) => peerUrls.includes(endpoint(name, options.port))),
    forbids: (change, seen) => controllerForbids(change, { seen, nodes, options }),
    derived: (key, seen) => seen.state === "held" ? derivedValue(key, seen) : undefined,
    membership: {
      admitsOlder: readsMetadata,
      // The learner's own check has already waited for a record that the leader committed during that check.
      caughtUp: (learner) => learner.linearizable,
      askPeers: (members, from) => askPeers(options, members, from),
      readPeers,
      completeId,
      // A static quorum cannot remove a voter.
      newIds: (seen) => isStatic(seen) ? undefined : "always",
      diskId: "kafka_disk_id",
      selfJoin: {
        setting: AUTO_JOIN,
        displaced: (node, seen) => displacedByPredecessor(node, seen, options),
      },
      installerIds: {
        of: (member) => nodeIdIn(member.id),
        toJoin: ({ name }, seen, replaced) =>
          replaced?.health === "unhealthy" && !Object.hasOwn(options.ids, name) &&
            (isStatic(seen) || !mayEvictSuccessor(replaced, seen))
            ? nodeIdIn(replaced.id)
            : nodeIdFor(name, options, seen),
      },
    },
    recovery: {
      survey: { ...controllerSurvey(options), load: controllerLoad(name, options) },
      consequences: (source) => controllerConsequences(source, options),
    },
    nodeTests: [
      { when: "member", on: memberNeeds(options) },
      { when: "join", on: joinNeeds(options) },
      { when: "settings", ...controllerSettingsTest(options) },
      {
        when: "restart",
        on: ({ name }, seen) =>
          seen.nodes[name]?.settings?.["controller.quorum.voters"]
            ? undefined
            : sh`kafka_can_return ${options.config}`,
      },
      { when: "stop", on: (node, seen) => stopCheck(node, nodes, seen, options.home) },
      { when: "rebuild", on: damageTestsOf(options) },
      { when: "audit", on: controllerOutlook },
    ],
    inspection: {
      fatalLine,
      logSearch,
      // Pre-vote came with 4.0 (KIP-996).
      elections: {
        lostLine:
          "Completed transition to (Candidate|Prospective|Resigned|Unattached).* from (Follower|Leader|null)",
        searchLine: "Completed transition to (Candidate|Prospective|Unattached)",
        wonLine: "Completed transition to Leader",
        lacksPreVote: (version) => version.startsWith("3."),
      },
      ports: () => [{ port: options.port, use: "peer" }],
      listedAt: listedEndpoints,
      namedMembers: namedControllers(options),
      peerHandshake: ({ settings }, endpoint) =>
        protocolIn(settings, options) === "PLAINTEXT" ? undefined : `kafka_handshake ${quote(endpoint)}`,
      judge: judgeReplicas,
    },
    configuration: {
      drift: (facts, _node, member, seen) => controllerDrift(facts, member, seen, options),
      settingsTable: kafkaKraftSettings,
      configured: () => options.settings,
      joiner: (node, seen) => {
        const cluster = { seen, nodes, options };
        const mismatch = allObjections([otherClasses(node, cluster), unlistedPrincipal(node, cluster)]);
        return { ...joinerOn(node, seen, options), mismatch };
      },
      neededFirst: restartBeforeRemoval,
      forecast: afterStart,
      writes: (change, node, seen) => controllerWrites(change, node, { seen, nodes, options }),
      effective: controllerEffective(options),
      settingsFile: { path: options.config },
    },
    upgrade: upgradeOf(name, options, nodes),
  }),
});

function derivedValue(key: string, seen: Observation): string | undefined {
  if (key === "leader") return seen.members.find((member) => member.leader)?.peerUrls[0];
  if (key === "healthyEndpoints") {
    return voters(seen).filter((member) => member.health === "healthy").flatMap((member) => member.peerUrls)
      .join(",") ||
      undefined;
  }
  return key === "endpoints" ? voters(seen).flatMap((member) => member.peerUrls).join(",") : undefined;
}
