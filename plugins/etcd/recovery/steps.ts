/**
 * Steps that start a new etcd cluster from one disk or from a snapshot (S19).
 *
 * The data becomes another cluster: `etcdctl snapshot restore` gives it ids of its own, from a token that is used once. A
 * member that was forced alone (`--force-new-cluster`) keeps the ids of then, so the others would join it when they come
 * back, or elect a leader beside it: on 3.5.30 two clusters of the same id served at once.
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
  node,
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

/** A copy of all data, and the replay of its log. */
const REPLAY_MS = 3_600_000;

type Recovery = ChangeOf<"recover" | "restore">;

/** Calls a shell function that prepares a new cluster from the node's disk. */
function fromDisk(prepare: q.Command, recovery: Recovery, context: Context): q.Command {
  const { node: n, token } = recovery;
  const o = context.options;
  const end = recovery.case === "recover" ? recovery.loadedEnd : undefined;
  const loaded = end === undefined
    ? sh``
    : sh`etcd_loaded_term=${`${end.term}`} etcd_loaded_index=${`${end.index}`} && `;
  const words = sh`${o.unit} ${o.dataDir} ${o.binary} ${n.name} ${peerUrl(n, o)} ${token}`;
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
    given(!change.decided && change.node, (n) => [
      step(`rehearse:${n.name}`, run(fromDisk(sh`etcd_rehearse`, change, context)), {
        title: `use a copy of the data on ${n.name} to check that a new cluster can start from that data`,
        on: node(n),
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

const startWithLog = ({ options: o }: Context) =>
  o.walDir === undefined ? {} : { start: afterLogMove(o, sh`quorate_start_own ${o.unit}`) };

/** If the host has a new address, its certificates and its settings have to name it before the old cluster is given up. */
function atNewAddress(n: HostNode, { seen, options: o }: Context) {
  return [
    ...given(seen.nodes[n.name]?.settings?.[STALE] !== undefined && o.tls, ({ cert, peerCert = cert }) => [
      step(
        `certified:${n.name}`,
        run(sh`etcd_all_certified ${n.name} ${peerUrl(n, o)} ${cert} ${peerCert}`),
        {
          title: `check that the certificates of ${n.name} are valid for ${n.address}`,
          on: node(n),
          effect: nothing,
          idempotent: true,
        },
      ),
    ]),
    ...readdress(n, seen, o),
  ];
}

/** What `etcd_next_revision` adds if it cannot use the clock: 10^9 for each week. */
function bump({ ageMs = 0 }: KeptSnapshot) {
  const weeks = Math.ceil(ageMs / (7 * 86_400_000));
  return weeks > 1 ? sh` ${weeks * 1_000_000_000}` : sh``;
}

/** A host that never was a member has no settings yet. Those of a former member stay as they are. */
function configureAlone(n: HostNode, context: Context) {
  const o = context.options;
  const facts = context.seen.nodes[n.name];
  return given(facts?.latch === "none" && facts.data.state !== "present", () => {
    const alone = { ...context, seen: { ...context.seen, members: [] } };
    const cluster = `${memberName(n.name, o)}=${peerUrl(n, o)}`;
    const settings = initialSettings(n, alone, "existing", cluster, facts?.installed);
    const command = sh`quorate_disable ${o.unit} && etcd_set_keys ${o.unit} ${o.envFile} ${settings}`;
    return [
      step(`configure:${n.name}`, run(command), {
        title: `configure ${n.name}`,
        on: node(n),
        effect: configures(n, "existing"),
        idempotent: true,
      }),
    ];
  });
}

function unpackSnapshot(change: ChangeOf<"restore">, context: Context) {
  const { node: n, token, snapshot } = change;
  const { service, options: o } = context;
  const file = `/var/lib/quorate/${service}/restore.db`;
  const url = peerUrl(n, o);
  const words = sh`${o.unit} ${o.dataDir} ${file} ${n.name} ${url} ${token}${bump(snapshot)}`;
  return [
    putSnapshot(n, snapshot, file),
    prepareNewCluster(
      n,
      withTemporaryClient(
        change,
        context,
        sh`etcd_temporary_binary=${o.binary} && etcd_ready_snapshot ${words}`,
      ),
      `restore the snapshot into a new directory beside the data directory of ${n.name}`,
      snapshot,
    ),
  ];
}
