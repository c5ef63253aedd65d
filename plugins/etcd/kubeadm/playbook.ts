/**
 * The playbook of etcd in kubeadm's static pods: each case lists its phases in the order in which they run.
 * Phases in inner brackets run in parallel.
 *
 * Quorate itself adds to these lists, in any playbook:
 * - It records the earlier voters on a joining node (`witnesses`), until they confirm the join
 *   (`confirm-join`).
 * - Before `repairCrashed`, it kills a process that runs but does not serve (`kill`).
 * - After `restartMember`, and after a task that interrupts a member, it waits (`wait-all`).
 * - If a voter is to stay stopped, it waits for a quorum without that voter (`wait-write`), and otherwise
 *   starts it again.
 * - After `stopMember`, it records the maintenance (`mark`).
 * - It inserts your hooks `beforeStop`, `afterStart` and `afterChange`. On an unconfirmed copy of a cluster,
 *   it leaves out all hooks (`skip-hooks`).
 * - If a process has other work, as a Kafka broker does, it checks that this work allows a stop (`may-stop`,
 *   `may-stop-now`).
 * - Before it interrupts a serving member, it checks that the member could start again (`can-return`).
 * - Before a `rebuild` that no operator has requested, it proves the damage (`test-data`,
 *   `test-empty-start`).
 * - Before `recover`, it lets the service read a copy of each usable disk (`load`).
 * - It moves `snapshot` to the end of `repairWiped`, and of an `add` to two or more voters that tolerate no
 *   failure, unless your own steps follow the snapshot.
 * - It tests the data and the network of an urgent join in parallel with the steps.
 * - It skips `snapshot` in the `replace` of a dead member if it has a recent one.
 * - If your own steps precede a join, it tests the network of the new node after them.
 * - It also tests the binaries, files and free space of that node after them.
 * - With `publish:`, it gives clients the new addresses before a healthy member leaves.
 * - Before a working voter is removed, it repeats a test of the network that is no longer recent.
 * - It drains one healthy member at a time, and postpones `afterStart` until its member is healthy.
 * - It repeats a preflight that is no longer recent when the member list changes.
 * - If the quorum is lost during a step, it starts the other stopped members.
 *
 * Reboots, backups, certificates and `forget` are the same for every service, and are not listed.
 *
 * @module
 */
import { kubeadmPhases, kubeadmTable } from "./operations.ts";

// The phases, each with its usual steps in `quorate plan -v`. A phase with nothing to do has no steps.
// deno-fmt-ignore
const {
  preflight,      // checks the kubelet, the certificates and the network of the new node (`try`)
  snapshot,       // takes and downloads a snapshot (`snapshot`, `fetch-snapshot`)
  stage,          // removes the fence, and creates an empty data directory (`leave-latch`, `stage`)
  join,           // adds a learner, starts it, and seals its manifest (`register-learner`, `configure`,
                  // `start-existing`, `wait-in-sync`, `seal`, `wait-itself`)
  promote,        // makes the new member a voter (`promote`)
  waitJoined,     // waits until the new voter is healthy (`wait-joined`)
  leave,          // transfers leadership, and removes the old member (`hand-over`, `remove`)
  decommission,   // stops the old member for good, and renames its data (`fence`, `set-aside`)
  settle,         // waits until all are healthy, and updates the latches (`wait-all`, `latch`)

  fence,          // stops the service, and keeps it from starting (`fence`)
  checkEmpty,     // checks that the data is still gone (`must-be-empty`)
  setAside,       // renames the data directory, or its remains (`set-aside`)
  latchIfMissing, // records the member id, if the node has no latch (`latch`)
  prune,          // deletes the oldest data that was set aside (`prune`)

  start,          // starts members on their own data (`start`)
  reconfigure,    // seals the manifest, which restarts the member (`restart`)
  transfer,       // transfers leadership, if the member leads (`hand-over`)
  restart,        // restarts the member (`restart`)
  stop,           // stops the member (`stop`)
  latch,          // records the member id on the node (`latch`)
  waitQuorum,     // waits until the members elect a leader (`wait-quorum`)
  waitHealthy,    // waits until all are healthy (`wait-all`)

  checkTools,     // copies etcd's binaries out of its image, and checks them (`tools`)
  readdress,      // writes the host's new address, if it has one (`readdress`)
  rehearse,       // tests the recovery on a copy of the data (`rehearse`)
  writeUnit,      // writes the unit, if it is missing (`unit`)
  unpackSnapshot, // restores the snapshot beside the old data (`put-snapshot`, `ready`)
  fenceAll,       // fences every reachable node, the others first (`fence`)
  prepareData,    // builds the data of the new cluster beside the old data (`ready`)
  activate,       // puts the new data in place (`succeed`)
  startAlone,     // starts the only voter, and waits until it serves (`start`, `wait-quorum`)
  referToKubeadm, // changes nothing, and names kubeadm's command (`refuse`)
  refuse,         // changes nothing, and says what helps (`refuse`)
} = kubeadmPhases;

// deno-fmt-ignore
export default kubeadmTable({
  // Only kubeadm creates a cluster in static pods, or changes its version.
  bootstrap: [referToKubeadm],
  upgrade: [referToKubeadm],
  downgrade: [referToKubeadm],

  add: [preflight, [snapshot, stage], join, promote, settle],
  remove: [snapshot, leave, [decommission, settle]],
  replace: {
    // A dead member adds no fault tolerance, so it leaves before the new member joins.
    dead: [preflight, [snapshot, stage], leave, [decommission, join], promote, settle],
    // A healthy member keeps its vote until the new member has joined. If it is the only voter, it leaves in
    // the next change.
    healthy: [preflight, [snapshot, stage], join, promote, waitJoined, leave, [decommission, settle]],
  },
  retire: [fence, setAside],

  restart: [start, waitQuorum],
  repairCrashed: [start, waitHealthy],
  // The node joins with a new id. Its old member is removed first, because a later run could not tell two
  // entries for one node apart.
  repairWiped: [preflight, [snapshot, fence], checkEmpty, leave, setAside, stage, join, promote, settle],
  // `repairWiped` follows.
  rebuild: [transfer, latchIfMissing, fence, setAside],
  repairConfig: {
    withRestart: [transfer, reconfigure, waitHealthy, latch],
    withoutRestart: [latch],
  },
  prune: [prune],

  // `task` runs before `restartMember`, `stopMember`, and each task that interrupts a member.
  task: [transfer],
  restartMember: [restart],
  stopMember: [stop],

  quorumLost: [refuse],
  recover: [checkTools, readdress, rehearse, fenceAll, prepareData, activate, startAlone],
  // The manifest stays as it is: with data, etcd ignores its initial cluster.
  restore: [checkTools, writeUnit, readdress, unpackSnapshot, fenceAll, activate, startAlone],
});
