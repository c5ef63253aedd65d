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
function fromDisk(prepare: q.Command, f: Recovery, c: Context): q.Command {
  const { node: n, token } = f, o = c.options, end = f.case === "recover" ? f.loadedEnd : undefined;
  const loaded = end === undefined
    ? sh``
    : sh`etcd_loaded_term=${`${end.term}`} etcd_loaded_index=${`${end.index}`} && `;
  const words = sh`${o.unit} ${o.dataDir} ${o.binary} ${n.name} ${peerUrl(n, o)} ${token}`;
  return withTemporaryClient(f, c, sh`${loaded}${prepare} ${words}`);
}

/** A restore has written the unit and prepared its data before anything is fenced. */
export function newCluster(f: Recovery, c: Context) {
  const title = `prepare a new cluster from the data of ${f.node.name}, in a separate directory`;
  const isFromDisk = f.case === "recover";
  return {
    whose: f.memberId ?? "none",
    unit: given(isFromDisk, () => writeUnit(f.node, c)),
    steps: given(
      isFromDisk,
      () => [prepareNewCluster(f.node, fromDisk(sh`etcd_ready_disk`, f, c), title)],
    ),
    ...startWithLog(c),
  };
}

const { fenceAll, prepareData, activate, startAlone } = q.recoveryPhases(layout, newCluster);

export const recoveryPhases = {
  writeUnit: (f: Recovery, c: Context) => writeUnit(f.node, c),
  readdress: (f: Recovery, c: Context) => atNewAddress(f.node, c),
  /** Tests a copy before anything is fenced. That copy is used if nothing has been written since. */
  rehearse: (f: ChangeOf<"recover">, c: Context) =>
    given(!f.decided && f.node, (n) => [
      step(`rehearse:${n.name}`, run(fromDisk(sh`etcd_rehearse`, f, c)), {
        title: `use a copy of the data on ${n.name} to check that a new cluster can start from that data`,
        on: node(n),
        effect: nothing,
        idempotent: true,
        timeoutMs: REPLAY_MS,
      }),
    ]),
  configureAlone: (f: Recovery, c: Context) => configureAlone(f.node, c),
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
function configureAlone(n: HostNode, c: Context) {
  const o = c.options, facts = c.seen.nodes[n.name];
  return given(facts?.latch === "none" && facts.data.state !== "present", () => {
    const alone = { ...c, seen: { ...c.seen, members: [] } };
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

function unpackSnapshot(f: ChangeOf<"restore">, c: Context) {
  const { node: n, token, snapshot } = f, { service, options: o } = c;
  const file = `/var/lib/quorate/${service}/restore.db`, url = peerUrl(n, o);
  const words = sh`${o.unit} ${o.dataDir} ${file} ${n.name} ${url} ${token}${bump(snapshot)}`;
  return [
    putSnapshot(n, snapshot, file),
    prepareNewCluster(
      n,
      withTemporaryClient(f, c, sh`etcd_temporary_binary=${o.binary} && etcd_ready_snapshot ${words}`),
      `restore the snapshot into a new directory beside the data directory of ${n.name}`,
      snapshot,
    ),
  ];
}
