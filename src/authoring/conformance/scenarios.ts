/**
 * The scenarios that every plugin must pass, in the simulator and on real hosts. `quorate check --on` plays a part of them.
 *
 * A scenario begins with three healthy members, whose roles are `leader`, `follower` and `other`; `all` means these three. The
 * hosts `spare` and `fifth` have no member. After the last step, the judge checks four things:
 *
 * 1. Exactly the configured members are voters, and each serves.
 * 2. No acknowledged write is lost.
 * 3. Each member has kept its id, unless a step has expected a new one.
 * 4. Another `apply` prints nothing and changes nothing.
 *
 * @module
 */
import * as step from "./steps.ts";
import { type Scenario, scenario, type Scenarios } from "./steps.ts";

const { config, members, fault, faultEnds, anotherManager, killedAfter, findLeader } = step;
const { applies, becomes, converges, exits, leavesAlone, needs, refuses, rollsOver } = step;
const { changesVersion, prunes, remember, restarted, rejoined, retired, newCluster } = step;
const { asBefore, hasDataAside, leads, serve, steady, stopped, writes } = step;

export const onHosts = (one: Scenario): Scenario => ({ ...one, only: "hosts" });
const IMPATIENT = config({ policy: { deadAfter: "0s" } });

const cases: Scenarios = {
  "unproven: no bootstrap while a host cannot be asked": {
    empty: "throughout",
    ...scenario(
      fault("cutOff", "other"),
      refuses("S1", "$other cannot be asked"),
      faultEnds("cutOff", "other"),
    ),
  },
  "bootstrap: three empty hosts become a cluster": { empty: "at first", ...scenario(applies("bootstrap")) },
  "add: a fourth member joins, and the leader leaves": scenario(
    config({ policy: { stabilize: "300ms" } }),
    members("all spare"),
    leavesAlone(0, "plan", '"case": ?"add"'),
    becomes("all spare", "add"),
    steady,
    findLeader,
    becomes("follower other spare", "remove"),
    retired("leader"),
  ),
  "remove: a follower leaves, and its host joins again": scenario(
    becomes("all spare", "add"),
    becomes("leader other spare", "remove"),
    retired("follower"),
    becomes("all spare", "add"),
    becomes("all", "remove"),
  ),
  "five: three members become five, and three again": scenario(
    becomes("all spare fifth", "add"),
    findLeader,
    becomes("other spare fifth", "remove"),
    retired("leader"),
    retired("follower"),
  ),
  "one: a run removes a minority at most, and the only voter can be replaced": scenario(
    config({ policy: { minMembers: 1 } }),
    members("follower"),
    needs("fewerThanThree", "apply", members("all")),
    exits(5, "apply", '"rule":"S9"'),
    becomes("follower", "remove"),
    retired("leader"),
    retired("other"),
    config({ policy: { moveAll: true } }),
    members("spare"),
    exits(0, "apply"),
    serve("spare"),
    becomes("spare leader", "add"),
    becomes("spare leader other", "add"),
  ),
  "replace: a healthy follower, then the leader": scenario(
    becomes("leader other spare", "replace"),
    retired("follower"),
    findLeader,
    becomes("follower other spare", "replace"),
    retired("leader"),
  ),
  "replaceStopped: a member whose process is down": scenario(
    fault("stopped", "follower"),
    becomes("leader other spare", "replace"),
    retired("follower"),
  ),
  "replaceDead: a dead host is replaced, and is retired when it returns": scenario(
    step.mayReplaceDeadHost,
    fault("poweredOff", "follower"),
    becomes("leader other spare", "replace"),
    faultEnds("poweredOff", "follower"),
    applies("retire"),
    retired("follower"),
    fault("poweredOff", "follower"),
    faultEnds("poweredOff", "follower"),
    retired("follower"),
  ),
  "retire: a member that Quorate could not reach at its removal": scenario(
    becomes("all spare", "add"),
    findLeader,
    fault("unmanaged", "spare"),
    becomes("all", "remove"),
    faultEnds("unmanaged", "spare"),
    applies("retire"),
    retired("spare"),
  ),
  "repairCrashed: a stopped follower is started": scenario(
    remember,
    asBefore("follower", fault("stopped", "follower"), applies("repairCrashed")),
    restarted("follower"),
  ),
  "repairLeader: a killed leader is started": scenario(fault("crashed", "leader"), applies("repairCrashed")),
  "repairWiped: a leader that has lost its data joins again": scenario(
    asBefore("leader", fault("wiped", "leader"), applies("repairWiped")),
    rejoined("leader"),
  ),
  "startedEmpty: a wiped follower was started before Quorate saw it": scenario(
    fault("startedEmpty", "follower"),
    applies("repairWiped"),
    rejoined("follower"),
  ),
  "latch: a missing latch is written without a restart": scenario(
    remember,
    fault("latchLost", "follower"),
    applies("repairConfig"),
    restarted(""),
  ),
  "restart: a stopped cluster is started by a manager that has never seen it": scenario(
    fault("stopped", "all"),
    anotherManager,
    applies("restart"),
  ),
  "restartCrashed: all processes are killed": scenario(fault("crashed", "all"), applies("restart")),
  "restartMajority: two processes are killed": scenario(fault("crashed", "leader other"), applies("restart")),
  "prune: old data is deleted, and the newest stays": scenario(
    fault("oldData", "follower"),
    config({ policy: { backup: { keep: 1, every: false } } }),
    prunes("follower"),
  ),
};

