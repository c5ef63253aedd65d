/**
 * The cases in words, for `explain`.
 *
 * @module
 */
import type { Case } from "../model/change.ts";

interface CaseWords {
  readonly when: string;
  readonly does: string;
}

export const cases: Readonly<Record<Case, CaseWords>> = {
  bootstrap: {
    when: "every host proves that there is no cluster yet, or an earlier bootstrap was interrupted",
    does:
      "starts all members as a new cluster, waits until they are healthy, and writes a latch on each node",
  },
  restart: {
    when: "the quorum is lost because the processes are down, and the members still have their data",
    does: "starts them with their own data",
  },
  add: {
    when: "a node is under `members:` and is not a member yet, or was added and has never started",
    does:
      "prepares the node, adds it as a learner, starts it, waits until it is in sync, and makes it a voter",
  },
  remove: {
    when: "a member is no longer under `members:`",
    does: "transfers leadership, removes the member, stops its service for good, and renames its data",
  },
  replace: {
    when: "one member is to be removed and one node to be added",
    does: "removes a dead member before the new one joins, and a healthy one after that",
  },
  retire: {
    when: "a node has data or an enabled unit of this cluster, and is no longer a member",
    does: "stops the service there for good, and renames its data",
  },
  repairCrashed: {
    when: "the process of a member is down, or does not finish its start, and its data is there",
    does: "starts it and waits until it is healthy; it tries at most policy.repairTries times",
  },
  repairWiped: {
    when: "a member has lost its data, and its disk is proven to be empty and not just unmounted",
    does:
      "removes the member and adds the node again with a new id, or, where the service allows it, sends the data again",
  },
  rebuild: {
    when: "the service's own error proves that a member's data is damaged, or you run `quorate rebuild`",
    does: "stops the member and renames its data while the others hold the quorum; `repairWiped` follows",
  },
  repairConfig: {
    when: "a setting or the peer URL of a member differs from the config",
    does: "changes it and restarts the members that need it, one at a time, the leader last",
  },
  upgrade: {
    when: "the config names a `version:` that a member does not run yet, and nothing else is to be changed",
    does:
      "installs the new binary on its node and restarts it, one member at a time, the leader last; if it does not start, the " +
      "previous binary is restored",
  },
  downgrade: {
    when:
      "the config names an earlier `version:` than a member runs, and `policy.upgrade.downgrade` allows it",
    does:
      "lets the service convert its data to the format of that version, then installs the binary on each node and restarts " +
      "the member, one at a time, the leader last",
  },
  prune: {
    when: "everything is healthy, and a node has more renamed data than policy.backup.keep allows",
    does: "deletes the oldest of it, but never the newest of a cluster",
  },
  task: {
    when: "a task of the playbook is due on a member",
    does: "runs its steps, one member at a time, the leader last",
  },
  recover: {
    when: "you run `quorate recover`, because the quorum is lost for good",
    does:
      "starts a new cluster from the disk with the newest data; the next changes add the other hosts with empty disks",
  },
  restore: {
    when: "you run `quorate restore`, to start again from a snapshot",
    does: "stops what is left of the old cluster, and starts a new one from the snapshot",
  },
  quorumLost: {
    when: "too few members can start with their own data",
    does: "changes nothing: it names the missing hosts, and what brings the cluster back",
  },
};
