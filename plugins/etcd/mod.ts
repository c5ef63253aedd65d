/**
 * The etcd plugin.
 *
 * @module
 */
import { type Binding, broughtVersions, bySetUp, definePlugin, type ServiceView, type Tri } from "quorate";
import { adoptEtcd } from "./adopt/adopt.ts";
import { etcdAskPeers, etcdCheck, rareFunctions } from "./check/check.ts";
import { etcdCertificates } from "./certs/files.ts";
import { etcdHandshake } from "./certs/peer_trust.ts";
import { adoptContainers, orInContainer } from "./container/mod.ts";
import { leaderUrl } from "./etcdctl.ts";
import { derive } from "./late_values.ts";
import { lateShell, probeShell } from "./runbook.ts";
import { memberDrift } from "./settings/member_drift.ts";
import { etcdForecast } from "./settings/forecast.ts";
import { etcdNewClient } from "./check/new_client.ts";
import { namedMembers } from "./adopt/named_members.ts";
import { etcdEffective, etcdSettingsTest } from "./settings/inspection.ts";
import { nextStartOf } from "./settings/member_settings.ts";
import { withMode } from "./settings/config_file/defaults.ts";
import { otherTokenKey } from "./settings/token_key.ts";
import { configuredSettings } from "./settings/given.ts";
import { etcdJoiner, keepingLikePeers } from "./settings/like_peers.ts";
import { etcdSettings } from "./settings/table.ts";
import { versionToStart } from "./upgrade/version_to_install.ts";
import { lacksPreVote } from "./settings/pre_vote.ts";
import { etcdWrites } from "./settings/steps.ts";
import { etcdFatalLine } from "./check/damage.ts";
import { damageTestsOf } from "./check/damage_tests.ts";
import { etcdComparison } from "./check/comparison.ts";
import { forbidsOf } from "./forbids.ts";
import { type EtcdOptions, memberName, ON_NODE, peerUrl, withScheme } from "./options.ts";
import { inEffect } from "./settings/effective.ts";
import { launch } from "./launch.ts";
import underSystemd from "./playbook.ts";
import inStaticPods from "./kubeadm/playbook.ts";
import { readEtcd, readPeers } from "./check/read.ts";
import { membersIn, promotedIn } from "./check/member_list.ts";
import { restartPreflightOf } from "./preflight/preflight.ts";
import { readSnapshot } from "./recovery/snapshot.ts";
import { etcdShell } from "./shell.ts";
import { etcdOptions } from "./options_spec.ts";
import { etcdLoad, etcdSurvey } from "./recovery/survey.ts";
import { leftover } from "./upgrade/leftovers.ts";
import { upgradesOf } from "./upgrade/path.ts";
import { joinerVersionOf } from "./upgrade/steps.ts";
import { oldestPeer } from "./versions/minors.ts";
import { cannotRestore } from "./versions/rules.ts";
import { detailsOf } from "./details.ts";
import backupShell from "./tasks/backup.sh" with { type: "text" };
import { etcdBackup } from "./tasks/backup.ts";
import defragShell from "./tasks/defrag.sh" with { type: "text" };
import { defragTasks } from "./tasks/defrag.ts";
import { orKubeadm } from "./kubeadm/adopt.ts";
import { unsupportedForPods } from "./kubeadm/forbids.ts";
import { orStaticPod } from "./kubeadm/service.ts";
import { findingTools, withToolsDir } from "./tools_dir.ts";
import { joinNeeds, memberNeeds, readinessShell } from "./readiness/needs.ts";
import { settingsInFiles } from "./settings/settings_in_files.ts";
import { awaitsTls, beforeDecision, inTransition } from "./settings/tls_transition.ts";
import { etcdConsequences } from "./recovery/clients.ts";
import { etcdOutlook } from "./readiness/outlook.ts";

export { kubeadmPhases, kubeadmTable } from "./kubeadm/operations.ts";
export { etcdPhases, etcdTable } from "./operations.ts";
export type { EtcdOptions, EtcdTls } from "./options.ts";

/** The built-in playbook, for both systemd and static pods. */
export const etcdPlaybook = bySetUp(underSystemd, inStaticPods);

const shell = [etcdShell, defragShell, backupShell, readinessShell].join("\n");

const DEFAULT_ELECTION_TIMEOUT_MS = 1000;

/** A learner this many entries behind catches up within the round trip that promotes it. */
const IN_SYNC_ENTRIES = 1000n;

/**
 * A learner is in sync if it has the leader's term, is only a few entries behind, and has the 90 % of the log that etcd
 * requires for a promotion (`isLearnerReady`). Both indexes come from one observation.
 */
function caughtUp(learner: ServiceView, leader: ServiceView): Tri {
  if (learner.index === undefined || leader.index === undefined || learner.local === "unknown") {
    return "unknown";
  }
  const isNear = leader.index - learner.index <= IN_SYNC_ENTRIES;
  const hasNinetyPercent = learner.index * 10n >= leader.index * 9n;
  const followsLeader = learner.local === "yes" && learner.term === leader.term;
  return followsLeader && isNear && hasNinetyPercent ? "yes" : "no";
}

/** Makes the options of the other nodes part of a node's own, because URLs and names of members depend on them. */
const withOptionsOfOtherNodes =
  <T>(describe: (to: Binding<EtcdOptions>) => T) => (to: Binding<EtcdOptions>): T =>
    describe(
      to.optionsOn === undefined ? to : { ...to, options: { ...to.options, [ON_NODE]: to.optionsOn } },
    );

