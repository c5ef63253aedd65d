/**
 * Why etcd does not allow a change: its versions, their settings, and how a node's unit passes settings to it.
 *
 * @module
 */
import {
  allObjections,
  type Change,
  type HostNode,
  type Observation,
  type Refusal,
  type Service,
} from "quorate";
import { staleSettings } from "./settings/address_change.ts";
import { movesToMissingAddress } from "./settings/missing_address.ts";
import { wouldLeave } from "./settings/force_new_cluster.ts";
import { unreadableLearner } from "./settings/learner_auth.ts";
import { wouldMove } from "./settings/data_dir_moved.ts";
import { untold } from "./settings/unwritable_settings.ts";
import { notWhole } from "./settings/nested_data.ts";
import type { Bound } from "./context.ts";
import { broughtBy, hasNone, versionForBootstrap, versionForJoin } from "./upgrade/version_to_install.ts";
import { cancelForbids } from "./upgrade/cancel.ts";
import { etcdForbids, startOf } from "./versions/rules.ts";
import { unreadableCrl } from "./versions/crl.ts";
import { unverifiedRecovery } from "./recovery/verified_releases.ts";
import { wouldEnd } from "./versions/rejected_settings.ts";
import { besideSelfSigned } from "./settings/tls_transition.ts";

/** What a service with these options asks before each change. */
export const forbidsOf = (bound: Bound): Service["forbids"] => (change: Change, seen: Observation) => {
  const { etcd: options } = bound;
  const version = broughtBy(options, change, seen);
  const then = version === undefined ? seen : withProgram(seen, startOf(change)?.node, version);
  const withVersion = (no: Refusal | undefined): Refusal | undefined =>
    version === undefined || no?.reason?.kind !== "unsupported"
      ? no
      : Object.assign({}, no, { reason: { ...no.reason, version } });
  return allObjections([
    cancelForbids(bound, change, seen),
    withoutProgram(bound, change, seen),
    unverifiedRecovery(change, seen),
    staleSettings(options, change, seen),
    movesToMissingAddress(change, seen),
    besideSelfSigned(options, change, seen),
    ...[
      notWhole(options, change, then),
      etcdForbids(change, then),
      wouldEnd(options, change, then),
      unreadableCrl(change, then),
      unreadableLearner(options, change, then),
      wouldLeave(options, change, then),
      wouldMove(options, change, then),
      untold(options, change, then),
    ].map(withVersion),
  ]);
};

/** A node without etcd, for which the config has no version that fits. */
function withoutProgram(bound: Bound, change: Change, seen: Observation): Refusal | undefined {
  const joins = change.case === "add" || change.case === "replace" || change.case === "repairWiped";
  const bare = change.case === "bootstrap"
    ? change.nodes.find((n) => hasNone(n, seen) && versionForBootstrap(bound, n, seen) === undefined)
    : joins && hasNone(change.node, seen) && versionForJoin(bound.etcd, change.node, seen) === undefined
    ? change.node
    : undefined;
  return bare && {
    rule: "node",
    evidence:
      `${bare.name} has no etcd, and options.archives has no version that is compatible with the other members`,
    unblock: `install the members' version of etcd on ${bare.name}, or add that version to options.archives`,
    reason: { kind: "lacksPrograms", node: bare.name, programs: [bound.etcd.binary] },
  };
}

/** The observation, with the version that will be installed on `node` when the change starts etcd. */
const withProgram = (seen: Observation, node: HostNode | undefined, installed: string): Observation => {
  const facts = seen.nodes[node?.name ?? ""];
  return facts === undefined
    ? seen
    : { ...seen, nodes: { ...seen.nodes, [facts.node]: { ...facts, installed } } };
};
