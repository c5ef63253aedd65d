/**
 * The playbook of Ceph's monitors: each case lists its phases in the order in which they run. A monitor is
 * never registered or promoted: it copies the data after its start, and then adds itself to the monmap as a
 * voter.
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
import { cephMonPhases, cephMonTable } from "./operations.ts";

// The phases, each with its usual steps in `quorate plan -v`. A phase with nothing to do has no steps.
// deno-fmt-ignore
const {
  preflight,         // checks that a monitor can start on the new node (`try`)
  snapshot,          // takes and downloads a snapshot (`snapshot`, `fetch-snapshot`)
  stage,             // prepares the node; in a join, gives it the settings of the others, and creates an
                     // empty store (`stage`, `settings`, `make`)
  join,              // starts the monitor, waits for it, and restores its entry in the monmap (`start`,
                     // `wait-in-quorum`, `boot`)
  waitJoined,        // waits until the new voter is healthy (`wait-joined`)
  leave,             // removes the old member from the member list (`keep-entry`, `remove`)
  decommission,      // stops the old member for good, and renames its data (`fence`, `set-aside`)
  settle,            // waits until all are healthy, and updates the latches (`wait-all`, `latch`)

  writeIntent,       // records that a bootstrap has begun (`intent`)
  configureNew,      // creates the monitor key and the first monmap, on one node (`found`)
  startNew,          // starts each member for the first time (`start-new`), or again (`start`)
  enable,            // lets the members start at boot (`existing`)
  clearIntent,       // deletes the record of the bootstrap (`formed`)

  fence,             // stops the service, and keeps it from starting (`fence`)
  fenceRemains,      // fences a node that has remains of its data (`fence`)
  endRetries,        // fences a unit that keeps restarting on the empty disk (`fence`)
  checkEmpty,        // checks that the data is still gone (`must-be-empty`)
  checkNoMember,     // checks that no monitor waits for this one (`start`, `must-be-no-member`)
  checkOthers,       // checks that the other monitors answer, if this one runs (`spare`)
  setAside,          // renames the data directory, or its remains (`set-aside`)
  setRemainsAside,   // renames those remains (`set-aside`)
  rejoin,            // if the others hold the quorum (`must-be-served`), creates an empty store, and starts
                     // the monitor under its old name (`elect`, `stage`, `make`, `start-existing`,
                     // `wait-in-quorum`, `boot`)
  latchIfMissing,    // records the member id, if the node has no latch (`latch`)
  prune,             // deletes the oldest data that was set aside (`prune`)

  start,             // starts members on their own data (`start`)
  finishInterrupted, // finishes an interrupted join or upgrade (`boot`, `works`)
  restart,           // checks the other monitors, and restarts this one (`spare`, `restart`)
  stop,              // checks the other monitors, and stops this one (`spare`, `stop`)
  latch,             // records the member id on the node (`latch`)
  waitQuorum,        // waits until the members elect a leader (`wait-quorum`)
  waitHealthy,       // waits until all are healthy (`wait-all`)

  prepareUpgrade,    // first member only: free space, snapshot (`room`, `snapshot`, `fetch-snapshot`)
  install,           // installs the new version, and tests it on a copy (`bring`, `install`)
  switchVersion,     // restarts the monitor (`restart`, `wait-all`)
  endUpgrade,        // deletes the leftover files (`works`)

  upload,            // copies the snapshot to the node, and tests it (`put-snapshot`, `load`)
  fenceAll,          // fences every reachable node, the others first (`fence`)
  prepareData,       // builds the data of the new cluster beside the old data (`ready`)
  activate,          // puts the new data in place (`succeed`)
  startAlone,        // starts the only voter, and waits until it serves (`start`, `wait-quorum`)
  refuse,            // changes nothing, and says what helps (`refuse`)
} = cephMonPhases;

// deno-fmt-ignore
export default cephMonTable({
  bootstrap: [stage, writeIntent, configureNew, startNew, waitHealthy, enable, latch, clearIntent],
  add: [snapshot, stage, join, settle],
  // A removed monitor exits automatically. Stopping it while it is in the monmap would block all writes for
  // 15 s.
  remove: [snapshot, leave, decommission, settle],
  replace: {
    // A dead monitor is removed only after the new node has proven that it can start a monitor.
    dead: [snapshot, preflight, stage, leave, decommission, join, settle],
    healthy: [snapshot, stage, join, waitJoined, leave, decommission, settle],
  },
  // A monitor that was looking for the others may have joined them before it was fenced.
  retire: [fence, checkNoMember, setAside],

  restart: [start, waitQuorum],
  repairCrashed: [start, waitHealthy],
  // A wiped monitor has forgotten what it acknowledged. Together with a monitor that was behind, it would be a
  // majority that lacks writes: seen on 16.2 and later, and Ceph does not notice. So its new store gets the
  // monmap of a quorum that was formed without it, after its disk was seen empty.
  repairWiped: [fenceRemains, checkEmpty, setRemainsAside, endRetries, rejoin, settle],
  // `repairWiped` follows.
  rebuild: [checkOthers, latchIfMissing, fence, setAside],
  // Quorate changes no settings of a running monitor.
  repairConfig: [latch, finishInterrupted],
  prune: [prune],

  upgrade: [prepareUpgrade, install, switchVersion, endUpgrade],
  // An earlier release cannot read the store of a later release.
  downgrade: null,

  // Ceph has no leadership transfer: the other members elect a leader.
  task: null,
  restartMember: [restart],
  stopMember: [stop],

  quorumLost: [refuse],
  recover: [fenceAll, prepareData, activate, startAlone],
  restore: [upload, fenceAll, prepareData, activate, startAlone],
});