const faults: Scenarios = {
  "quorumLost: two hosts are down, and nothing is forced": scenario(
    fault("poweredOff", "follower other"),
    refuses("S19", "(?=.*$follower)(?=.*$other)"),
    exits(4, "status --check", "quorum"),
    faultEnds("poweredOff", "follower other"),
    converges(),
  ),
  "wipedMajority: two members have lost their data, and one gets it back": scenario(
    fault("wiped", "follower other"),
    refuses("S19", '"needed":2'),
    faultEnds("wiped", "follower"),
    applies("restart", "repairWiped"),
    rejoined("other"),
  ),
  "wipedAll: no bootstrap follows the loss of all data, even without marks": scenario(
    fault("wiped", "all"),
    refuses("S19", '"needed":2'),
    fault("marksLost", "all"),
    refuses("S1", '"kind":"vanished"'),
    faultEnds("wiped", "all"),
    converges("restart"),
  ),
  "marksLost: the data alone proves that a stopped cluster exists": scenario(
    fault("stopped", "all"),
    fault("marksLost", "all"),
    anotherManager,
    applies("restart", "repairConfig"),
  ),
  "lastCopy: an empty member and a stale one never outvote the last write": scenario(
    fault("crashed", "other"),
    fault("wiped", "leader"),
    fault("poweredOff", "follower"),
    refuses("S19", "$leader has (lost its|no) data"),
    faultEnds("poweredOff", "follower"),
    converges("repairWiped"),
    rejoined("leader"),
  ),
  "wipedAndCut: one of three is wiped and one is cut off": scenario(
    fault("wiped", "follower"),
    fault("cutOff", "other"),
    refuses("S19", "$follower has (lost its|no) data"),
    faultEnds("cutOff", "other"),
    converges("repairWiped"),
    rejoined("follower"),
  ),
  "wipedOfFour: four members tolerate no more than three": scenario(
    becomes("all spare", "add"),
    fault("wiped", "follower"),
    fault("cutOff", "other"),
    refuses("S19", "$follower has (lost its|no) data"),
    faultEnds("cutOff", "other"),
    converges("repairWiped"),
    rejoined("follower"),
    becomes("all", "remove"),
  ),
  "wipedOfFive: a wiped member is repaired while another is cut off": scenario(
    becomes("all spare fifth", "add"),
    fault("wiped", "follower"),
    fault("cutOff", "other"),
    needs(
      "joinWhileSilent",
      "apply",
      faultEnds("cutOff", "other"),
      converges(),
      rejoined("follower"),
      becomes("all", "remove"),
    ),
    exits(5, "apply", '"changeDone","case":"repairWiped"'),
    rejoined("follower"),
    faultEnds("cutOff", "other"),
    converges(),
    becomes("all", "remove"),
  ),
  "unmanaged: a healthy member that Quorate cannot reach is left alone": scenario(
    fault("unmanaged", "follower"),
    exits(0, "status", "3 of 3 voters healthy", "$follower +unreachable"),
    // The first run warns that this host could not be repaired.
    leavesAlone(0, "apply"),
    steady,
    faultEnds("unmanaged", "follower"),
    fault("unmanaged", "leader"),
    exits(0, "status", "3 of 3 voters healthy", "$leader +unreachable"),
    leavesAlone(0, "apply"),
    steady,
    members("all spare"),
    needs("addWhileUnmanaged", "apply", members("all"), faultEnds("unmanaged", "leader")),
    applies("add"),
    steady,
    faultEnds("unmanaged", "leader"),
    // This is checked only after the fault has ended, because ZooKeeper's test client runs on the management node.
    serve("all spare"),
    converges(),
    becomes("all", "remove"),
  ),
  "frozen: nothing is done to a frozen leader or to the others": scenario(
    remember,
    fault("frozen", "leader"),
    exits(3, "apply", '"rule":"S4"', "$leader cannot be reached"),
    exits(0, "status", "$leader +unreachable", "$leader +\\S+ +\\w+ +unhealthy"),
    restarted(""),
    faultEnds("frozen", "leader"),
    converges(),
  ),
  "diskFull: a member on a full disk is not started": scenario(
    fault("diskFull", "follower"),
    // Simulated disks have no size.
    step.ifOnHosts(exits(0, "status", "$follower: only [0-9.]+ ([KM]i)?B of [0-9.]+ [MGT]iB are free")),
    refuses("node", "$follower is full"),
    faultEnds("diskFull", "follower"),
    converges("repairCrashed"),
  ),
  "joinerFull: a host with a full disk does not join": scenario(
    fault("diskFull", "spare"),
    members("all spare"),
    refuses("node", "$spare is full"),
    members("all"),
    faultEnds("diskFull", "spare"),
  ),
  // Simulated disks are never read-only.
  "diskReadOnly: a member on a read-only disk is not started": onHosts(scenario(
    fault("diskReadOnly", "follower"),
    exits(0, "status", "$follower: the disk of the data directory is read-only"),
    refuses("node", "$follower is read-only"),
    faultEnds("diskReadOnly", "follower"),
    converges("repairCrashed"),
  )),
  "paused: a paused service is checked and left alone": scenario(
    config({ policy: { paused: true } }),
    leavesAlone(0, "apply"),
    fault("stopped", "follower"),
    refuses("S23", "paused"),
    exits(0, "status", "2 of 3 voters healthy"),
    config({}),
    applies("repairCrashed"),
  ),
  "disabled: a member that an operator has disabled stays down": staysDown("disabled"),
  // Simulated units cannot be masked.
  "masked: a member that an operator has masked stays down": onHosts(staysDown("masked")),
  "killed: the next run retires a member whose removal was interrupted": scenario(
    becomes("all spare", "add"),
    members("all"),
    killedAfter("remove:$spare"),
    converges("retire"),
    retired("spare"),
  ),
};