/** Manages etcd clusters, version 3.4 and later. */
export const etcd = definePlugin({
  name: "etcd",
  options: etcdOptions,
  playbook: etcdPlaybook,
  adopt: orKubeadm(adoptContainers(findingTools(adoptEtcd))),
  readSnapshot,
  unsupportedOptions: unsupportedForPods,
  backup: etcdBackup,
  defrag: defragTasks,
  settingsInFiles,
  optionsInForce: (options, { seen, settings }) => ({
    ...options,
    env: settings(options.env, (ofNode, key) => inEffect(ofNode, key)?.value),
    tls: awaitsTls(options, seen) ? undefined : options.tls,
  }),
  // This describes etcd under systemd. Each wrapper adapts the description if its option is set.
  describe: withOptionsOfOtherNodes(
    orStaticPod(orInContainer(withToolsDir(({ name, options, nodes, version }) => ({
      facts: { etcd: options, nodes, version },
      unit: options.unit,
      dataDir: options.dataDir,
      logDir: options.walDir,
      // etcd starts as a new member if it finds no log (`wal.Exist`).
      dataPattern: /^member\/wal\/.*\.wal$/,
      dataFiles: options.walDir === undefined
        ? { data: "member/wal/*.wal" }
        : { data: "member/snap/db", log: "*.wal" },
      process: "etcd",
      testsWrites: true,
      // An election begins after up to two election timeouts, and a split vote needs a second round.
      electionMs: (settings) =>
        4 * Number(inEffect(settings, "ETCD_ELECTION_TIMEOUT")?.value ?? DEFAULT_ELECTION_TIMEOUT_MS),
      launch,
      programs: ["etcdctl", options.binary],
      // The binaries that Quorate can install itself, if the config has a source for them.
      ...(broughtVersions(options).length === 0 ? {} : { brings: ["etcdctl", options.binary] }),
      shell,
      rareFunctions: rareFunctions(options, version),
      check: (node) => etcdCheck(options, node, version),
      read: (asks, node) => readEtcd(asks, node, options, name),
      claims: (member, node) =>
        member.peerUrls.some((url) => withScheme(url, "http") === withScheme(peerUrl(node, options), "http")),
      forbids: forbidsOf({ etcd: options, nodes, version }),
      derived: (key, seen, desired) =>
        key === "leaderUrl" ? leaderUrl(seen, nodes, options) : derive(key, seen, desired, options),
      certificates: etcdCertificates(options),
      membership: {
        askPeers: (members, from) => etcdAskPeers(options, members, from),
        readPeers,
        caughtUp,
        diskId: "etcd_disk_id",
        newIds: () => "always",
        // etcd chooses the member ids itself, so an external installer needs only the member names.
        installerIds: { of: (member) => member.name, toJoin: (node) => memberName(node.name, options) },
        recordIn: (output, before) => membersIn(output) ?? promotedIn(output, before),
      },
      configuration: {
        forecast: (start) => etcdForecast(options, start),
        writes: (change, node, seen) =>
          etcdWrites(change, node, { seen, nodes, options: inTransition(options, seen) }),
        effective: etcdEffective,
        settingsTable: etcdSettings,
        configured: () => configuredSettings(options),
        joiner: (node, seen) => {
          const cluster = { seen, nodes, options: inTransition(options, seen) };
          const start = nextStartOf(node, cluster, versionToStart(node, cluster));
          return { ...etcdJoiner(start, seen, options), mismatch: otherTokenKey(node, cluster) };
        },
        ...options.manifest === undefined &&
          { settingsFile: { path: options.envFile, variable: "etcd_config" } },
        drift: (facts, node, member, seen) => {
          const now = inTransition(options, seen);
          const differing = beforeDecision(
            now,
            member,
            seen,
            (options) =>
              keepingLikePeers(memberDrift(facts, node, member, { seen, nodes, options }), node, seen),
          );
          const drift = { ...differing, settings: withMode(differing.settings, facts.settings) };
          const left = leftover(facts, member, seen);
          return Object.keys(left).length === 0
            ? drift
            : { ...drift, firstStart: { ...drift.firstStart, ...left } };
        },
      },
      inspection: {
        ports: () => [{ port: options.peerPort, use: "peer" }, { port: options.clientPort, use: "client" }],
        peerHandshake: etcdHandshake(options),
        newClient: () => etcdNewClient(options),
        namedMembers: namedMembers(options),
        comparison: etcdComparison(options),
        fatalLine: etcdFatalLine,
        elections: {
          lacksPreVote,
          lostLine: " lost leader |newRaft ",
          searchLine: "is starting a new election",
        },
      },
      upgrade: {
        exchanged: (facts) => detailsOf(facts).age !== undefined,
        upgrades: (wanted, seen, back) => upgradesOf(options, nodes, wanted, seen, back),
        oldestPeer,
        joinerVersion: joinerVersionOf({ service: name, options }),
      },
      nodeTests: [
        { when: "member", on: (node, seen) => memberNeeds(inTransition(options, seen), node, seen) },
        { when: "join", on: (node, seen) => joinNeeds(inTransition(options, seen), nodes, node, seen) },
        { when: "settings", ...etcdSettingsTest(options, version) },
        { when: "restart", on: restartPreflightOf(options) },
        { when: "rebuild", on: damageTestsOf(options) },
        { when: "audit", on: (_node, seen, facts) => etcdOutlook(options, facts, seen) },
      ],
      recovery: {
        survey: { ...etcdSurvey(options), load: etcdLoad(name, options) },
        cannotRestore,
        consequences: etcdConsequences,
      },
      runbook: {
        lateShell: (late, seen, desired) =>
          lateShell(late, seen, desired, nodes, inTransition(options, seen)),
        probeShell: (probe, seen) => probeShell(probe, seen, nodes, options),
      },
    })))),
  ),
});
