/**
 * Why etcd does not allow a change: its versions, their settings, and how a node's unit passes settings to it.
 *
 * @module
 */
import {
  advise,
  allObjections,
  type Change,
  type HostNode,
  type Observation,
  type Refusal,
  type Service,
} from "quorate";
import { staleSettings } from "./settings/address_change.ts";
import { movesToMissingAddress } from "./settings/missing_address.ts";
import { unknownListenAddress } from "./settings/unknown_listen_address.ts";
import { wouldLeave } from "./settings/force_new_cluster.ts";
import { unreadableLearner } from "./settings/learner_auth.ts";
import { otherTokenKind } from "./settings/token_kind.ts";
import { wouldMove } from "./settings/data_dir_moved.ts";
import { unwritableSettings } from "./settings/unwritable_settings.ts";
import { unmovableData } from "./settings/nested_data.ts";
import type { Bound } from "./context.ts";
import {
  lacksEtcd,
  versionForBootstrap,
  versionForJoin,
  versionInstalledBy,
} from "./upgrade/version_to_install.ts";
import { cancelForbids } from "./upgrade/cancel.ts";
import { etcdForbids, startOf } from "./versions/rules.ts";
import { unreadableCrl } from "./versions/crl.ts";
import { unverifiedRecovery } from "./recovery/verified_releases.ts";
import { rejectedSettingsForbid } from "./versions/rejected_settings.ts";
import { besideSelfSigned, undecidedPlainClients } from "./settings/tls_transition.ts";

/**
 * All of etcd's objections to a change. Objections to a start are based on the version that the change
 * installs.
 */
export const forbidsOf = (bound: Bound): Service["forbids"] => (change: Change, seen: Observation) => {
  const { etcd: options } = bound;
  const version = versionInstalledBy(options, change, seen);
  const afterInstall = version === undefined ? seen : withInstalled(seen, startOf(change)?.node, version);
  const withVersion = (refusal: Refusal | undefined): Refusal | undefined =>
    version === undefined || refusal?.reason?.kind !== "unsupported"
      ? refusal
      : Object.assign({}, refusal, { reason: { ...refusal.reason, version } } satisfies Partial<Refusal>);
  return allObjections([
    cancelForbids(bound, change, seen),
    missingEtcdForbids(bound, change, seen),
    unverifiedRecovery(change, seen),
    staleSettings(options, change, seen),
    movesToMissingAddress(change, seen),
    unknownListenAddress(change, { seen, nodes: bound.nodes, options }),
    besideSelfSigned(options, change, seen),
    undecidedPlainClients(options, change, seen),
    ...[
      unmovableData(options, change, afterInstall),
      etcdForbids(change, afterInstall),
      rejectedSettingsForbid(options, change, afterInstall),
      unreadableCrl(change, afterInstall),
      unreadableLearner(options, change, afterInstall),
      otherTokenKind(change, { seen: afterInstall, nodes: bound.nodes, options }),
      wouldLeave(options, change, afterInstall),
      wouldMove(options, change, afterInstall),
      unwritableSettings(options, change, afterInstall),
    ].map(withVersion),
  ]);
};

/** Refuses a node without etcd, if the config has no suitable version to install. */
function missingEtcdForbids(bound: Bound, change: Change, seen: Observation): Refusal | undefined {
  const node = nodeWithoutEtcd(bound, change, seen);
  return node && {
    rule: "node",
    evidence:
      `${node.name} has no etcd, and options.archives has no version that is compatible with the other members`,
    unblock: advise(
      { install: "the members' version of etcd", on: node.name },
      "or",
      { add: ["that version", "options.archives"] },
    ),
    reason: { kind: "lacksPrograms", node: node.name, programs: [bound.etcd.binary] },
  };
}

function nodeWithoutEtcd(bound: Bound, change: Change, seen: Observation): HostNode | undefined {
  if (change.case === "bootstrap") {
    return change.nodes.find((node) =>
      lacksEtcd(node, seen) && versionForBootstrap(bound, node, seen) === undefined
    );
  }
  const joins = change.case === "add" || change.case === "replace" || change.case === "repairWiped";
  if (!joins || !lacksEtcd(change.node, seen)) return undefined;
  return versionForJoin(bound.etcd, change.node, seen) === undefined ? change.node : undefined;
}

/** The observation, with the version that will be installed on `node` when the change starts etcd. */
const withInstalled = (seen: Observation, node: HostNode | undefined, installed: string): Observation => {
  const facts = seen.nodes[node?.name ?? ""];
  return facts === undefined
    ? seen
    : { ...seen, nodes: { ...seen.nodes, [facts.node]: { ...facts, installed } } };
};
