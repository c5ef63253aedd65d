/**
 * The playbook of a dynamic ZooKeeper ensemble: each case lists its phases in the order in which they run.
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
import { zookeeperPhases, zookeeperTable } from "./operations.ts";

// The phases, each with its usual steps in `quorate plan -v`. A phase with nothing to do has no steps.
// deno-fmt-ignore
const {
  snapshot,         // takes and downloads a snapshot (`snapshot`, `fetch-snapshot`)
  replaceWildcards, // replaces 0.0.0.0 in the list of servers with addresses (`replace-wildcards`)
  stage,            // prepares the unit and an empty data directory (`unit`, `stage`)
  recordIds,        // records an operator's server ids as used (`keep-ids`)
  join,             // adds an observer, starts it, and waits until it is in sync (`displace`,
                    // `register-learner`, `configure`, `start-existing`, `wait-in-sync`)
  promote,          // makes the new member a voter, and clears its cache (`promote`, `displace`)
  waitJoined,       // waits until the new voter is healthy (`wait-joined`)
  leave,            // removes the old member from the member list (`remove`)
  decommission,     // stops the old member for good, and renames its data (`fence`, `set-aside`)
  settle,           // waits until all are healthy, and updates the latches (`wait-all`, `latch`)

  writeIntent,      // records that a bootstrap has begun (`intent`)
  configureNew,     // writes the settings of a new cluster (`configure-new`)
  startNew,         // starts each member for the first time (`start-new`), or again (`start`)
  initialize,       // writes the ensemble's name into the znode /quorate (`name-ensemble`)
  enable,           // lets the members start at boot (`existing`)
  clearIntent,      // deletes the record of the bootstrap (`formed`)

  fence,            // stops the service, and keeps it from starting (`fence`)
  fenceRemains,     // fences a node that has remains of its data (`fence`)
  checkEmpty,       // checks that the data is still gone (`must-be-empty`)
  setAside,         // renames the data directory, or its remains (`set-aside`)
  setRemainsAside,  // renames those remains (`set-aside`)
  restage,          // prepares the node, with its old id (`unit`, `stage`, `configure`)
  startEmpty,       // starts the server if the others hold the quorum (`displace`, `must-be-served`,
                    // `start-existing`)
  latchIfMissing,   // records the member id, if the node has no latch (`latch`)
  waitElection,     // waits until the others hold the quorum, if the server ran (`wait-quorum`)
  prune,            // deletes the oldest data that was set aside (`prune`)

  start,            // starts members on their own data (`start`)
  restoreFiles,     // writes a lost unit or zoo.cfg again (`unit`, `stage`, `configure`)
  startOrRollBack,  // starts the server; rolls a failed upgrade back (`start`, `wait-all`)
  reconfigure,      // writes the settings, and restarts the member (`configure`, `restart`)
  nameEnsemble,     // gives an adopted ensemble a name (`name-ensemble`)
  restart,          // restarts the member (`restart`)
  stop,             // checks that the others can spare the server, and stops it (`spare`, `stop`)
  latch,            // records the member id on the node (`latch`)
  waitQuorum,       // waits until the members elect a leader (`wait-quorum`)
  waitHealthy,      // waits until all are healthy (`wait-all`)

  prepareUpgrade,   // first member only: free space, snapshot (`room`, `snapshot`, `fetch-snapshot`)
  install,          // copies and installs the new version, without a restart (`bring`, `install`)
  switchVersion,    // restarts the member, and rolls back if it fails (`restart`, `wait-all`)
  endUpgrade,       // records that the new version works (`works`)
  settleVersion,    // keeps the version that runs (`works`), or installs it again (`take-back`)

  upload,           // copies the snapshot to the node, and tests it (`put-snapshot`, `load`)
  fenceAll,         // fences every reachable node, the others first (`fence`)
  prepareData,      // builds the data of the new cluster beside the old data (`ready`)
  activate,         // puts the new data in place (`succeed`)
  startAlone,       // starts the only voter, and waits until it serves (`start`, `wait-quorum`)
  refuse,           // changes nothing, and says what helps (`refuse`)
} = zookeeperPhases;

// deno-fmt-ignore
export default zookeeperTable({
  bootstrap: [stage, writeIntent, configureNew, startNew, waitHealthy, initialize, enable, latch, clearIntent],
  add: [snapshot, replaceWildcards, stage, recordIds, join, promote, settle],
  remove: [snapshot, replaceWildcards, leave, decommission, settle],
  replace: {
    // There is no preflight, because the new server proves as an observer that it can serve, before the dead
    // server leaves.
    dead: [snapshot, replaceWildcards, stage, recordIds, join, leave, decommission, promote, settle],
    // A healthy server keeps its vote until the new server has joined.
    healthy: [
      snapshot, replaceWildcards, stage, recordIds, join, promote, waitJoined, leave, decommission, settle,
    ],
  },
  retire: [fence, setAside],

  restart: [start, waitQuorum],
  // Lost files or an interrupted upgrade may be the cause of the crash.
  repairCrashed: [restoreFiles, startOrRollBack],
  // A wiped server keeps its id. Started too early, it could win an election together with a server that is
  // behind, and acknowledged writes would be lost. Once a majority has served without it, every such write is
  // on that majority. So the quorum is checked after the disk was seen empty and the process was gone.
  repairWiped: [fenceRemains, checkEmpty, setRemainsAside, restage, startEmpty, settle],
  // Stopping a leader causes an election, so its data is set aside only after the election. `repairWiped`
  // follows.
  rebuild: [latchIfMissing, fence, waitElection, setAside],
  repairConfig: {
    withRestart: [reconfigure, waitHealthy, latch],
    withoutRestart: [nameEnsemble, recordIds, latch],
    // No latch is written yet. The latch may have to wait for the server list, which in turn waits for the
    // end of the upgrade.
    interruptedUpgrade: [settleVersion],
  },
  prune: [prune],

  upgrade: [prepareUpgrade, install, switchVersion, endUpgrade],
  // An upgrade can be given up until its last server is upgraded.
  downgrade: [prepareUpgrade, install, switchVersion, endUpgrade],

  // ZooKeeper has no leadership transfer: the other members elect a leader.
  task: null,
  restartMember: [restart],
  stopMember: [stop],

  quorumLost: [refuse],
  recover: [fenceAll, prepareData, activate, startAlone],
  restore: [upload, fenceAll, prepareData, activate, startAlone],
});
