/**
 * S19: finds the disks that a new cluster can start from, and whether a later cluster has replaced the cluster on them.
 *
 * @module
 */

export {
  checkedSurvivors,
  isAhead,
  isSuspect,
  type Known,
  type Later,
  mayBeReplaced,
  type Survivor,
  survivorsOf,
} from "../../playbook/survey/survivors.ts";
