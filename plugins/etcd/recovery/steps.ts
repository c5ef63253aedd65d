/**
 * Steps that start a new etcd cluster from one disk or from a snapshot (S19).
 *
 * The data becomes another cluster: `etcdctl snapshot restore` gives it ids of its own, from a token that is used once. A
 * member that was forced alone (`--force-new-cluster`) keeps the ids of then, so the others would join it when they come
 * back, or elect a leader beside it: on 3.5.30 two clusters of the same id served at once.
 *
 * @module
 */
import {
  type Beginning,
  configures,
  given,
  type HostNode,
  type KeptSnapshot,
  node,
  nothing,
  prepareNewCluster,
  putSnapshot,
  recoverySteps,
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

/** A copy of all data, and the replay of its log. */
const REPLAY_MS = 3_600_000;

/**
 * From what the disk of a node holds. Whether its programs can go on with that is tried on a copy before anything is fenced;
 * what was tried is used where nothing was written since.
 */
export function recoverFromDisk(f: Beginning & { readonly memberId: string }, c: Context) {
  const { node: n, token } = f;
  const { unit: name, dataDir, binary } = c.options;
  const words = sh`${name} ${dataDir} ${binary} ${n.name} ${peerUrl(n, c.options)} ${token}`;
  return [
    ...atNewAddress(n, c),
    ...given(!f.decided && n, (on) => [
      step(`rehearse:${n.name}`, run(sh`etcd_rehearse ${words}`), {
        title: `use a copy of the data on ${n.name} to check that a new cluster can start from that data`,
        on: node(on),
        effect: nothing,
        idempotent: true,
        timeoutMs: REPLAY_MS,
      }),
    ]),
    ...recoverySteps(f, c.seen, layout(c), {
      whose: f.memberId,
      unit: writeUnit(n, c),
      ...startWithLog(c),
      steps: [
        prepareNewCluster(
          n,
          sh`etcd_ready_disk ${words}`,
          `prepare a new cluster from the data of ${n.name}, in a separate directory`,
        ),
      ],
    }),
  ];
}

/** From a snapshot: the new cluster lies ready beside the data directory before anything is fenced. */
export function restoreSnapshot(
  f: Beginning & { readonly memberId?: string; readonly snapshot: KeptSnapshot },
  c: Context,
) {
  return [
    ...writeUnit(f.node, c),
    ...atNewAddress(f.node, c),
    ...readyFromSnapshot(f.node, f.token, f.snapshot, c),
    ...recoverySteps(f, c.seen, layout(c), {
      whose: f.memberId ?? "none",
      unit: [],
      steps: [],
      ...startWithLog(c),
    }),
  ];
}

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

function readyFromSnapshot(n: HostNode, token: string, snapshot: KeptSnapshot, c: Context) {
  const o = c.options;
  const file = `/var/lib/quorate/${c.service}/restore.db`;
  const facts = c.seen.nodes[n.name];
  const url = peerUrl(n, o);
  // A host that never was a member has no settings yet; those of one that was stay as they are.
  const fresh = facts?.latch === "none" && facts.data.state !== "present";
  return [
    ...given(fresh && n, () => [
      step(
        `configure:${n.name}`,
        run(
          sh`quorate_disable ${o.unit} && etcd_set_keys ${o.unit} ${o.envFile} ${
            initialSettings(
              n,
              { ...c, seen: { ...c.seen, members: [] } },
              "existing",
              `${memberName(n.name, o)}=${url}`,
              facts?.installed,
            )
          }`,
        ),
        {
          title: `configure ${n.name}`,
          on: node(n),
          effect: configures(n, "existing"),
          idempotent: true,
        },
      ),
    ]),
    putSnapshot(n, snapshot, file),
    prepareNewCluster(
      n,
      sh`etcd_ready_snapshot ${o.unit} ${o.dataDir} ${file} ${n.name} ${url} ${token}${bump(snapshot)}`,
      `restore the snapshot into a new directory beside the data directory of ${n.name}`,
      snapshot,
    ),
  ];
}