function staysDown(how: "disabled" | "masked"): Scenario {
  return scenario(
    fault(how, "other"),
    refuses("masked", `$other is .*${how}`),
    fault("stopped", "leader follower"),
    exits(5, "apply", '"changeDone","case":"restart"', `$other is .*${how}`),
    faultEnds("stopped", "leader follower"),
    writes,
    refuses("masked", `$other is .*${how}`),
    fault("stopped", "leader"),
    fault(how, "follower"),
    refuses("S19", `(?=.*$follower is [^;]*${how})(?=.*$other is [^;]*${how})`),
    faultEnds(how, "follower other"),
    converges("restart"),
  );
}

const requests: Scenarios = {
  "maintain: the member stays down for every manager, and no second one follows": scenario(
    leavesAlone(0, "maintain $leader --dry-run", '"id": "[\\w-]+:$leader"'),
    exits(0, "maintain $leader --reason 'new disk, 100%'"),
    stopped("leader"),
    anotherManager,
    steady,
    exits(0, "status", "$leader is in maintenance until .*new disk, 100%"),
    leavesAlone(3, "maintain $follower"),
    step.ifOnHosts(exits(5, "wait --timeout 1s")),
    fault("startedByHand", "leader"),
    leavesAlone(3, "maintain $follower", "$leader is in maintenance"),
    leavesAlone(3, "maintain $leader", "--extend"),
    leavesAlone(3, "restart $service"),
    fault("stopped", "leader"),
    exits(0, "maintain $leader --done"),
    step.ifOnHosts(exits(0, "wait")),
  ),
  "maintainLost: the end of a maintenance brings a lost quorum back": scenario(
    exits(0, "maintain $follower"),
    stopped("follower"),
    fault("disabled", "other"),
    exits(4, "apply", "quorate maintain $follower --done"),
    exits(0, "maintain $follower --done"),
    faultEnds("disabled", "other"),
    converges(),
  ),
  "rollingRestart: each member is restarted once, the leader last": scenario(
    remember,
    leavesAlone(0, "restart $service --dry-run", '"effect": "restarts"'),
    rollsOver("restart $service"),
    restarted("all"),
  ),
  "moveLeader: the named member leads": scenario(
    needs("moveLeader", "move-leader $service $other"),
    remember,
    leavesAlone(0, "move-leader $service $other --dry-run", '"effect": "movesLeaderFrom"'),
    exits(0, "move-leader $service $other"),
    leads("other"),
    restarted(""),
  ),
  "rebuild: a member gets a new copy of the data": scenario(
    leavesAlone(0, "rebuild $service $follower --dry-run", "rebuild"),
    exits(0, "rebuild $service $follower"),
    hasDataAside("follower"),
    rejoined("follower"),
  ),
  "failback: a spare replaces a dead host, until the operator asks for that host": scenario(
    config({ spares: "spare", policy: { replaceAfter: "1h" } }),
    step.mayReplaceDeadHost,
    fault("poweredOff", "other"),
    exits(0, "status", "the spare $spare replaces it"),
    config({ spares: "spare", policy: { replaceAfter: "4s" } }),
    step.mayReplaceDeadHost,
    converges("replace"),
    serve("leader follower spare"),
    anotherManager,
    faultEnds("poweredOff", "other"),
    converges("retire"),
    retired("other"),
    exits(0, "status", "the spare $spare stands in for $other"),
    leavesAlone(0, "failback $service --dry-run", "replace"),
    exits(0, "failback $service"),
  ),
  // Simulated databases have no size.
  "defrag: each member is defragmented, the leader last": onHosts(scenario(
    needs("defrag", "defrag $service"),
    leavesAlone(0, "defrag $service --dry-run", "defrag"),
    remember,
    rollsOver("defrag $service"),
    restarted(""),
  )),
  // The simulator has no files to verify.
  "backup: a snapshot is taken and verified": onHosts(scenario(
    needs("backup", "backup $service"),
    leavesAlone(0, "backup $service --dry-run", "backup"),
    leavesAlone(0, "backup $service", "(?<!not )verified: "),
    step.leavesNoBackupFiles,
  )),
};

