/**
 * Steps that start a new etcd cluster from one disk or from a snapshot (S19).
 *
 * `etcdctl snapshot restore` gives the data new ids, from a token that is used once. `--force-new-cluster` would keep the old ids,
 * so former members that return would join the new cluster, or elect a leader beside it. On 3.5.30, two clusters with the same id
 * then served at once.
 *
 * @module
 */
import * as q from "quorate";
import {
  type ChangeOf,
  configures,
  given,
  type HostNode,
  type KeptSnapshot,
  node as onNode,
  nothing,
  prepareNewCluster,
  putSnapshot,
  run,
  sh,
  step,
} from "quorate";
import { readdress } from "../settings/address_change.ts";
import { memberName, peerUrl } from "../options.ts";
import { type Context, layout } from "../context.ts";
import { afterLogMove, writeUnit } from "../shared_steps.ts";
import { initialSettings } from "../settings/first_start.ts";
import { STALE } from "../settings/sources.ts";
import { withTemporaryClient } from "./clients.ts";

/** The time allowed for copying all data and replaying its log. */
const REPLAY_MS = 3_600_000;

const WEEK_MS = 7 * 86_400_000;
const REVISIONS_PER_WEEK = 1_000_000_000;

type Recovery = ChangeOf<"recover" | "restore">;

/** Calls a shell function that prepares a new cluster from the node's disk. */
function fromDisk(prepare: q.Command, recovery: Recovery, context: Context): q.Command {
  const { node, token } = recovery;
  const options = context.options;
  const end = recovery.case === "recover" ? recovery.loadedEnd : undefined;
  const loaded = end === undefined
    ? sh``
    : sh`etcd_loaded_term=${String(end.term)} etcd_loaded_index=${String(end.index)} && `;
  const words = [options.unit, options.dataDir, options.binary, node.name, peerUrl(node, options), token];
  return withTemporaryClient(recovery, context, sh`${loaded}${prepare} ${words}`);
}

/** A restore has written the unit and prepared its data before anything is fenced. */
export function newCluster(recovery: Recovery, context: Context) {
  const title = `prepare a new cluster from the data of ${recovery.node.name}, in a separate directory`;
  const isFromDisk = recovery.case === "recover";
  return {
    whose: recovery.memberId ?? "none",
    unit: given(isFromDisk, () => writeUnit(recovery.node, context)),
    steps: given(
      isFromDisk,
      () => [prepareNewCluster(recovery.node, fromDisk(sh`etcd_ready_disk`, recovery, context), title)],
    ),
    ...startWithLog(context),
  };
}

const { fenceAll, prepareData, activate, startAlone } = q.recoveryPhases(layout, newCluster);

export const recoveryPhases = {
  writeUnit: (recovery: Recovery, context: Context) => writeUnit(recovery.node, context),
  readdress: (recovery: Recovery, context: Context) => atNewAddress(recovery.node, context),
  /** Tests a copy before anything is fenced. That copy is used if nothing has been written since. */
  rehearse: (change: ChangeOf<"recover">, context: Context) =>
    given(!change.decided && change.node, (node) => [
      step(`rehearse:${node.name}`, run(fromDisk(sh`etcd_rehearse`, change, context)), {
        title: `use a copy of the data on ${node.name} to check that a new cluster can start from that data`,
        on: onNode(node),
        effect: nothing,
        idempotent: true,
        timeoutMs: REPLAY_MS,
      }),
    ]),
  configureAlone: (recovery: Recovery, context: Context) => configureAlone(recovery.node, context),
  unpackSnapshot,
  fenceAll,
  prepareData,
  activate,
  startAlone,
};

const startWithLog = ({ options }: Context) =>
  options.walDir === undefined ? {} : { start: afterLogMove(options, sh`quorate_start_own ${options.unit}`) };

/**
 * If the host has a new address, its certificates and settings must have that address before the old cluster
 * is abandoned.
 */
function atNewAddress(node: HostNode, { seen, options }: Context) {
  const hasNewAddress = seen.nodes[node.name]?.settings?.[STALE] !== undefined;
  const checkCertificates = given(hasNewAddress && options.tls, ({ cert, peerCert = cert }) => {
    const command = sh`etcd_all_certified ${node.name} ${peerUrl(node, options)} ${cert} ${peerCert}`;
    return [step(`certified:${node.name}`, run(command), {
      title: `check that the certificates of ${node.name} are valid for ${node.address}`,
      on: onNode(node),
      effect: nothing,
      idempotent: true,
    })];
  });
  return [...checkCertificates, ...readdress(node, seen, options)];
}

/** What `etcd_next_revision` adds if it cannot use the clock: 10^9 for each week. */
function revisionBumpArgument({ ageMs = 0 }: KeptSnapshot) {
  const weeks = Math.ceil(ageMs / WEEK_MS);
  return weeks > 1 ? sh` ${weeks * REVISIONS_PER_WEEK}` : sh``;
}

/** Writes the settings on a host that never was a member. A former member keeps its settings. */
function configureAlone(node: HostNode, context: Context) {
  const options = context.options;
  const facts = context.seen.nodes[node.name];
  return given(facts?.latch === "none" && facts.data.state !== "present", () => {
    const alone = { ...context, seen: { ...context.seen, members: [] } };
    const cluster = `${memberName(node.name, options)}=${peerUrl(node, options)}`;
    const settings = initialSettings(node, alone, "existing", cluster, facts?.installed);
    const command =
      sh`quorate_disable ${options.unit} && etcd_set_keys ${options.unit} ${options.envFile} ${settings}`;
    return [
      step(`configure:${node.name}`, run(command), {
        title: `configure ${node.name}`,
        on: onNode(node),
        effect: configures(node, "existing"),
        idempotent: true,
      }),
    ];
  });
}

function unpackSnapshot(change: ChangeOf<"restore">, context: Context) {
  const { node, token, snapshot } = change;
  const { service, options } = context;
  const file = `/var/lib/quorate/${service}/restore.db`;
  const url = peerUrl(node, options);
  const words = sh`${options.unit} ${options.dataDir} ${file} ${node.name} ${url} ${token}${
    revisionBumpArgument(snapshot)
  }`;
  return [
    putSnapshot(node, snapshot, file),
    prepareNewCluster(
      node,
      withTemporaryClient(
        change,
        context,
        sh`etcd_temporary_binary=${options.binary} && etcd_ready_snapshot ${words}`,
      ),
      `restore the snapshot into a new directory beside the data directory of ${node.name}`,
      snapshot,
    ),
  ];
}
