/**
 * Checks that etcd can start on a new node before a member is removed or registered for it (S12). A member that cannot
 * start counts against the quorum, and the vote of one that was removed for it is missing.
 *
 * The node itself sees to that, in about half a second:
 *
 * - `known_obstacles.sh` looks for what is known to fail: another program on etcd's ports, no way to any member, a certificate that the
 *   members do not trust or that names another address.
 * - `preflight.sh` starts etcd once, as its own unit does and with its own settings: in a network of its own that has the node's
 *   addresses, with an empty folder in place of the data and everything else read-only. There it is a cluster of one, so that
 *   it comes up without the others.
 *
 * It comes before the snapshot: while a node says no, each run asks it again, and should cost no more than that.
 *
 * @module
 */
import {
  type Change,
  given,
  type HostNode,
  node,
  preflightOn,
  recorded,
  run,
  type Settings,
  sh,
  step,
  type TestOn,
} from "quorate";
import { readdress } from "../settings/address_change.ts";
import { detailsOf } from "../details.ts";
import { clientUrl, type EtcdOptions, memberName, peerUrl } from "../options.ts";
import { inTransition } from "../settings/tls_transition.ts";
import type { Context } from "../context.ts";
import { writeUnit } from "../shared_steps.ts";
import { initialSettings, settingWords } from "../settings/first_start.ts";
import { ownSettings } from "../settings/desired_settings.ts";
import { inEffect } from "../settings/effective.ts";
import { type Cluster, nameToJoin, peerUrlsToJoin, settingsToJoin } from "../settings/member_settings.ts";
import { versionToStart } from "../upgrade/version_to_install.ts";

const alone = (node: HostNode, cluster: Cluster): string =>
  peerUrlsToJoin(node, cluster).map((url) => `${nameToJoin(node, cluster)}=${url}`).join(",");

/** The certificates that a join does not write into the settings. A member that keeps its own has them tested all the same. */
function keptFiles(node: HostNode, cluster: Cluster): Settings {
  const written = settingsToJoin(node, cluster, undefined);
  const there = cluster.seen.nodes[node.name]?.settings ?? {};
  return Object.fromEntries(
    Object.entries(ownSettings({ ...cluster.options, env: {} }, node))
      .filter(([key]) => /^ETCD_(PEER_\w+|CERT)_FILE$/.test(key) && !(key in written))
      .map(([key, path]) => [key, inEffect(there, key)?.value ?? path]),
  );
}

/** The URLs and the certificates with which a node is going to start. */
export const settingsAtStart = (node: HostNode, cluster: Cluster): Settings => ({
  ETCD_INITIAL_ADVERTISE_PEER_URLS: peerUrlsToJoin(node, cluster).join(","),
  ...settingsToJoin(node, cluster, undefined),
  ...keptFiles(node, cluster),
});

export function preflight(n: HostNode, context: Context, change: Change) {
  const { options: o, seen } = context;
  const peers = seen.members.flatMap((m) =>
    m.role === "voter" && m.health === "healthy" && m.node !== n.name ? m.peerUrls : []
  );
  const settings = initialSettings(n, context, "new", alone(n, context), versionToStart(n, context))
    .concat(settingWords(keptFiles(n, context)));
  return [
    ...writeUnit(n, context),
    ...readdress(n, seen, o),
    ...given(peers.length > 0 && n, (at) => [
      step(`try:${at.name}`, run(sh`etcd_try ${o.unit} ${o.envFile} ${peers.join(",")} ${settings}`), {
        title: `check that etcd can start on ${at.name}`,
        on: node(at),
        effect: preflightOn(at),
        timeoutMs: 120_000,
        // The former member of a wiped node is still recorded.
        ...(change.case === "repairWiped" ? { idempotent: true } : { unless: recorded(at) }),
      }),
    ]),
  ];
}

/**
 * Tests that a running member could start again. There is no test start in a container, nor half-way through an upgrade, whose own
 * steps test the binary and roll back.
 */
export const restartPreflightOf = (options: EtcdOptions): TestOn<"restart"> => (node, seen, settings) => {
  const isContained = options.manifest !== undefined || options.container;
  const hasTestStart = !isContained && detailsOf(seen.nodes[node.name]).former === undefined;
  const binary = hasTestStart ? options.binary : isContained ? "container" : "";
  const now = inTransition(options, seen);
  return sh`etcd_can_return ${binary} ${options.envFile} ${memberName(node.name, options)} ${
    peerUrl(node, now)
  } ${clientUrl(node, now)} ${hasTestStart ? settingWords(settings) : []}`;
};
