/**
 * The description of each case, for `quorate explain`.
 *
 * @module
 */
import type { Case } from "../../model/runs/change.ts";

interface CaseDescription {
  readonly when: string;
  readonly does: string;
}

export const cases: Readonly<Record<Case, CaseDescription>> = {
  bootstrap: {
    when: "every host proves that there is no cluster yet, or an earlier bootstrap was interrupted",
    does:
      "starts all members as a new cluster, waits until they are healthy, and records each member's identity on its node",
  },
  restart: {
    when: "the quorum is lost because the processes are down, and the members still have their data",
    does: "starts the members with their existing data",
  },
  add: {
    when: "a node is under `members:` but has not joined yet, or its member was added but has never started",
    does:
      "prepares the node, starts it (as a learner, if the service has those), and waits until it is a voter in sync",
  },
  remove: {
    when: "a member is no longer under `members:`",
    does:
      "transfers leadership if the service can, removes the member, stops its service permanently, and renames its data directory",
  },
  replace: {
    when: "one member must be removed and one node must be added",
    does:
      "replaces the old member. A dead member is removed before the new node joins. A healthy member is removed only after the new node has become a voter. If the new node is unreachable or one of its disks is full, a dead member is removed without waiting for it",
  },
  retire: {
    when: "a node is no longer a member, but still has this cluster's data or an enabled unit",
    does: "stops the service on that node permanently, and renames the data directory",
  },
  repairCrashed: {
    when:
      "a member still has its data, but its process is down, does not finish starting, or has not served for policy.restartAfter",
    does: "kills a process that does not serve, starts the member, and waits until the member is healthy",
  },
  repairWiped: {
    when: "a member has lost its data, and its disk is verified as empty, not just unmounted",
    does:
      "removes the member and adds the node again with a new id. If the service allows it, the member instead keeps its id and receives a new copy of the data",
  },
  rebuild: {
    when: "tests prove that a member's data is damaged, or you run `quorate rebuild`",
    does:
      "stops the member and renames its data while the other members hold the quorum. The case `repairWiped` follows",
  },
  repairConfig: {
    when: "a setting or the peer URL of a member differs from the config",
    does:
      "corrects the setting or URL. Members that need a restart are restarted one at a time, the leader last",
  },
  upgrade: {
    when: "a member does not yet run the `version:` in the config, and no other change is pending",
    does:
      "installs the new binary and restarts each member, one at a time, the leader last. If a member does not start, its " +
      "previous binary is restored",
  },
  downgrade: {
    when:
      "a member runs a later version than `version:` names, and `policy.upgrade.downgrade` allows a downgrade",
    does:
      "lets the service convert its data to the format of the earlier version. Then Quorate installs that version and restarts " +
      "each member, one at a time, the leader last",
  },
  prune: {
    when: "everything is healthy, and a node has more renamed data than policy.backup.keep allows",
    does: "deletes the oldest renamed data, but keeps the newest data of each cluster",
  },
  task: {
    when: "a task of the playbook is due on a member",
    does: "runs the task's steps on one member at a time, the leader last",
  },
  recover: {
    when: "you run `quorate recover`, because the quorum is lost for good",
    does:
      "starts a new cluster from the disk with the newest data. Later changes add the other hosts, which join with empty disks",
  },
  restore: {
    when: "you run `quorate restore`, to start again from a snapshot",
    does: "stops what is left of the old cluster, and starts a new one from the snapshot",
  },
  quorumLost: {
    when: "too few members can start with their own data",
    does: "changes nothing. The message lists the missing hosts and explains how to bring the cluster back",
  },
};