/** After these scenarios, the cluster is the same one as before. */
export const preserving: Scenarios = { ...cases, ...faults, ...requests };

/** These scenarios replace the cluster, or change its version. */
export const destructive: Scenarios = {
  "recover: a new cluster begins with the one disk that is left": {
    losesWrites: true,
    ...scenario(
      IMPATIENT,
      fault("poweredOff", "leader other"),
      needs(
        "recover",
        "recover $service --yes-lose-writes --gone $leader --gone $other",
        faultEnds("poweredOff", "leader other"),
        converges(),
      ),
      exits(5, "recover $service --yes-lose-writes --gone $leader --gone $other"),
      serve("follower"),
      newCluster,
      // The two powered-off hosts return one at a time, because together they would be a majority of the old cluster.
      faultEnds("poweredOff", "leader"),
      exits(5, "apply", '"changeDone","case":"retire"'),
      faultEnds("poweredOff", "other"),
      converges("retire"),
    ),
  },
  // test/sim/loss_test.ts simulates restores, without the files of snapshots.
  "restore: a new cluster begins with the newest backup": {
    losesWrites: true,
    ...onHosts(scenario(
      IMPATIENT,
      needs("restore", "restore $service --yes-lose-writes"),
      exits(0, "backup $service"),
      step.losesAWrite(fault("wiped", "all"), exits(0, "restore $service --yes-lose-writes")),
      newCluster,
    )),
  },
  // Real hosts need packages of each version: `deno task upgrades`.
  "upgrade: each member gets each later version": {
    only: "simulator",
    installed: (versions) => versions[0],
    ...scenario(changesVersion("upgrade")),
  },
  "downgrade: each member gets each earlier version": {
    only: "simulator",
    installed: (versions) => versions.at(-1),
    ...scenario(changesVersion("downgrade")),
  },
};

export const keyOf = (name: string): string => name.slice(0, name.indexOf(":"));
