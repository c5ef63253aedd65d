/**
 * The playbook of etcd under systemd, also in containers: each case lists its phases in the order in which
 * they run. Phases in inner brackets run in parallel.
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
import { etcdPhases, etcdTable } from "./operations.ts";

// The phases, each with its usual steps in `quorate plan -v`. A phase with nothing to do has no steps.
// deno-fmt-ignore
const {
  preflight,       // installs etcd if needed, and checks that it can start on the new node (`try`)
  snapshot,        // takes and downloads a snapshot (`snapshot`, `fetch-snapshot`)
  stage,           // prepares the unit and an empty data directory (`leave-latch`, `stage`)
  join,            // adds a learner, starts it, and waits until it is in sync (`register-learner`,
                   // `configure`, `start-existing`, `wait-in-sync`, `seal`)
  promote,         // makes the new member a voter (`promote`)
  waitJoined,      // waits until the new voter is healthy (`wait-joined`)
  leave,           // transfers leadership, and removes the old member (`hand-over`, `remove`)
  decommission,    // stops the old member for good, and renames its data (`fence`, `set-aside`)
  settle,          // waits until all are healthy, and updates the latches (`wait-all`, `latch`)

  writeIntent,     // records that a bootstrap has begun (`intent`)
  configureNew,    // writes the settings of a new cluster (`configure-new`)
  startNew,        // starts each member for the first time (`start-new`), or again (`start`)
  enable,          // lets the members start at boot (`existing`)
  clearIntent,     // deletes the record of the bootstrap (`formed`)

  fence,           // stops the service, and keeps it from starting (`fence`)
  checkEmpty,      // checks that the data is still gone (`must-be-empty`)
  setAside,        // renames the data directory, or its remains (`set-aside`)
  latchIfMissing,  // records the member id, if the node has no latch (`latch`)
  prune,           // deletes the oldest data that was set aside (`prune`)

  repairSettings,  // corrects settings with which a member would not start (`configure`, `readdress`)
  start,           // starts members on their own data (`start`)
  startOrRollBack, // starts the member; rolls a failed upgrade back (`start`, `wait-all`)
  checkRestart,    // checks TLS and the data; a snapshot for a new peer URL (`snapshot`, `fetch-snapshot`)
  reconfigure,     // changes the peer URL and settings, and restarts (`update`, `configure`, `restart`)
  setForNextStart, // writes settings that matter only at a start (`configure`)
  transfer,        // transfers leadership, if the member leads (`hand-over`)
  restart,         // restarts the member (`restart`)
  stop,            // stops the member (`stop`)
  latch,           // records the member id on the node (`latch`)
  waitQuorum,      // waits until the members elect a leader (`wait-quorum`)
  waitHealthy,     // waits until all are healthy (`wait-all`)

  checkUnit,       // checks that the unit starts a version that an operator has installed (`starts-it`)
  cancelDowngrade, // cancels an unfinished downgrade (`cancel`)
  checkFiles,      // first member only: checksums and free space (`archives`, `room`)
  checkData,       // checks that the new version can use the data (`check-data`, `write`)
  snapshotOnce,    // first member only: takes a snapshot (`snapshot`, `fetch-snapshot`)
  copy,            // copies the new version to the node (`bring`)
  enableDowngrade, // first member only: all members convert their data (`go-back`, `wait-stored`)
  install,         // installs the new version, without a restart (`install`)
  prepareCluster,  // waits for the cluster version; prepares 3.6 (`agreed`, `record-voters`)
  adaptSettings,   // renames variables for the new version (`rename`)
  switchVersion,   // restarts the member; rolls back if it fails (`hand-over`, `restart`, `wait-all`)
  endUpgrade,      // records success; the last member deletes the old binaries (`works`, `clean`)

  readdress,       // writes the host's new address, if it has one (`readdress`)
  rehearse,        // tests the recovery on a copy of the data (`rehearse`)
  writeUnit,       // writes the unit, if it is missing (`unit`)
  configureAlone,  // configures a host that never was a member (`configure`)
  unpackSnapshot,  // restores the snapshot beside the old data (`put-snapshot`, `ready`)
  fenceAll,        // fences every reachable node, the others first (`fence`)
  prepareData,     // builds the data of the new cluster beside the old data (`ready`)
  activate,        // puts the new data in place (`succeed`)
  startAlone,      // starts the only voter, and waits until it serves (`start`, `wait-quorum`)
  refuse,          // changes nothing, and says what helps (`refuse`)
} = etcdPhases;

// deno-fmt-ignore
export default etcdTable({
  bootstrap: [stage, writeIntent, configureNew, startNew, waitHealthy, enable, latch, clearIntent],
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

  // The settings of all members are corrected before the first member starts.
  restart: [repairSettings, start, waitQuorum],
  // A setting or an interrupted upgrade may be the cause of the crash.
  repairCrashed: [repairSettings, startOrRollBack],
  // The node joins with a new id. Its old member is removed first, because a later run could not tell two
  // entries for one node apart.
  repairWiped: [preflight, [snapshot, fence], checkEmpty, leave, setAside, stage, join, promote, settle],
  // `repairWiped` follows.
  rebuild: [transfer, latchIfMissing, fence, setAside],
  repairConfig: {
    withRestart: [checkRestart, transfer, reconfigure, waitHealthy, latch],
    withoutRestart: [setForNextStart, latch],
  },
  prune: [prune],

  upgrade: [
    checkUnit, cancelDowngrade, checkFiles, checkData, snapshotOnce, copy, install, prepareCluster,
    adaptSettings, switchVersion, endUpgrade,
  ],
  // An earlier version cannot read the data of a later version, so the data is converted before the
  // installation.
  downgrade: [
    checkUnit, checkFiles, snapshotOnce, copy, enableDowngrade, install, adaptSettings, switchVersion,
    endUpgrade,
  ],

  // `task` runs before `restartMember`, `stopMember`, and each task that interrupts a member.
  task: [transfer],
  restartMember: [restart],
  stopMember: [stop],

  quorumLost: [refuse],
  // `recover` and `restore` both test their data before anything is fenced.
  recover: [readdress, rehearse, fenceAll, prepareData, activate, startAlone],
  restore: [writeUnit, readdress, configureAlone, unpackSnapshot, fenceAll, activate, startAlone],
});
