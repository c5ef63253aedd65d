/**
 * The playbook of Kafka's KRaft controllers: each case lists its phases in the order in which they run.
 * Phases in inner brackets run in parallel. No command registers a controller: it starts as an observer, and
 * AddRaftVoter gives it a vote. A controller that is also a broker is never fenced, and its data is never set
 * aside: Quorate refuses a case that would need this.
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
import { kafkaKraftPhases, kafkaKraftTable, kafkaKraftTasks } from "./operations.ts";

// The phases, each with its usual steps in `quorate plan -v`. A phase with nothing to do has no steps.
// deno-fmt-ignore
const {
  checkAutoJoin,       // checks that the old controller would not add itself again (`auto-join`)
  preflight,           // checks that Kafka can run on the new node (`unit`, `login`, `replicas`, `try`)
  snapshot,            // takes and downloads a snapshot (`snapshot`, `fetch-snapshot`)
  stage,               // prepares the unit and the data directory (`unit`, `leave-latch`, `stage`)
  join,                // starts an observer, and waits until it is in sync (`configure`,
                       // `start-existing`, `wait-in-sync`, `accepted`)
  promote,             // makes the new member a voter (`promote`)
  waitJoined,          // waits until the new voter is healthy (`wait-joined`)
  leave,               // removes the old member from the member list (`remove`)
  decommission,        // stops a dedicated controller, and renames its data (`fence`, `set-aside`)
  settle,              // waits until all are healthy, and updates the latches (`wait-all`, `latch`)
  unregister,          // deletes the old controller's registration (`unregister`)

  preflightVoter,      // `preflight` for a voter of a static quorum
  fenceOld,            // stops the voter that is replaced, if its host answers (`fence`)
  rejoinVoter,         // starts a static voter with an empty log, after the others have committed
                       // without it (`stage`, `configure`, `start-existing`, `wait-joined`)

  writeIntent,         // records that a bootstrap has begun (`intent`)
  configureNew,        // writes the settings of a new cluster (`configure-new`)
  startNew,            // starts each member for the first time (`start-new`), or again (`start`)
  enable,              // lets the members start at boot (`existing`)
  clearIntent,         // deletes the record of the bootstrap (`formed`)

  release,             // deletes the latch; the broker keeps running (`leave-latch`)
  fence,               // stops the service, and keeps it from starting (`fence`)
  checkEmpty,          // checks that the data is still gone (`must-be-empty`)
  setAside,            // renames the data directory, or its remains (`set-aside`)
  latchIfMissing,      // records the member id, if the node has no latch (`latch`)
  prune,               // deletes the oldest data that was set aside (`prune`)

  start,               // repairs the properties, and starts members (`configure`, `take-back`, `start`)
  reconfigure,         // writes the properties, and restarts (`configure`, `restart`,
                       // `wait-restarted`, `wait-broker`, `configured`)
  addBootstrapServers, // ends the conversion of a static quorum (`servers`)
  restart,             // restarts the member (`restart`)
  stop,                // stops the member (`stop`)
  latch,               // records the member id on the node (`latch`)
  waitQuorum,          // waits until the members elect a leader (`wait-quorum`)
  waitHealthy,         // waits until all are healthy (`wait-all`)

  prepareUpgrade,      // first member only: `room`, `snapshot`, `fetch-snapshot`
  install,             // copies and installs the new version, without a restart (`bring`, `install`)
  switchVersion,       // restarts the member, and rolls back if it fails (`restart`, `wait-all`)
  waitBroker,          // waits until the broker on the node serves (`wait-broker`)
  endUpgrade,          // records that the new version works (`works`)
  settleVersion,       // installs the version that runs again (`bring`, `works`)

  checkLog,            // checks that the quorum is dynamic, and has no broker (`check-log`)
  fenceAll,            // fences every reachable node, the others first (`fence`)
  prepareData,         // builds the data of the new cluster beside the old data (`ready`,
                       // `first-snapshot`)
  activate,            // puts the new data in place (`succeed`)
  startAlone,          // starts the only voter, and waits until it serves (`start`, `wait-quorum`)
  refuseRecovery,      // changes nothing: Kafka has no official recovery (`refuse`)
  refuse,              // changes nothing, and says what helps (`refuse`)
} = kafkaKraftPhases;

// deno-fmt-ignore
export default kafkaKraftTable({
  bootstrap: [stage, writeIntent, configureNew, startNew, waitHealthy, enable, latch, clearIntent],
  add: [preflight, [snapshot, stage], join, promote, settle],
  remove: [checkAutoJoin, snapshot, leave, [decommission, settle], unregister],
  replace: {
    // A dead member adds no fault tolerance, so it leaves before the new member joins.
    dead: [
      checkAutoJoin, preflight, [snapshot, stage], leave, [decommission, join], promote, settle, unregister,
    ],
    // A healthy member keeps its vote until the new member has joined.
    healthy: [
      checkAutoJoin, preflight, [snapshot, stage], join, promote, waitJoined, leave, [decommission, settle],
      unregister,
    ],
    // The new node takes the node id of a dead voter. `repairConfig` then gives the others its address.
    static: [preflightVoter, snapshot, fenceOld, rejoinVoter, settle],
  },
  retire: {
    // A broker of this cluster has only lost its vote.
    broker: [release],
    other: [fence, unregister, setAside],
  },

  restart: [start, waitQuorum],
  repairCrashed: [start, waitHealthy],
  // The node joins with a new directory id, after its former voter is removed.
  repairWiped: {
    dedicated: [preflight, [snapshot, fence], checkEmpty, leave, setAside, stage, join, promote, settle],
    // A broker's directories also hold topics, so `join` replaces the remains of the metadata log in place.
    broker: [preflight, snapshot, checkEmpty, leave, stage, join, promote, settle],
    // A static quorum cannot remove a voter. The two static variants need `quorate rebuild --yes`.
    static: [preflightVoter, [snapshot, fence], checkEmpty, setAside, rejoinVoter, settle],
    staticBroker: [preflightVoter, snapshot, checkEmpty, rejoinVoter, settle],
  },
  // `repairWiped` follows.
  rebuild: [latchIfMissing, fence, setAside],
  repairConfig: {
    withRestart: [reconfigure, waitHealthy, latch],
    withoutRestart: [addBootstrapServers, latch],
    interruptedUpgrade: [settleVersion],
  },
  prune: [prune],

  upgrade: [prepareUpgrade, install, switchVersion, waitBroker, endUpgrade],
  // Quorate does not raise metadata.version, so an unfinished upgrade can be given up.
  downgrade: [prepareUpgrade, install, switchVersion, waitBroker, endUpgrade],

  // Kafka has no leadership transfer: the other members elect a leader.
  task: null,
  restartMember: [restart],
  stopMember: [stop],
  // Not a case: with `convertStaticQuorum`, the tasks `advertise-controller` and `convert-quorum` run.
  tasks: kafkaKraftTasks,

  quorumLost: [refuse],
  recover: {
    // This variant runs if the config has `unofficialRecovery: true`.
    allowed: [checkLog, fenceAll, prepareData, activate, startAlone],
    other: [refuseRecovery],
  },
  // The plugin takes no backups that could be restored.
  restore: [refuse],
});
