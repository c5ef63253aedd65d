/**
 * Checks that etcd can start on a new node before a member is removed or registered for it (S12). A
 * registered member that cannot start counts against the quorum, and the vote of the member that it replaced
 * is missing.
 *
 * The test runs on the node, and takes about half a second:
 *
 * - `known_obstacles.sh` looks for another process on etcd's ports, a missing route to the members, and a
 *   certificate that they do not trust or that names another address.
 * - `preflight.sh` starts etcd as a cluster of one, with its own unit and settings. It gets a private network
 *   with the node's addresses, and an empty data directory. All other files are read-only.
 *
 * The test comes before the snapshot, because each run repeats the test for as long as it fails.
 *
 * The test start differs from the real one only in the settings that make it a cluster of one, with fast elections and
 * its log on standard error (log_files.ts). If etcd's error names one of these, the test proves nothing, and the join continues.
 *
 * @module
 */
import {
  type Change,
  given,
  type HostNode,
  joinedWithData,
  node as onNode,
  preflightOn,
  run,
  type Settings,
  sh,
  step,
  type TestOn,
} from "quorate";
import { callerVariables, peerUrlsBeside } from "../certs/peer_trust.ts";
import { readdress } from "../settings/address_change.ts";
import { detailsOf } from "../details.ts";
import { clientUrl, type EtcdOptions, memberName, peerUrl } from "../options.ts";
import { inTransition } from "../settings/tls_transition.ts";
import type { Context } from "../context.ts";
import { writeUnit } from "../shared_steps.ts";
import { initialSettings, settingWords } from "../settings/first_start.ts";
import { editableConfigFile, testStartEdits } from "../settings/config_file/edit.ts";
import { joinEdits } from "../settings/config_file/join.ts";
import { ownSettings } from "../settings/desired_settings.ts";
import { inEffect } from "../settings/effective.ts";
import {
  nameToJoin,
  peerUrlsToJoin,
  type SettingsContext,
  settingsToJoin,
  writableConfigFile,
} from "../settings/member_settings.ts";
import { versionToStart } from "../upgrade/version_to_install.ts";
import { canLogAgain, createLogFolders } from "./log_files.ts";

const clusterOfOne = (node: HostNode, cluster: SettingsContext): string =>
  peerUrlsToJoin(node, cluster).map((url) => `${nameToJoin(node, cluster)}=${url}`).join(",");

/** The server's `ETCD_CERT_FILE`, and all files for peers, such as `ETCD_PEER_KEY_FILE`. */
const TESTED_FILE_SETTING = /^ETCD_(PEER_\w+|CERT)_FILE$/;

/** The certificate settings that a join leaves unchanged on the node. The preflight tests those files too. */
function keptFiles(node: HostNode, cluster: SettingsContext): Settings {
  const written = settingsToJoin(node, cluster, undefined);
  const present = cluster.seen.nodes[node.name]?.settings ?? {};
  return Object.fromEntries(
    Object.entries(ownSettings({ ...cluster.options, env: {} }, node))
      .filter(([key]) => TESTED_FILE_SETTING.test(key) && !(key in written))
      .map(([key, path]) => [key, inEffect(present, key)?.value ?? path]),
  );
}

/** The URLs and the certificates with which a node is going to start. */
export const settingsAtStart = (node: HostNode, cluster: SettingsContext): Settings => ({
  ETCD_INITIAL_ADVERTISE_PEER_URLS: peerUrlsToJoin(node, cluster).join(","),
  ...settingsToJoin(node, cluster, undefined),
  ...keptFiles(node, cluster),
});

export function preflight(node: HostNode, context: Context, change: Change) {
  const { options, seen } = context;
  const peers = peerUrlsBeside(node, seen);
  const version = versionToStart(node, context);
  const settings = [
    ...initialSettings(node, context, "new", clusterOfOne(node, context), version),
    ...settingWords(keptFiles(node, context)),
  ];
  const caller = callerVariables(node, context, settingsAtStart(node, context));
  const edits = testStartEdits(writableConfigFile(node, context), joinEdits(node, context, version));
  // Messages name the node, whose member may have another name.
  const named = nameToJoin(node, context) === node.name ? sh`` : sh`etcd_node=${node.name} `;
  const command =
    sh`${caller}${edits}${named}etcd_try ${options.unit} ${options.envFile} ${peers} ${settings}`;
  const test = given(peers !== "", () => [
    step(`try:${node.name}`, run(command), {
      title: `check that etcd can start on ${node.name}`,
      on: onNode(node),
      effect: preflightOn(node),
      timeoutMs: 120_000,
      // The former member of a wiped node is still recorded, and may have left files.
      ...(change.case === "repairWiped" ? { idempotent: true } : { unless: joinedWithData(node) }),
    }),
  ]);
  return [
    ...writeUnit(node, context),
    ...createLogFolders(node, context),
    ...readdress(node, seen, options),
    ...test,
  ];
}

/**
 * Tests that a running member could start again. There is no test start in a container, nor half-way through an upgrade, whose own
 * steps test the binary and roll back.
 */
export const restartPreflightOf = (options: EtcdOptions): TestOn<"restart"> => (node, seen, settings) => {
  const isContained = options.manifest !== undefined || options.container;
  const hasTestStart = !isContained && detailsOf(seen.nodes[node.name]).former === undefined;
  // Without a test start, `etcd_can_return` gets "container" in place of the binary, or an empty word during an upgrade.
  const insteadOfBinary = isContained ? "container" : "";
  const binary = hasTestStart ? options.binary : insteadOfBinary;
  const current = inTransition(options, seen);
  const identity = [memberName(node.name, options), peerUrl(node, current), clientUrl(node, current)];
  const changes = hasTestStart ? settingWords(settings) : [];
  const edits = testStartEdits(editableConfigFile(seen.nodes[node.name]?.settings, options), settings);
  const logs = canLogAgain(settings, seen.nodes[node.name], options);
  return sh`${logs}${edits}etcd_can_return ${binary} ${options.envFile} ${identity} ${changes}`;
};
