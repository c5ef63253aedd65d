/**
 * The plugin for Ceph's monitors.
 *
 * Shell functions that its steps call on nodes, besides those of `src/node/shell.ts`:
 *
 * - `ceph_try NODE ID ADDRESSES MONITORS` sees whether a monitor starts on a node, before a dead one gives its place up for it.
 * - `ceph_stage SERVICE ID` sees that a monitor could run here, and lifts a fence of ours.
 * - `ceph_hand MONITORS [WITHOUT]` prints the monitors' newest map and their key; its output is the input of `ceph_make`.
 * - `ceph_make ID ADDRESSES` makes an empty store with them; `ceph_joined SERVICE ID` enables its unit once it is in the quorum.
 * - `ceph_do MONITORS mon remove ID [ELECTION]` removes a monitor from the record, if no other election has formed the quorum.
 * - `ceph_is_spare ID MONITORS [ELECTION]` sees by the same whether a monitor may restart.
 * - `ceph_rejoin ID OTHER ADDRESSES` makes a monitor ready to start again beside a lone one that has taken it into its list.
 * - `ceph_backup ID FILE` packs a copy of a store, also of one in use.
 * - `ceph_disk_id DIR` prints `CLUSTER MEMBER` of a store, and `blank` where that has never been in a quorum.
 *   It returns 3 for a store that is too damaged to say so.
 * - `ceph_found SERVICE NAME ADDRESSES…` makes the key and the first map of a new storage cluster; `ceph_start_new SERVICE ID` is the
 *   first start of one of its monitors.
 * - `ceph_ready ID ADDRESSES [ARCHIVE]` makes a store ready, beside a monitor's own, with which it begins again as the only one.
 * - `ceph_log_end DIR` says how far a store goes.
 * - `ceph_install SERVICE ID VERSION HOW FROM HOWFROM PROGRAM` installs another version under a monitor that runs, and lets it serve a
 *   copy of the store; `ceph_upgraded SERVICE` deletes what an upgrade has left.
 *
 * The check calls `ceph_look ID ADDRESSES STATES`, and `ceph_trace DIR` where a new storage cluster may be made; about monitors on silent nodes others are asked by `ceph_socket ID mon_status`, and
 * by `ceph_connects HOST PORT`. `ceph_digest DIR SECONDS` prints a hash of a store for the comparison.
 * MONITORS and ADDRESSES are lists as Ceph writes them: `[v2:10.0.0.11:3300,v1:10.0.0.11:6789]`.
 *
 * @module
 */
import { definePlugin } from "quorate";
import { adoptMonitors } from "./adopt/adopt.ts";
import { mayNotCreate } from "./bootstrap.ts";
import { askPeers, monitorCheck } from "./check/check.ts";
import { storeComparison } from "./check/comparison.ts";
import { fatalLine } from "./check/damage.ts";
import { monitorForbids, nameTwice, noSuchNode } from "./forbids.ts";
import { outsideNetwork } from "./settings/public_network.ts";
import { hostOf, monitorOn, placeOf, portsOf } from "./options.ts";
import { cephMonPlaybook } from "./playbook.ts";
import { electionOf, readMonitor, readPeers } from "./check/read.ts";
import { cephMonShell } from "./shell.ts";
import { cannotRestore, readSnapshot } from "./recovery/snapshot.ts";
import { monitorSurvey } from "./recovery/survey.ts";
import { cephMonOptions } from "./options_spec.ts";
import { upgradeForbids, upgradesOf } from "./upgrade/path.ts";

export { cephMonPlaybook } from "./playbook.ts";
export type { CephMonOptions } from "./options.ts";

/** Keeps the monitors of a Ceph cluster that packages installed, 16 and later; those of cephadm and Rook keep themselves. */
export const cephMon = definePlugin({
  name: "ceph-mon",
  options: cephMonOptions,
  playbook: cephMonPlaybook,
  adopt: adoptMonitors,
  readSnapshot,
  describe: ({ name, options, nodes }) => ({
    facts: { ceph: options, nodes },
    ...placeOf("ID"),
    placeOn: (node) => placeOf(monitorOn(node, options)),
    process: "ceph-mon",
    programs: [
      ...["perl", "ceph", "ceph-mon", "ceph-kvstore-tool", "monmaptool", "tar", "gzip"],
      ...(options.createCluster ? ["ceph-authtool"] : []),
    ],
    shell: cephMonShell,
    check: (node, reads) => monitorCheck(options, node, reads),
    read: (asks, node) => readMonitor(asks, monitorOn(node, options)),
    claims: (member, node) => member.peerUrls.some((url) => hostOf(url) === node.address),
    forbids: (change, seen) =>
      nameTwice(options, nodes) ??
        (change.case === "bootstrap"
          ? noSuchNode(options, nodes) ?? mayNotCreate(options, seen) ??
            change.nodes.map((n) => outsideNetwork(n, seen, options)).find((found) => found !== undefined)
          : upgradeForbids(change, seen, name) ?? monitorForbids(change, seen, options, nodes)),
    derived: (key, seen) =>
      seen.state !== "held"
        ? undefined
        : key === "monitors"
        ? seen.members.flatMap((m) => m.clientUrls.length === 0 ? [] : [`[${m.clientUrls.join(",")}]`]).join(
          ",",
        )
        : key === "election"
        ? electionOf(seen)
        : undefined,
    membership: {
      joinsAs: "voter",
      namesMembers: true,
      askPeers: (members, from) => askPeers(options, members, from),
      readPeers,
    },
    inspection: { ports: () => portsOf(options), comparison: storeComparison, fatalLine },
    upgrade: { upgrades: upgradesOf(name, options, nodes) },
    recovery: { survey: monitorSurvey(options), cannotRestore },
    runbook: {
      // Whoever types the steps of a runbook judges by what is there then.
      lateShell: (late) => late.late === "derived" && late.key === "election" ? "echo" : undefined,
    },
  }),
});
